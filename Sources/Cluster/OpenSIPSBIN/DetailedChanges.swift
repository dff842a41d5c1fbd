import BINMessages
public import BINReplica

/// A change, with when and where it happened, and the value before it.
public struct DetailedChange: Hashable, Sendable, CustomStringConvertible {
    public let change: ClusterChange
    fileprivate var details: ChangeDetails

    /// The changed record; nil for `current` and `stale`.
    public var record: ClusterRecord? { change.record }
    /// When the change arrived: on the clock of this machine, within a tenth of a second, or in the capture.
    ///
    /// Through an agent, a change that a partition has delayed has the time at its origin.
    /// If it ``wasFound``, this is the latest time at which it can have happened. An expired contact has its expiry.
    public var time: ReplicaTime { details.time }
    /// The earliest time at which it can have happened, if the stream was stale; nil if it was current or had never been.
    public var notBefore: ReplicaTime? { details.notBefore }
    /// The node that has sent the change, or that a gap concerns. Nil for an expiry, and for a change that was found.
    public var node: Int32? { details.node }
    /// The record before an update, or the contact that an added one replaces.
    public var previous: ClusterRecord? { details.previous }
    /// Whether the change was found by reading the state, and not reported. The first records of a stream are.
    public var wasFound: Bool { details.wasFound }
    /// Whether this removed contact is added again with another Call-ID, as after a reboot. Its phone stays reachable.
    public var isReplaced: Bool { details.isReplaced }
    /// The place after this change, for ``ClusterChanges/resuming(after:)``; nil without an agent, and among the first records.
    public var cursor: ChangeCursor? { details.cursor }
    /// Whether this `stale` ends a stream that cannot be resumed: forget all records, because the present ones follow.
    ///
    /// The calls that have ended since the cursor come first, as far as the agent has them. Some may come a second time.
    public var isReset: Bool { details.isReset }

    /// The id of a change of a contact or a call. It is the same on all agents, so it tells a repeated change from a new one.
    public var eventID: String? { change.eventID }
    /// The period whose changes may never come, if this `stale` reports a loss. They are those of ``node``, or of any node.
    public var missing: ClosedRange<ReplicaTime>? {
        details.isLoss ? Swift.min(notBefore ?? time, time)...time : nil
    }

    public var description: String { change.description }

    /// Brings a copy up to date. A replaced contact stays in it until its successor arrives.
    public func apply(to copy: inout [ClusterRecord.ID: ClusterRecord]) {
        if isReset { copy = [:] }
        if case .added = change, let previous { copy[previous.id] = nil }
        if !isReplaced { change.apply(to: &copy) }
    }
}

/// The changes of a ``Cluster`` with their details. Get them from ``ClusterChanges/detailed``.
public struct DetailedChanges: AsyncSequence, Sendable {
    let changes: ClusterChanges

    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate var changes: ClusterChanges.AsyncIterator
        fileprivate var refiner = DetailRefiner()

        /// Whether the next change may take a while. Output should be flushed before it.
        package var isDrained: Bool { changes.isDrained }

        public mutating func next() async throws(ClusterError) -> DetailedChange? { try await next(isolation: nil) }

        public mutating func next(isolation actor: isolated (any Actor)?) async throws(ClusterError) -> DetailedChange?
        {
            guard let change = try await changes.next(isolation: actor), let details = changes.details.popFirst() else {
                return nil
            }
            return refiner.refine(change, details)
        }
    }

    public func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(changes: changes.makeAsyncIterator(isDetailed: true))
    }
}

/// Completes the details of the changes of one loop.
struct DetailRefiner {
    /// The counters as the loop has got them. Their stores have no former states, because they sum up on request.
    private var counters: [ClusterRecord.ID: ClusterRecord] = [:]

    mutating func refine(_ change: ClusterChange, _ details: ChangeDetails) -> DetailedChange {
        var details = details
        switch change {
        case .expired(.contact(let contact)):
            details.time = Swift.min(details.time, ReplicaTime(seconds: contact.expires))
            details.notBefore = details.notBefore.map { Swift.min($0, details.time) }
        case .removed(.dialog(let call)), .expired(.dialog(let call)):
            details.notBefore = details.notBefore.map { Swift.min(Swift.max($0, call.start), details.time) }
        case .updated(let record) where record.kind.subject == nil: details.previous = counters[record.id]
        default: break
        }
        if change.record?.kind == .profile || change.record?.kind == .pipe { change.apply(to: &counters) }
        return DetailedChange(change: change, details: details)
    }
}
