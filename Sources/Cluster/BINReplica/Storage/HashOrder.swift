import BINWire

/// The places of records in the order of a hash, so that a list can go on from any position.
struct HashOrder: Sendable {
    /// The hash is split, because a 64-bit field would pad each item from 12 to 16 bytes.
    private struct Item: Equatable {
        let upper: UInt32
        let lower: UInt32
        let place: UInt32

        init(_ hash: UInt64, _ place: UInt32) {
            (upper, lower, self.place) = (UInt32(hash >> 32), UInt32(truncatingIfNeeded: hash), place)
        }

        var hash: UInt64 { UInt64(upper) << 32 | UInt64(lower) }
    }

    private static let shift: UInt64 = 52
    /// The sorted items for each value of the upper bits.
    private var buckets = [[Item]](repeating: [], count: 1 << (64 - Int(shift)))
    private var count = 0

    var bytes: Int { buckets.count * MemoryLayout<[Item]>.stride + count * MemoryLayout<Item>.stride }

    mutating func insert(_ hash: UInt64, _ place: UInt32) {
        let (bucket, index) = position(of: hash)
        buckets[bucket].insertTightly(Item(hash, place), at: index)
        count += 1
    }

    mutating func remove(_ hash: UInt64, _ place: UInt32) {
        let (bucket, first) = position(of: hash)
        guard let index = buckets[bucket][first...].firstIndex(of: Item(hash, place)) else { return }
        buckets[bucket].remove(at: index)
        count -= 1
    }

    /// Passes the records from a hash on, until `body` returns false.
    func forEach(from hash: UInt64, _ body: (_ hash: UInt64, _ place: UInt32) -> Bool) {
        let (bucket, index) = position(of: hash)
        for item in buckets[bucket...].joined().dropFirst(index) {
            guard body(item.hash, item.place) else { return }
        }
    }

    /// Returns the position of the first item whose hash is not lower.
    private func position(of hash: UInt64) -> (bucket: Int, index: Int) {
        let bucket = Int(hash >> Self.shift)
        return (bucket, buckets[bucket].index(afterAll: { $0.hash < hash }))
    }
}

extension Array {
    /// Grows by an eighth if the array is full. Doubling would leave a third of the memory of many arrays unused.
    mutating func insertTightly(_ element: Element, at index: Int) {
        if count == capacity { reserveCapacity(count + count / 8 + 2) }
        insert(element, at: index)
    }
}
