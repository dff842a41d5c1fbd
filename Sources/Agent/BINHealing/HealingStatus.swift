/// The state of a ``Healer``, for people.
package struct HealingStatus: Sendable {
    /// The reason why no record is written at present (HE-12).
    package enum Obstacle: Hashable, Sendable {
        case full
        case deaf
        /// The changes of a node reach the server, but not the log.
        case unloggedPeer(Int32, cause: LogFailure)

        init?(_ evidence: Evidence, isFull: Bool) {
            if isFull {
                self = .full
            } else if !evidence.own.isListening {
                self = .deaf
            } else if let node = evidence.unheardPeer {
                self = .unloggedPeer(node, cause: evidence.peers[node]?.failure ?? .unanswered)
            } else {
                return nil
            }
        }
    }

    /// The reason why the own server may stay wrong although other repairs go ahead.
    package enum Doubt: Hashable, Sendable {
        /// The removals of a kind would exceed this share, in percent.
        case removalLimit(RecordVersion.Kind, share: Int)
        /// The server may belong to a federation, whose changes of contacts the agent would not get.
        case possibleFederation
        /// A contact cannot be translated, because the server has not named its branch flags.
        case unknownFlags
        /// A snapshot is due after a gap in a log.
        case unread
        /// The server gives no snapshots of a kind, because it waits for a sync of its own.
        case unsynced(RecordVersion.Kind)
        /// A snapshot of a kind has been due for more than a minute.
        case unconfirmed(RecordVersion.Kind)
    }

    package let obstacle: Obstacle?
    package let doubt: Doubt?
    /// A peer whose removals have stopped at their limit.
    package let stoppedPeer: Int32?
    /// The numbers of entries in the log, of waiting repairs, and of records that the write gate has held back.
    package let size: (entries: Int, waiting: Int, left: Int)

    package var isStopped: Bool { if case .removalLimit? = doubt { true } else { false } }

    init(_ ledger: Ledger, _ evidence: Evidence, _ agenda: Agenda, isFull: Bool, stopped: RecordVersion.Kind?) {
        let kinds = evidence.settings.kinds
        obstacle = Obstacle(evidence, isFull: isFull)
        stoppedPeer = evidence.firstPage { $1.isStopped }
        size = (ledger.count, agenda.queue.count, agenda.queue.held.count)
        let unread = kinds.first { evidence.checkedAt($0) < evidence.gaps.latest }
        if let stopped {
            doubt = .removalLimit(stopped, share: evidence.settings.removalShare)
        } else if let kind = unread ?? agenda.snapshots.overdue(among: kinds, at: evidence.now) {
            doubt = evidence.syncs[kind] != .complete ? .unsynced(kind) : unread == nil ? .unconfirmed(kind) : .unread
        } else if kinds.contains(.contact), evidence.registrar.mayBeFederated, !evidence.registrar.sendsContacts,
            !evidence.traits.isFederated
        {
            doubt = .possibleFederation
        } else if evidence.flagOrder == nil, agenda.queue.heldForFlags != nil {
            doubt = .unknownFlags
        } else {
            doubt = nil
        }
    }
}
