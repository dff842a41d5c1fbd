/// The rules for dialogs. The owner of a call's sharing tag pings it, ends it and bills it.
struct CallPolicy: RecordPolicy {
    /// A call whose timeout is nearer than this many seconds counts as having a session timer.
    private static let sessionLimit: Int64 = 7200

    var contradiction: Restraint { .mayHaveEnded }

    /// A partition can give two dialogs one number (DL-40). A call that passes the cluster twice has two with the same names.
    func writes(for entry: LedgerEntry, _ cause: RepairQueue.Item, _ ledger: Ledger, _ evidence: Evidence) -> [Proposal
        .Part]?
    {
        func write(_ packet: [UInt8]) -> [Proposal.Part] { [Proposal.Part(source: entry.version, packets: [packet])] }
        let hasOtherPassage = ledger.hasOtherPassage(of: entry.key)
        let sharesNumber =
            hasOtherPassage && ledger.siblings(of: entry.key).contains { $0.state != .removed || $0.isMissing }
        guard !entry.isOnTrial, !sharesNumber else { return nil }
        let match: RecordPackets.Match = hasOtherPassage ? .asSent : .names
        guard entry.state == .live else {
            return evidence.packets.packet(removingDialog: entry.version, by: match).map(write)
        }
        // An update replaces even a later state, which the server can have as the origin, or after a gap.
        let isLatest =
            entry.origin != evidence.node
            && (entry.time >= evidence.gaps.latest || hasRestoredCopy(of: entry, evidence))
        let overwrites =
            cause.reason == .outdated || cause.reason == .ordered
            || isLatest && cause.reason != .restored
        return evidence.packets.packet(storingDialog: entry.version, overwrites: overwrites, by: match).map(write)
    }

    /// Returns whether a restarted server has only the older copy of a call that its agent has restored.
    private func hasRestoredCopy(of entry: LedgerEntry, _ evidence: Evidence) -> Bool {
        entry.isMissing && evidence.syncs[.dialog] == .waiting && evidence.gaps.blind <= entry.time
            && entry.writtenAt.map { $0 + 1 >= evidence.own.restartedAt } == true
    }

    /// An owner that lacks a call refuses its BYE without a trace. A copy would then be billed until its timeout.
    func objection(to entry: LedgerEntry, _ cause: RepairQueue.Item, _ ledger: Ledger, _ evidence: Evidence)
        -> Restraint?
    {
        guard entry.state == .live, cause.reason != .outdated,
            let call = evidence.packets.call(entry.version), let tag = call.tag, let held = evidence.tags.active[tag]
        else { return nil }
        let confirmedAt = evidence.confirmedAt(entry)
        if evidence.settings.restore == .all, evidence.gaps.latest > confirmedAt { return nil }
        // A session is refreshed after half of its time (RFC 4028), and the owner may have refused that request.
        let isRefreshDue = entry.version.hasExpired(at: evidence.clock.unixSeconds + (evidence.now - entry.time) / 1000)
        if entry.isAbsent, isRefreshDue, hasSessionTimer(entry, evidence) { return .ownerLacks }
        let rival = evidence.firstPage { $1.owns(tag) || $1.testimony.tenures[tag]?.upperBound ?? 0 > confirmedAt }
        // The failed sync would have brought these calls.
        guard evidence.clock.time(of: held.since) > confirmedAt || rival != nil,
            evidence.syncs.unfinished[.dialog] == nil
        else { return nil }
        // A second owner would ping the call or let it time out, and then hang up.
        let isWatched = call.isPinged || hasSessionTimer(entry, evidence)
        return evidence.isFresh(entry) && !(entry.isAbsent && isWatched) ? nil : .ownerLacks
    }

    private func hasSessionTimer(_ entry: LedgerEntry, _ evidence: Evidence) -> Bool {
        entry.version.hasExpired(at: evidence.clock.unixSeconds + Self.sessionLimit)
    }

    /// A backup also loses calls in its own syncs (DL-25), so its lack says nothing while the owner can be asked.
    func canEndUnseen(_ entry: LedgerEntry, _ evidence: Evidence) -> Bool {
        guard let tag = evidence.packets.call(entry.version)?.tag, entry.origin != evidence.node else { return true }
        let confirmedAt = evidence.confirmedAt(entry)
        return evidence.tags.tenure(of: tag, evidence.clock)?.upperBound ?? 0 > confirmedAt
            || evidence.firstPage { $1.owns(tag) } == nil
    }

    func isRestorable(_: LedgerEntry, _ evidence: Evidence) -> Bool { evidence.settings.restore == .all }

    func takesAway(_ entry: LedgerEntry, _: Ledger) -> Bool { entry.state == .removed }

    /// The server may still have an ended dialog with this number, and take the packet for that one.
    func collides(_ change: LedgerEntry, with other: LedgerEntry) -> Bool {
        other.key != change.key
            && (other.state != .removed || change.state != .live || change.time - other.time < Periods.probingRound)
    }
}
