import BINWire

/// The changes of one revision, as the entries of UPDATE packets (TB-5).
@usableFromInline
package struct EntryBatch: Sendable {
    /// The maximum size of the key and the fields of a row together, in bytes.
    package static let rowLimit = 65_000

    /// The entries of the rows to set, one after the other.
    private(set) var bytes: [UInt8] = []
    /// The end of each of them in `bytes`.
    private(set) var ends: [Int] = []
    /// The slot of each of them in the ``TableSource``.
    @usableFromInline var slots: [Int] = []
    /// The slots to clear first.
    @usableFromInline var removals: [Int] = []

    @usableFromInline
    init() {}

    @usableFromInline
    mutating func removeAll() {
        // The memory of one large batch would otherwise stay forever.
        guard bytes.capacity <= 1 << 20, removals.capacity <= 1 << 16 else { return self = EntryBatch() }
        bytes.removeAll(keepingCapacity: true)
        ends.removeAll(keepingCapacity: true)
        slots.removeAll(keepingCapacity: true)
        removals.removeAll(keepingCapacity: true)
    }

    @usableFromInline
    mutating func beginEntry(key: RawSpan) { append(text: key, after: nil) }

    /// Returns false if the row exceeds ``rowLimit``.
    @usableFromInline
    mutating func endEntry(row: RawSpan, version: Int16) -> Bool {
        append(text: row, after: Int32(version))
        defer { ends.append(bytes.count) }
        return bytes.count - (ends.last ?? 0) - 8 <= Self.rowLimit
    }

    @inline(__always)
    private mutating func append(text: RawSpan, after number: Int32?) {
        bytes.append(addingCapacity: text.byteCount + 6) { output in
            if let number {
                for shift in stride(from: 0, to: 32, by: 8) {
                    output.append(UInt8(truncatingIfNeeded: number >> shift))
                }
            }
            output.append(UInt8(truncatingIfNeeded: text.byteCount))
            output.append(UInt8(truncatingIfNeeded: text.byteCount >> 8))
            output.append(text)
        }
    }

    /// Returns the end of the key in an entry, after which the version begins.
    static func endOfKey(in entry: RawSpan) -> Int { 2 + Int(entry.uint16(uncheckedAt: 0)) }

    /// Returns the entry that removes the row of another one: its key, the version 0 and no fields.
    static func removal(of entry: RawSpan) -> [UInt8] {
        entry.extracting(first: endOfKey(in: entry)).array + [0, 0, 0, 0, 0, 0]
    }

    /// Returns the place and the version of the fields in an entry.
    @usableFromInline
    static func row(in entry: [UInt8]) -> (range: Range<Int>, version: Int16) {
        let bytes = unsafe entry.span.bytes
        let start = endOfKey(in: bytes)
        return ((start + 6)..<entry.count, Int16(truncatingIfNeeded: bytes.uint32(uncheckedAt: start)))
    }
}
