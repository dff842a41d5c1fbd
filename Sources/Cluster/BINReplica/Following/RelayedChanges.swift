/// Gives a ``Follower`` the stream of changes of another copy, such as that of an agent.
///
/// Records that the other copy finds missing after a gap leave together, as after a read of the state. A mirror then
/// sets them aside, because the servers may have lost them.
package struct RelayedChanges: Sendable {
    private var isCurrent = false
    private var missing: [ClusterRecord.ID: ClusterRecord] = [:]
    /// The records whose latest change the follower has refused. The copy is stale until each has changed again or left.
    private var refused: Set<ClusterRecord.ID> = []
    private var loss: ClusterGap?

    package init() {}

    /// - Parameter wasFound: whether the other copy has found the change by reading the state.
    package mutating func pass(_ change: ClusterChange, wasFound: Bool, to follower: inout Follower) {
        switch change {
        case .stale(let gap):
            isCurrent = false
            follower.note(loss ?? gap)
        case .current:
            isCurrent = true
            if loss == nil { endGap(of: &follower) }
        case .removed(let record) where wasFound && !isCurrent && record.kind.subject != nil:
            missing[record.id] = record
            noteSettled(record, in: &follower)
        case .added(let record), .updated(let record), .removed(let record), .expired(let record):
            if !missing.isEmpty { missing[record.id] = nil }
            guard let reason = follower.receive(change) else { return noteSettled(record, in: &follower) }
            refused.insert(record.id)
            let gap = ClusterGap("a \(record.kind) is lost: \(reason)")
            loss = gap
            follower.note(gap)
        }
    }

    private mutating func noteSettled(_ record: ClusterRecord, in follower: inout Follower) {
        guard loss != nil, refused.remove(record.id) != nil, refused.isEmpty else { return }
        loss = nil
        if isCurrent { endGap(of: &follower) }
    }

    private mutating func endGap(of follower: inout Follower) {
        follower.endGap(without: Array(exchange(&missing, with: [:]).values))
    }
}
