/// The changes that one reader has not taken yet.
///
/// A full queue keeps a snapshot instead of further changes. The reader later gets the difference to that snapshot, so a
/// slow reader costs the servers nothing.
package struct ChangeQueue: Sendable {
    package enum Batch: Sendable {
        /// `details` has one element for each change, or none.
        case changes([ClusterChange], details: [ChangeDetails])
        indirect case difference(ReplicaDifference)
    }

    let kinds: [ClusterRecord.Kind]
    let isDetailed: Bool
    /// The time until which the reader waits in silence for the first state; nil after it has got something.
    var quietUntil: Duration?
    /// The results of checks, and the changes before each. They precede `changes`.
    private var earlier: [Batch] = []
    private var changes: [ClusterChange] = []
    private var details: [ChangeDetails] = []
    private var bytes = 0
    /// The state after the last queued change; nil if that is the present state.
    private var snapshot: Replica?
    private var lastMark: ClusterChange?
    /// The earliest time from which the reader may lack changes; nil while it is current, or if it has never been.
    private var staleSince: ReplicaTime?

    init(_ kinds: [ClusterRecord.Kind], isDetailed: Bool, from empty: Replica, quietUntil: Duration) {
        (self.kinds, self.isDetailed, self.quietUntil) = (kinds, isDetailed, quietUntil)
        snapshot = empty
    }

    private var isBehind: Bool { if case .some = snapshot { true } else { false } }

    /// Whether ``take(towards:gap:_:)`` has a batch.
    var hasBatch: Bool { isBehind || !changes.isEmpty || !earlier.isEmpty }

    /// Queues the latest changes of a replica.
    /// - Parameter limit: the number of bytes above which the queue is full.
    mutating func append(
        _ latest: ReplicaChanges, of replica: borrowing Replica, from node: Int32?, formerPipes: PipeStore?, limit: Int,
        _ clock: ChangeClock
    ) {
        guard !isBehind else { return }
        replica.values(of: latest, formerPipes: formerPipes) { change, previous, isReplaced in
            guard let record = change.record, kinds.contains(record.kind) else { return }
            changes.append(change)
            bytes += record.size
            guard isDetailed else { return }
            details.append(
                ChangeDetails(
                    time: clock.now, notBefore: staleSince, node: node, previous: previous, isReplaced: isReplaced))
            bytes += previous?.size ?? 300
        }
        if bytes > limit { overflow(at: copy replica, clock) }
    }

    /// Queues a change that has come as a value, and that `replica` has already.
    mutating func append(_ change: ClusterChange, of replica: borrowing Replica, limit: Int, _ clock: ChangeClock) {
        guard !isBehind, let record = change.record, kinds.contains(record.kind) else { return }
        changes.append(change)
        if isDetailed { details.append(ChangeDetails(time: clock.now, notBefore: staleSince, node: nil)) }
        bytes += record.size
        if bytes > limit { overflow(at: copy replica, clock) }
    }

    /// Notes that a read has replaced the records.
    ///
    /// A reader with details must get each later change as it came. A difference would hide a short call.
    mutating func replace(_ old: Replica, by new: Replica, _ clock: ChangeClock) {
        guard isDetailed, !isBehind else { return fallBehind(at: old) }
        // Each difference keeps two snapshots.
        guard earlier.count < 2 * kinds.count else { return overflow(at: old, clock) }
        earlier += [takeChanges(), difference(from: old, to: new, clock)].compactMap(\.self)
    }

    private mutating func overflow(at replica: Replica, _ clock: ChangeClock) {
        mark(ClusterGap("the changes were not read in time"), clock)
        fallBehind(at: replica)
    }

    /// Tells the reader whether its copy is current, unless it knows.
    mutating func mark(_ gap: ClusterGap?, _ clock: ChangeClock) {
        let mark = gap.map(ClusterChange.stale) ?? .current
        guard !isBehind, mark != lastMark else { return }
        if gap != nil, case .stale? = changes.last {
            changes.removeLast()
            _ = details.popLast()
        }
        staleSince = gap == nil ? nil : lastMark == .current ? clock.earliestGap : staleSince
        changes.append(mark)
        if isDetailed { details.append(ChangeDetails(time: clock.now, notBefore: staleSince, node: gap?.node)) }
        lastMark = mark
    }

    /// Stops queueing until the reader has taken all queued changes.
    private mutating func fallBehind(at replica: Replica) { snapshot = snapshot ?? replica }

    /// Returns the next batch; nil if the reader has everything.
    mutating func take(towards replica: borrowing Replica, gap: ClusterGap?, _ clock: ChangeClock) -> Batch? {
        quietUntil = nil
        if !earlier.isEmpty { return earlier.removeFirst() }
        bytes = 0
        if let batch = takeChanges() { return batch }
        guard let old = snapshot.take() else { return nil }
        let batch = difference(from: old, to: copy replica, clock)
        mark(gap, clock)
        return batch
    }

    private mutating func takeChanges() -> Batch? {
        changes.isEmpty ? nil : .changes(exchange(&changes, with: []), details: exchange(&details, with: []))
    }

    private func difference(from old: Replica, to new: Replica, _ clock: ChangeClock) -> Batch {
        let common = isDetailed ? ChangeDetails(time: clock.now, notBefore: staleSince, wasFound: true) : nil
        return .difference(ReplicaDifference(from: old, to: new, of: kinds, details: common))
    }
}
