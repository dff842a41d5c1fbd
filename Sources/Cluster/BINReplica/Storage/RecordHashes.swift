import BINWire

/// The hashes of records in their order, for comparisons between agents (Spec/extensions/agent.md, AG-9 and AG-10).
///
/// It follows each change, so a comparison of equal nodes reads no record. Several records with one hash count once.
package struct RecordHashes: Sendable {
    package struct Item: Sendable {
        package let hash: UInt64
        /// The hash of the fields by which a phone is reached (AG-22); 0 for other records.
        package var route: UInt64 = 0
        /// The number by which the owner finds the record.
        package let place: UInt32
        /// The last second in which the record is valid.
        let lastSecond: UInt32

        /// - Parameter expires: the Unix time from which the record does not count; 0 for never.
        package init(hash: UInt64, place: UInt32, expires: UInt64 = 0) {
            (self.hash, self.place, lastSecond) = (hash, place, UInt32(clamping: expires &- 1))
        }
    }

    package struct Total: Equatable, Sendable {
        /// The sum of the hashes, modulo 2⁶⁴.
        package var sum: UInt64 = 0
        package var count = 0
        /// The sum of the routes, modulo 2⁶⁴.
        package var routes: UInt64 = 0
    }

    /// The items whose hashes begin with the same three hexadecimal digits.
    private struct Bucket {
        var items: [Item] = []
        /// The total of all items, and the last second in which all are valid. It has the routes of duplicates, too.
        var total = Total()
        var lastSecond = UInt32.max

        /// Returns the position of the first item whose hash is not lower.
        func position(of hash: UInt64) -> Int { items.index(afterAll: { $0.hash < hash }) }

        func has(_ hash: UInt64, at position: Int) -> Bool {
            items.indices.contains(position) && items[position].hash == hash
        }

        /// Passes the valid items. Of those with one hash, it passes the one with the lowest route.
        func forEach(in range: ClosedRange<UInt64>, at second: UInt32, _ body: (Item) -> Void) {
            var last: UInt64?
            for item in items[position(of: range.lowerBound)...] {
                guard item.hash <= range.upperBound else { return }
                guard item.lastSecond >= second, item.hash != last else { continue }
                last = item.hash
                body(item)
            }
        }
    }

    private static let shift: UInt64 = 52
    private var buckets = [Bucket](repeating: Bucket(), count: 1 << (64 - Int(shift)))
    private var count = 0

    package init() {}

    var bytes: Int { buckets.count * MemoryLayout<Bucket>.stride + count * MemoryLayout<Item>.stride }

    // MARK: Changing

    package mutating func insert(_ item: Item) {
        change(item.hash) { bucket, position in
            if !bucket.has(item.hash, at: position) {
                bucket.total.sum &+= item.hash
                bucket.total.count += 1
            }
            bucket.total.routes &+= item.route
            var position = position
            while bucket.has(item.hash, at: position), bucket.items[position].route < item.route { position += 1 }
            bucket.items.insertTightly(item, at: position)
            bucket.lastSecond = min(bucket.lastSecond, item.lastSecond)
        }
        count += 1
    }

    /// Removes an item that was inserted. Its route is ignored.
    mutating func remove(_ item: Item) {
        change(item.hash) { bucket, position in
            guard let index = bucket.items[position...].firstIndex(where: { $0.place == item.place }) else { return }
            bucket.total.routes &-= bucket.items.remove(at: index).route
            if !bucket.has(item.hash, at: position) {
                bucket.total.sum &-= item.hash
                bucket.total.count -= 1
            }
            guard item.lastSecond == bucket.lastSecond else { return }
            bucket.lastSecond = bucket.items.reduce(.max) { min($0, $1.lastSecond) }
        }
        count -= 1
    }

    private mutating func change(_ hash: UInt64, _ body: (inout Bucket, _ position: Int) -> Void) {
        let index = Int(hash >> Self.shift)
        let position = buckets[index].position(of: hash)
        body(&buckets[index], position)
    }

    // MARK: Reading

    /// Returns the total of the records in a range that are valid at a Unix time.
    package func total(in range: ClosedRange<UInt64> = 0 ... .max, at seconds: UInt64) -> Total {
        var (total, second) = (Total(), UInt32(clamping: seconds))
        for index in range.lowerBound >> Self.shift...range.upperBound >> Self.shift {
            let (bucket, first) = (buckets[Int(index)], index << Self.shift)
            let countsAll = bucket.lastSecond >= second && bucket.total.count == bucket.items.count
            if countsAll, range.contains(first), range.contains(first | (1 << Self.shift - 1)) {
                total.sum &+= bucket.total.sum
                total.count += bucket.total.count
                total.routes &+= bucket.total.routes
            } else {
                bucket.forEach(in: range, at: second) {
                    total.sum &+= $0.hash
                    total.count += 1
                    total.routes &+= $0.route
                }
            }
        }
        return total
    }

    /// Returns the first records in a range that are valid at a Unix time, at least `limit` if there are so many.
    package func items(in range: ClosedRange<UInt64>, at seconds: UInt64, limit: Int = .max) -> [Item] {
        var items: [Item] = []
        for index in range.lowerBound >> Self.shift...range.upperBound >> Self.shift where items.count < limit {
            buckets[Int(index)].forEach(in: range, at: UInt32(clamping: seconds)) { items.append($0) }
        }
        return items
    }
}
