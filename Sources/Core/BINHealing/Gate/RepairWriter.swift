/// The work that waits: records for the write gate, and snapshots.
struct Agenda: Sendable {
    var queue = RepairQueue()
    var snapshots = SnapshotSchedule()
}

/// Passes queued records through the write gate, and keeps the accounts of the writes.
struct RepairWriter: Sendable {
    typealias Kind = RecordVersion.Kind

    private var budgets: [Kind: RemovalBudget] = [:]

    init(stopped: [Kind] = []) { for kind in stopped { budgets[kind, default: RemovalBudget()].isStopped = true } }

    /// The kinds whose removals wait for the operator.
    var stopped: [Kind] { Kind.allCases.filter { budgets[$0]?.isStopped == true } }

    mutating func resume(at uptime: Uptime) { for kind in stopped { budgets[kind]?.lift(at: uptime) } }

    /// Queues the differences that a snapshot has shown. If their removals exceed the limit, none of these is written.
    mutating func accept(_ result: Reconciler.Result, _ ledger: Ledger, _ evidence: Evidence, _ agenda: inout Agenda) {
        agenda.queue.releaseAll(of: result.kinds)
        for kind in result.kinds {
            let removals = result.differences.count { id, item in
                item.kind == kind && item.reason != .missing
                    && ledger[id].map { Self.isLimited($0, ledger, evidence) } == true
            }
            // Late packets of the servers may have done what the agent refused.
            if removals == 0 { budgets[kind]?.isStopped = false } else { _ = allows(removals, kind, ledger, evidence) }
        }
        for (id, item) in result.differences { agenda.queue.add(id, item, at: evidence.clock.uptime) }
    }

    /// Returns the repair of a record; nil if it needs none, or is held back.
    mutating func repair(
        _ id: RecordID, _ item: RepairQueue.Item, _ ledger: inout Ledger, _ evidence: Evidence, _ agenda: inout Agenda
    ) -> Repair? {
        guard var entry = ledger[id],
            entry.state == .removed || !entry.version.hasExpired(at: evidence.clock.unixSeconds)
        else { return nil }
        if !item.isShown, Self.hasUndoneRemoval(entry, ledger, evidence) { entry.state = .removed }
        switch WriteGate(entry, item, ledger, evidence).verdict {
        case .leave(let restraint):
            // All servers have answered, and none has the record. So they do not differ.
            if restraint == .noHolder, item.reason == .missing {
                if entry.isFound { ledger.remove(id) } else { ledger.abandon(entry) }
            } else if item.isShown || restraint.isTransient {
                agenda.queue.hold(id, item, because: restraint)
            }
            return nil
        case .write(let justification, let packets):
            if Self.isLimited(entry, ledger, evidence) {
                guard allows(1, item.kind, ledger, evidence) else {
                    agenda.queue.hold(id, item, because: .removalLimit)
                    return nil
                }
                budgets[item.kind]?.spend()
            } else if item.reason.bringsNews, entry.state == .live, entry.isAbsent {
                budgets[item.kind]?.credit()
            }
            if evidence.settings.writes { noteWrite(of: id, item, &ledger, evidence, &agenda) }
            var repair = evidence.packets.repair(of: entry, item.reason)
            repair.justification = justification
            repair.packets = packets
            return repair
        }
    }

    private func noteWrite(
        of id: RecordID, _ item: RepairQueue.Item, _ ledger: inout Ledger, _ evidence: Evidence, _ agenda: inout Agenda
    ) {
        ledger.mark(id) { entry in
            entry.writtenAt = evidence.now
            entry.isRewritten = item.reason == .conflict
            entry.isAbsent = entry.state != .live
            entry.isMissing = entry.isMissing && entry.state == .live
            if item.isShown { entry.attempts = min(entry.attempts + 1, WriteGate.attemptLimit) }
        }
        if item.isShown { agenda.snapshots.request([item.kind], for: .repair, at: evidence.now) }
    }

    /// Returns whether the servers have replicated a doubtful removal, and a simultaneous repair has brought the record back.
    private static func hasUndoneRemoval(_ entry: LedgerEntry, _ ledger: Ledger, _ evidence: Evidence) -> Bool {
        guard entry.state == .abandoned, evidence.isFresh(entry), entry.isOvertaken else { return false }
        let twin = ledger.twins(of: entry.version).first { $0.state != .live && abs($0.time - entry.time) <= 1 }
        guard let removal = entry.isTimeout ? entry : twin else { return false }
        guard let peer = evidence.peers[removal.origin], let outage = peer.latestOutage else { return true }
        return peer.link.delivers && evidence.clock.time(of: outage.upperBound) < entry.time + LedgerEntry.tolerance
    }

    /// Returns whether a write takes a record out of service that the server probably has, and that the operator has not named.
    private static func isLimited(_ entry: LedgerEntry, _ ledger: Ledger, _ evidence: Evidence) -> Bool {
        entry.isMissing && !evidence.isOrder(entry) && entry.version.kind.policy.takesAway(entry, ledger)
    }

    private mutating func allows(_ count: Int, _ kind: Kind, _ ledger: Ledger, _ evidence: Evidence) -> Bool {
        budgets[kind, default: RemovalBudget()].allows(
            count, remaining: kind == .cache ? evidence.cacheSize : ledger.liveCount(of: kind),
            share: evidence.settings.removalShare,
            at: evidence.clock.uptime)
    }
}
