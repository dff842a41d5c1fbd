/// The state of a ``Healer``, for people.
package struct HealingStatus: Sendable {
    /// The reason why no record is written at present (HE-12).
    package enum Obstacle: Hashable, Sendable {
        case full
        case deaf
        case midRegistrar
        case possibleFederation
        /// The changes of a node reach the server, but not the log.
        case unloggedPeer(Int32, cause: LogFailure)

        init?(_ evidence: Evidence, isFull: Bool) {
            let registrar = evidence.registrar
            if isFull {
                self = .full
            } else if !evidence.own.isListening {
                self = .deaf
            } else if registrar.isMidRegistrar {
                self = .midRegistrar
            } else if registrar.mayBeFederated, !registrar.sendsContacts, evidence.settings.kinds.contains(.contact) {
                self = .possibleFederation
            } else if evidence.follows(.restraintInDoubt), let node = evidence.unheardPeer {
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
        } else {
            doubt = nil
        }
    }
}
