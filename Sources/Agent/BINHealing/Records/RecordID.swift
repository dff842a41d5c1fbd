import BINReplica

/// The key of a record as hashes. With 96 bits, a collision is negligible.
struct RecordID: Hashable, Comparable, Sendable {
    /// The hash of its group. In a large ledger, some groups share it.
    let group: UInt32
    let record: UInt64

    static func < (left: Self, right: Self) -> Bool {
        left.group == right.group ? left.record < right.record : left.group < right.group
    }
}

/// Makes the ids of records. Its seed is secret, so phones cannot choose names with one id.
package struct RecordIDs: Sendable {
    private let keys: KeyedHash

    init(seed: UInt64) { keys = KeyedHash(seed: seed) }

    func hash(of group: RecordVersion.Group) -> UInt32 {
        UInt32(truncatingIfNeeded: keys.longHash(group.name.span.bytes, salt: UInt64(group.kind.rawValue)))
    }

    /// Returns a hash of the Call-ID and the tags of a dialog.
    func hash(ofNames key: RecordVersion.Key) -> UInt64 {
        keys.longHash(key.instance.span.bytes, salt: keys.longHash(key.name.span.bytes, salt: 0))
    }

    func id(of key: RecordVersion.Key) -> RecordID {
        let (group, name, instance) = (key.group.name, key.name, key.instance)
        return id(key.group.kind, group: group.span.bytes, name: name.span.bytes, instance: instance.span.bytes)
    }

    func id(_ kind: RecordVersion.Kind, group: RawSpan, name: RawSpan, instance: RawSpan) -> RecordID {
        let hash = keys.longHash(group, salt: UInt64(kind.rawValue))
        let record = keys.longHash(instance, salt: keys.longHash(name, salt: hash))
        return RecordID(group: UInt32(truncatingIfNeeded: hash), record: record)
    }
}
