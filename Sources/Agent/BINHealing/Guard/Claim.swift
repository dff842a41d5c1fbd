/// A statement about the state of one record on a server.
struct Claim: Hashable, Sendable {
    let key: RecordVersion.Key
    /// Nil says that the server lacks the record.
    let stamp: Int64?
    /// The passage of a call, because two passages can have one key; 0 for any.
    let passage: UInt64

    init(_ key: RecordVersion.Key, stamp: Int64?, passage: UInt64 = 0) {
        self.key = key
        self.stamp = stamp
        self.passage = passage
    }

    init(holding record: RecordVersion) { self.init(record.key, stamp: record.stamp, passage: record.passage) }

    /// - Parameter record: the version on the server; nil if it has none.
    func isTrue(of record: RecordVersion?) -> Bool {
        guard let stamp, let record else { return stamp == nil && record == nil }
        guard passage == 0 || passage == record.passage else { return false }
        // Pings advance the CSeqs of a call all the time.
        return key.group.kind == .dialog ? record.stamp >= stamp : record.stamp == stamp
    }
}

extension RecordVersion {
    /// The number that tells the states of a record apart, and that is equal on all servers.
    var stamp: Int64 { kind == .cache ? modified : sequence }
}
