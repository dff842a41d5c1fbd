/// Gives a ``Follower`` the stream of changes of another copy, such as that of an agent.
///
/// Records that the other copy finds missing after a gap leave together, as after a read of the state. A mirror then
/// sets them aside, because the servers may have lost them.
package struct RelayedChanges: Sendable {
    private var isCurrent = false
    private var missing: [ClusterRecord.ID: ClusterRecord] = [:]
    /// Set after the follower has refused a record. The copy then stays stale.
    private var loss: ClusterGap?

    package init() {}

    /// - Parameter wasFound: whether the other copy has found the change by reading the state.
    package mutating func pass(_ change: ClusterChange, wasFound: Bool, to follower: inout Follower) {
        switch change {
        case .stale(let gap):
            isCurrent = false
            follower.note(loss ?? gap)
        case .current:
            guard loss == nil else { return }
            isCurrent = true
            follower.endGap(without: Array(exchange(&missing, with: [:]).values))
        case .removed(let record) where wasFound && !isCurrent && record.kind.subject != nil:
            missing[record.id] = record
        case .added(let record), .updated(let record), .removed(let record), .expired(let record):
            if !missing.isEmpty { missing[record.id] = nil }
            guard let reason = follower.receive(change) else { return }
            let gap = ClusterGap("a \(record.kind) is lost: \(reason)")
            loss = gap
            follower.note(gap)
        }
    }
}
