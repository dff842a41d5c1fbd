import BINReplica
import BINWire

/// A key of the cache, a presence state or a B2BUA call, reduced to hashes.
package struct SharedRow: Equatable, Sendable {
    /// The hash of the name; never negative.
    package let id: Int64
    package var value: Int32
    /// The remaining lifetime at the start of the snapshot, in seconds; ``endless`` if it is unlimited or unknown.
    package var lifetime: Int32
    /// Whether the value can be a counter, whose changes are not replicated (CD-2).
    package var isNumber: Bool

    package static let endless = Int32.max

    /// All agents use this seed, so that equal rows have equal hashes.
    private static let hash = KeyedHash(seed: 0x726F_7773)

    package init(id: Int64, value: Int32 = 0, lifetime: Int32 = endless, isNumber: Bool = false) {
        self.id = id
        self.value = value
        self.lifetime = lifetime
        self.isNumber = isNumber
    }

    /// Returns the id of a row from the parts of its name.
    package static func id(_ parts: [UInt8]...) -> Int64 {
        Int64(parts.reduce(0) { hash.longHash($1.span.bytes, salt: $0) } >> 1)
    }

    /// Returns the hash of a value. It depends on the row, so that equal secrets do not show.
    package static func value(_ bytes: RawSpan, of id: Int64) -> Int32 {
        Int32(truncatingIfNeeded: hash.longHash(bytes, salt: UInt64(truncatingIfNeeded: id)))
    }
}

/// The rows of one kind of data on a server at one time, or a page of them.
///
/// The first bits of an id are the group of its row. Agents exchange only the groups whose sums differ.
package struct RowSnapshot: Equatable, Sendable {
    /// Ordered by id, without duplicates.
    package private(set) var rows: [SharedRow]
    /// For each number that the server has stored and still holds, the values that its latest stores have overwritten.
    package var overwritten: [Int64: [Int32]] = [:]

    /// The largest number of rows. They take 20 bytes each, or less.
    package static let limit = 4_000_000
    /// The largest number of bits that name a group. The sums then fit into a message.
    package static let bitLimit = 11
    /// The largest number of rows in a page.
    package static let pageSize = 250

    /// Merges rows with the same id, such as the legs of a call that has passed a B2BUA twice.
    package init(_ unordered: [SharedRow]) {
        rows = []
        rows.reserveCapacity(unordered.count)
        for row in unordered.sorted(by: { $0.id < $1.id }) {
            guard let last = rows.last, last.id == row.id else {
                rows.append(row)
                continue
            }
            rows[rows.count - 1].value = last.value &+ row.value
            rows[rows.count - 1].lifetime = min(last.lifetime, row.lifetime)
        }
    }

    /// The number of bits that gives groups of a few rows.
    package var bits: Int { min(Int.bitWidth - (rows.count / 8).leadingZeroBitCount, Self.bitLimit) }

    package subscript(id: Int64) -> SharedRow? {
        let index = firstIndex { $0 >= id }
        return index < rows.count && rows[index].id == id ? rows[index] : nil
    }

    package static func group(of id: Int64, bits: Int) -> Int { Int(id >> (63 - bits)) }

    package func sums(bits: Int) -> [Int64] {
        var sums = [Int64](repeating: 0, count: 1 << bits)
        for row in rows {
            var hash = FNVHash()
            hash.combine(UInt64(row.id))
            hash.combine(UInt64(truncatingIfNeeded: row.value))
            sums[Self.group(of: row.id, bits: bits)] &+= Int64(truncatingIfNeeded: hash.value)
        }
        return sums
    }

    /// Returns the first rows of some groups whose ids lie in a range.
    /// - Parameter groups: in ascending order.
    package func page(of groups: [Int], bits: Int, in ids: ClosedRange<Int64>, limit: Int = pageSize) -> RowSnapshot {
        var page = RowSnapshot([])
        for group in groups {
            let start = firstIndex { $0 >= ids.lowerBound && Self.group(of: $0, bits: bits) >= group }
            let end = firstIndex { $0 > ids.upperBound || Self.group(of: $0, bits: bits) > group }
            if start < end { page.rows += rows[start..<end].prefix(limit - page.rows.count) }
        }
        for row in page.rows where row.isNumber { page.overwritten[row.id] = overwritten[row.id] }
        return page
    }

    /// Returns the index of the first row whose id passes a test that all later ones pass, too.
    private func firstIndex(where passes: (Int64) -> Bool) -> Int {
        var range = rows.indices
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            range = passes(rows[middle].id) ? range.lowerBound..<middle : middle + 1..<range.upperBound
        }
        return range.lowerBound
    }
}
