/// The changes that one reader has not taken yet.
///
/// A full queue keeps a snapshot instead of further changes. The reader later gets the difference to that snapshot, so a
/// slow reader costs the servers nothing.
package struct ChangeQueue: Sendable {
    package enum Batch: Sendable {
        case changes([ClusterChange])
        indirect case difference(ReplicaDifference)
    }

    let kinds: [ClusterRecord.Kind]
    /// The time until which the reader waits in silence for the first state; nil after it has got something.
    var quietUntil: Duration?
    private var changes: [ClusterChange] = []
    private var bytes = 0
    /// The state after the last queued change; nil if that is the present state.
    private var snapshot: Replica?
    private var lastMark: ClusterChange?

    init(_ kinds: [ClusterRecord.Kind], from empty: Replica, quietUntil: Duration) {
        self.kinds = kinds
        self.quietUntil = quietUntil
        snapshot = empty
    }

    private var isBehind: Bool { if case .some = snapshot { true } else { false } }

    /// Queues the latest changes of a replica.
    /// - Parameter limit: the number of bytes above which the queue is full.
    mutating func append(_ latest: ReplicaChanges, of replica: borrowing Replica, formerPipes: PipeStore?, limit: Int) {
        guard !isBehind else { return }
        replica.values(of: latest, formerPipes: formerPipes) { change in
            guard let record = change.record, kinds.contains(record.kind) else { return }
            changes.append(change)
            bytes += record.size
        }
        guard bytes > limit else { return }
        mark(ClusterGap("the changes were not read in time"))
        fallBehind(at: copy replica)
    }

    /// Tells the reader whether its copy is current, unless it knows.
    mutating func mark(_ gap: ClusterGap?) {
        let mark = gap.map(ClusterChange.stale) ?? .current
        guard !isBehind, mark != lastMark else { return }
        if gap != nil, case .stale? = changes.last { changes.removeLast() }
        changes.append(mark)
        lastMark = mark
    }

    /// Stops queueing until the reader has taken all queued changes.
    mutating func fallBehind(at replica: Replica) { snapshot = snapshot ?? replica }

    /// Returns the next batch; nil if the reader has everything.
    mutating func take(towards replica: borrowing Replica, gap: ClusterGap?) -> Batch? {
        quietUntil = nil
        if !changes.isEmpty {
            bytes = 0
            return .changes(exchange(&changes, with: []))
        }
        guard let old = snapshot.take() else { return nil }
        mark(gap)
        return .difference(ReplicaDifference(from: old, to: copy replica, of: kinds))
    }
}
