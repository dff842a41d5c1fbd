/// The packets that the healer would like to give a server. The guard passes or refuses them together.
struct Proposal {
    /// The packets about one record.
    struct Part {
        /// The version of the record on which the packets rest, as a server has sent it.
        let source: RecordVersion
        let packets: [[UInt8]]
    }

    /// The writes to which some rules do not apply.
    enum Exception: CaseIterable {
        /// An operator has named the server that is right. No rule applies.
        case order
        /// The server has just sent this call, and the packet keeps its sync from dropping it (HE-24). No rule applies.
        case ownCall
        /// No running server has the record, and the setting `restore` brings it back (HE-41). It needs no witness and no room.
        case restore
        /// The write stands in for a sync of the server that has failed (HE-23). Like that sync, it needs no room.
        case failedSync
    }

    var parts: [Part]
    /// The node whose server has made the change; 0 if it is unknown.
    let origin: Int32
    /// The period in which it has made the change.
    var time: ClosedRange<ClusterTime> = 0...0
    /// A further node that is known to have had the state.
    var holder: Int32?
    var exception: Exception?
    /// The deletes of the contacts that a stored one replaces. If the witness still has these, the store may pass alone.
    var twins: [Part] = []
}

extension WriteGuard {
    /// Returns the verdict on a proposal with the deletes of its twins, or else without them.
    func verdict(onAtLeastTheStoreOf proposal: Proposal) -> Verdict {
        var whole = proposal
        whole.parts += proposal.twins
        let first = verdict(on: whole)
        return first == .refuse(.contradicted) && !proposal.twins.isEmpty ? verdict(on: proposal) : first
    }
}
