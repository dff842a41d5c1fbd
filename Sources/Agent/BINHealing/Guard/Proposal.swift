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
}

extension WriteGuard {
    /// Returns the verdict on a proposal. If no witness confirms that one contact replaces the other, the write of a record may pass alone.
    func verdict(on proposal: Proposal, orOnlyOn key: RecordVersion.Key) -> Verdict {
        var single = proposal
        single.parts.removeAll { $0.source.key != key }
        let first = verdict(on: proposal)
        let hasTwins = (1..<max(proposal.parts.count, 1)).contains(single.parts.count)
        let isUnconfirmed = first == .refuse(.contradicted) || first == .refuse(.noWitness)
        return isUnconfirmed && hasTwins ? verdict(on: single) : first
    }
}
