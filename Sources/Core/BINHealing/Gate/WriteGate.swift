/// Applies the five rules to one write of a record. It proposes the write to the ``WriteGuard``.
struct WriteGate {
    enum Verdict {
        case write(Justification, [Write])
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
        guard let writes = policy.writes(for: entry, cause, ledger, evidence) else { return .leave(.ambiguous) }
        // The server has just sent this call, and the packet only keeps its sync from dropping it.
        if cause.reason == .protected {
            return evidence.hasRestarted(since: entry)
                ? .leave(.noHolder) : .write(.held(by: evidence.node), writes)
        }
        if let restraint = obstacleOfServer { return .leave(restraint) }
        if evidence.isOrder(entry) { return .write(.order(following: entry.origin), writes) }
        if let restraint = doubt ?? policy.objection(to: entry, cause, ledger, evidence) {
            return .leave(restraint == .ownerLacks && justification == nil && !mayFindHolder ? .noHolder : restraint)
        }
        guard let justification else { return .leave(mayFindHolder ? .awaitsLog : .noHolder) }
        return .write(justification, writes)
    }

    /// Whether the server's lack of a live record can be an end that no log has. The entry must then be abandoned.
    var isContradicted: Bool {
        guard evidence.follows(.serversHoldTheTruth), policy.canEndUnseen(entry, evidence) else { return false }
        // A server that cannot read the packet has never had the record.
        if evidence.own.blindUntil > confirmedAt, entry.wasOnServer || evidence.packets.isRead(entry.version) {
            let outage = evidence.page(of: entry.origin)?.testimony?.outage
            if entry.wasOnServer || outage?.contains(entry.time) != true { return true }
        }
        return hasVanished && evidence.gaps.latest > confirmedAt && !(restoresAll && isRestorable)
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

    /// The evidence that is still to come, and may speak against the write.
    private var doubt: Restraint? {
        guard evidence.follows(.restraintInDoubt) else { return nil }
        if evidence.isUnlogged(kind) { return .unlogged }
        let isPending = evidence.firstPage { evidence.isPending($1.check(of: kind), since: confirmedAt) } != nil
        if isPending || evidence.own.blindUntil > max(confirmedAt, evidence.checkedAt(kind)) { return .awaitsSnapshot }
        if restoresAll, evidence.hasRestarted(since: entry) { return nil }
        if evidence.isPending(evidence.check(of: kind), since: confirmedAt) { return .awaitsSnapshot }
        let mayBeRemoved = entry.state == .live && hasVanished && cause.reason != .outdated && !restoresAll
        let lacksLog = evidence.unheardUntil > confirmedAt || !cause.isFresh && evidence.mayGetUnloggedPackets
        return mayBeRemoved && lacksLog ? .awaitsLog : nil
    }

    private var justification: Justification? {
        // No gap can undo the end of a version, and the packet removes no version that the logs lack.
        guard entry.state == .live else {
            if entry.isFound { return .held(by: entry.origin) }
            // A sync has brought the record back, so no server can confirm its end.
            return evidence.isLostInRestart(entry) && policy.isRestorable(entry, evidence) ? .restore : .loggedEnd
        }
        // The peers know nothing of a found record. The record replaces their copy only if the own server got no sync.
        let lacksSync = evidence.syncs.unfinished[kind] != nil || evidence.syncs.skipped.contains(kind) && hasSurvivor
        if !entry.isFound || lacksSync,
            let holder = evidence.firstPage(where: { evidence.isHeld(entry, by: $0, $1) })
        {
            return .held(by: holder)
        }
        let hearsOrigin = evidence.peers[entry.origin].map(evidence.isCurrent) ?? true
        let isComplete = hearsOrigin && max(evidence.gaps.latest, evidence.unheardUntil) <= confirmedAt
        if isComplete || !evidence.follows(.serversHoldTheTruth) { return .completeLogs }
        guard isRestorable, evidence.gaps.latest > confirmedAt || !hearsOrigin else { return nil }
        if restoresAll { return .restore }
        // A server that has kept running would have supplied a found record by its sync.
        return evidence.unreadUntil > confirmedAt || entry.isFound && hasSurvivor ? nil : .restore
    }

    /// Whether the server of a peer has run since the entry was confirmed.
    private var hasSurvivor: Bool {
        evidence.firstPage { $1.testimony?.serverAge ?? $1.listenedFor > evidence.now - confirmedAt } != nil
    }

    /// Whether the answer of a peer, or a setting of the own server, is still unknown.
    private var mayFindHolder: Bool {
        !evidence.hearsAllPeers || kind == .contact && evidence.traits.loadsContacts == nil
            || evidence.firstPage { _, page in
                page.testimony != nil && page.check(of: kind).map { evidence.isPending($0) } ?? true
            } != nil
    }
}
