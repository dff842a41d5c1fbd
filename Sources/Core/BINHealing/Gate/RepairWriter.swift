/// Passes queued records through the write gate and the guard, and keeps the accounts of the writes.
struct RepairWriter: Sendable {
    typealias Kind = RecordVersion.Kind

    private var budgets: [Kind: RemovalBudget] = [:]

    init(stopped: [Kind] = []) { for kind in stopped { budgets[kind, default: RemovalBudget()].isStopped = true } }

    /// The kinds whose removals wait for the operator.
    var stopped: [Kind] { Kind.allCases.filter { budgets[$0]?.isStopped == true } }

    mutating func resume(at uptime: Uptime) { for kind in stopped { budgets[kind]?.lift(at: uptime) } }

    /// Queues the differences that a snapshot has shown. If their removals exceed the limit, none of these is written.
    mutating func accept(_ result: Reconciler.Result, _ ledger: Ledger, _ evidence: Evidence, _ agenda: inout Agenda) {
        agenda.queue.releaseAll(of: result.kinds) { id in
            ledger.outline(of: id).map { !$0.isFound && $0.latestTime >= evidence.checkedAt($0.version.kind) } == true
        }
        agenda.inquiry.answers.drop(of: evidence.node)
        let present = Present(evidence)
        for kind in result.kinds {
            // The guard lets an owner lose nothing anyway.
            let isOwner = present.owners(of: kind, withTag: nil)?.contains(present.node) == true
            let removals = result.differences.count { id, item in
                item.kind == kind && item.reason != .missing && !isOwner
                    && ledger[id].map { Self.isLimited($0, ledger, evidence) } == true
            }
            // Late packets of the servers may have done what the agent refused.
            if removals == 0 { budgets[kind]?.isStopped = false } else { _ = allows(removals, kind, ledger, evidence) }
        }
        for (id, item) in result.differences { agenda.queue.add(id, item, at: evidence.clock.uptime) }
    }

    /// Returns the repairs of a record and of those that it replaces; none if it needs none, or is held back.
    mutating func repairs(
        _ id: RecordID, _ item: RepairQueue.Item, _ present: Present, _ ledger: inout Ledger, _ evidence: Evidence,
        _ agenda: inout Agenda
    ) -> [(id: RecordID, repair: Repair)] {
        guard var entry = ledger[id],
            entry.state == .removed || !entry.version.hasExpired(at: evidence.clock.unixSeconds)
        else { return [] }
        if !item.isShown, Self.hasUndoneRemoval(entry, ledger, evidence) { entry = entry.ended(.noTimeout) }
        switch WriteGate(entry, item, ledger, evidence).verdict {
        case .leave(let restraint):
            // All servers have answered, and none has the record. So they do not differ.
            if restraint == .noHolder, item.reason == .missing {
                if entry.isFound { ledger.remove(id) } else { ledger.abandon(entry) }
            } else if item.isShown || restraint.isTransient {
                agenda.queue.hold(id, item, because: restraint)
            }
            return []
        case .write(let justification, let proposed):
            guard let writes = guarded(proposed, of: entry, as: id, item, justification, present, evidence, &agenda),
                spendsBudget(on: entry, as: id, item, ledger, evidence, &agenda.queue)
            else { return [] }
            if evidence.settings.writes { noteWrite(of: id, item, &ledger, evidence, &agenda) }
            let main = evidence.packets.repair(of: entry, item.reason)
            return writes.map { write in
                let subject = write.record.key == entry.key ? main.subject : evidence.packets.subject(of: write.record)
                var repair = Repair(write.removes ? .remove : main.action, subject, item.reason, origin: main.origin)
                repair.justification = justification
                repair.packets = write.packets
                return (ledger.ids.id(of: write.record.key), repair)
            }
        }
    }

    /// Returns the writes that pass the guard; nil if the record is held back. The refused delete of a twin holds nothing up.
    private func guarded(
        _ writes: [Write], of entry: LedgerEntry, as id: RecordID, _ item: RepairQueue.Item,
        _ justification: Justification, _ present: Present, _ evidence: Evidence, _ agenda: inout Agenda
    ) -> [Write]? {
        let verdicts = writes.map {
            WriteGuard(
                present: present, answers: agenda.inquiry.answers, ignoredRule: evidence.settings.ignoredGuardRule
            )
            .verdict(on: $0, from: entry.origin, justification)
        }
        for case (let write, .refuse(let restraint)) in zip(writes, verdicts) where write.record.key == entry.key {
            if item.isShown || restraint.isTransient || restraint == .contradicted {
                agenda.queue.hold(id, item, because: restraint)
            }
            return nil
        }
        let questions = verdicts.flatMap { if case .ask(let questions) = $0 { questions } else { [Question]() } }
        guard questions.isEmpty else {
            agenda.inquiry.ask(questions, about: id, at: evidence.now)
            agenda.queue.hold(id, item, because: .awaitsWitness)
            return nil
        }
        return zip(writes, verdicts).compactMap { $1 == .pass ? $0 : nil }
    }

    /// Returns false, and holds the record back, if its write would exceed the limit of removals.
    private mutating func spendsBudget(
        on entry: LedgerEntry, as id: RecordID, _ item: RepairQueue.Item, _ ledger: Ledger, _ evidence: Evidence,
        _ queue: inout RepairQueue
    ) -> Bool {
        if Self.isLimited(entry, ledger, evidence) {
            guard allows(1, item.kind, ledger, evidence) else {
                queue.hold(id, item, because: .removalLimit)
                return false
            }
            budgets[item.kind]?.spend()
        } else if item.reason.bringsNews, entry.state == .live, entry.isAbsent {
            budgets[item.kind]?.credit()
        }
        return true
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
