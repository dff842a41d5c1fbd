/// Decides whether the logs justify the write of a record, and proposes that to the ``WriteGuard``.
struct WriteGate {
    enum Verdict {
        case write(Justification, Proposal)
        case leave(Restraint)
    }

    private let entry: LedgerEntry
    private let cause: RepairQueue.Item
    private let ledger: Ledger
    private let evidence: Evidence
    private let policy: any RecordPolicy
    private let confirmedAt: ClusterTime

    static let attemptLimit: UInt8 = 3

    init(_ entry: LedgerEntry, _ cause: RepairQueue.Item, _ ledger: Ledger, _ evidence: Evidence) {
        self.entry = entry
        self.cause = cause
        self.ledger = ledger
        self.evidence = evidence
        policy = entry.version.kind.policy
        confirmedAt = evidence.confirmedAt(entry)
    }

    private var kind: RecordVersion.Kind { entry.version.kind }

    var verdict: Verdict {
        if entry.state == .abandoned { return .leave(entry.isTimeout ? .timeout : policy.contradiction) }
        guard !cause.isUnreadable else { return .leave(.unreadable) }
        guard let writes = policy.writes(for: entry, cause, ledger, evidence) else { return .leave(.ambiguous) }
        // The server has just sent this call, and the packet only keeps its sync from dropping it.
        if cause.reason == .protected {
            return evidence.hasRestarted(since: entry)
                ? .leave(.noHolder) : propose(writes, .held(by: evidence.node), as: .ownCall)
        }
        if let restraint = obstacleOfServer { return .leave(restraint) }
        if evidence.isOrder(entry) { return propose(writes, .order(following: entry.origin), as: .order) }
        if let restraint = doubt ?? policy.objection(to: entry, cause, ledger, evidence) {
            return .leave(restraint == .ownerLacks && justification == nil && !mayFindHolder ? .noHolder : restraint)
        }
        guard let justification else { return .leave(mayFindHolder ? .awaitsLog : .noHolder) }
        let completesSync = evidence.syncs.unfinished[kind] != nil && cause.reason == .restored
        return propose(
            writes, justification, as: justification == .restore ? .restore : completesSync ? .failedSync : nil)
    }

    private func propose(_ parts: [Proposal.Part], _ justification: Justification, as exception: Proposal.Exception?)
        -> Verdict
    {
        var proposal = Proposal(parts: parts, origin: entry.origin, time: entry.time...entry.latestTime)
        proposal.holder = justification.holder
        proposal.exception = exception
        return .write(justification, proposal)
    }

    /// Whether the server's lack of a live record can be an end that no log has. The entry must then be abandoned.
    var isContradicted: Bool {
        let outage = evidence.page(of: entry.origin)?.testimony.outage
        // A server that cannot read the packet, or that was out of its origin's reach, has never had the record.
        let canHaveArrived = evidence.packets.isRead(entry.version) && outage?.contains(entry.time) != true
        let canHaveEndedHere = evidence.own.blindUntil > confirmedAt && (entry.wasOnServer || canHaveArrived)
        let canHaveEndedElsewhere = hasVanished && evidence.gaps.latest > confirmedAt && !(restoresAll && isRestorable)
        return (canHaveEndedHere || canHaveEndedElsewhere) && policy.canEndUnseen(entry, evidence)
    }

    /// Whether the running server has had the record, so that a removal can explain its lack.
    private var hasVanished: Bool { entry.wasOnServer && !evidence.hasRestarted(since: entry) }
    private var restoresAll: Bool { evidence.settings.restore == .all }

    /// Whether the setting `restore` lets the entry outlast the gaps since its confirmation.
    private var isRestorable: Bool { evidence.gaps.blind <= confirmedAt && policy.isRestorable(entry, evidence) }

    private var obstacleOfServer: Restraint? {
        guard evidence.syncs.hasRoom(for: kind) else { return .awaitsSync }
        if entry.state == .live, evidence.flagOrder == nil, evidence.packets.needsFlagOrder(entry.version) {
            return .unknownFlags
        }
        guard cause.isShown, entry.attempts > 0 else { return nil }
        guard entry.attempts < Self.attemptLimit else { return .refused }
        // An ended dialog lingers for some seconds, and the server cannot create it again meanwhile.
        return evidence.now - (entry.writtenAt ?? 0) < (entry.attempts == 1 ? 2000 : 6000) ? .awaitsRetry : nil
    }

    /// The evidence that is still to come, and may show that a record has ended in a gap.
    private var doubt: Restraint? {
        guard !evidence.isUnlogged(kind) else { return .unlogged }
        let isRestored = restoresAll && evidence.hasRestarted(since: entry)
        let awaitsPeer = evidence.firstPage { evidence.isPending($1.check(of: kind), since: confirmedAt) } != nil
        let wasBlind = evidence.own.blindUntil > max(confirmedAt, evidence.checkedAt(kind))
        let awaitsOwn = !isRestored && evidence.isPending(evidence.check(of: kind), since: confirmedAt)
        guard !awaitsPeer, !wasBlind, !awaitsOwn else { return .awaitsSnapshot }
        let mayBeRemoved = entry.state == .live && hasVanished && cause.reason != .outdated && !restoresAll
        let lacksLog = evidence.unheardUntil > confirmedAt || !cause.isFresh && evidence.mayGetUnloggedPackets
        return mayBeRemoved && lacksLog ? .awaitsLog : nil
    }

    private var justification: Justification? {
        // No gap can undo the end of a version, and the packet removes no version that the logs lack.
        guard entry.state == .live else { return .loggedEnd }
        // The peers know nothing of a found record. The record replaces their copy only if the own server got no sync.
        let lacksSync = evidence.syncs.unfinished[kind] != nil || evidence.syncs.skipped.contains(kind) && hasSurvivor
        if !entry.isFound || lacksSync,
            let holder = evidence.firstPage(where: { evidence.isHeld(entry, by: $0, $1) })
        {
            return .held(by: holder)
        }
        let hearsOrigin = evidence.peers[entry.origin].map(evidence.isCurrent) ?? true
        let isComplete = hearsOrigin && max(evidence.gaps.latest, evidence.unheardUntil) <= confirmedAt
        if isComplete { return .completeLogs }
        guard isRestorable, evidence.gaps.latest > confirmedAt || !hearsOrigin else { return nil }
        if restoresAll { return .restore }
        // A server that has kept running would have supplied a found record by its sync.
        return evidence.unreadUntil > confirmedAt || entry.isFound && hasSurvivor ? nil : .restore
    }

    /// Whether the server of a peer has run since the entry was confirmed.
    private var hasSurvivor: Bool {
        evidence.firstPage { $1.testimony.serverAge > evidence.now - confirmedAt } != nil
    }

    /// Whether the answer of a peer, or a setting of the own server, is still unknown.
    private var mayFindHolder: Bool {
        !evidence.hearsAllPeers || kind == .contact && evidence.traits.loadsContacts == nil
            || evidence.firstPage { _, page in
                page.check(of: kind).map { evidence.isPending($0) } ?? true
            } != nil
    }
}
