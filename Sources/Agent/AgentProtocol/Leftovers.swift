import BINFormats

/// The contacts or calls that have ended on another server, and that the serving server keeps until they expire (AG-29).
package struct Leftovers: Equatable, Sendable {
    /// The largest number of records in a report. Further ones count as ordinary differences.
    package static let limit = 256

    /// The hashes of the records, as in a ``RecordDigest``.
    package private(set) var hashes: Set<UInt64> = []
    /// The Unix time at which the last of them expires.
    package private(set) var until: UInt32 = 0

    package init() {}

    /// Adds a record, unless it never expires or the limit is reached.
    package mutating func add(_ hash: UInt64, expires: UInt64) {
        guard let expires = UInt32(exactly: expires), expires > 0, hashes.count < Self.limit else { return }
        hashes.insert(hash)
        until = max(until, expires)
    }

    var json: JSONValue { ["hashes": .array(hashes.sorted().map { .of(hash: $0) }), "until": .of(Int(until))] }

    init(_ object: JSONValue) {
        let expires = UInt64(clamping: object["until"]?.integer ?? 0)
        for hash in (object["hashes"]?.array ?? []).prefix(Self.limit).compactMap(\.hash) {
            add(hash, expires: expires)
        }
    }
}
