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
            // The guard takes nothing from the server with the only tag or the floating address.
            let isOwner =
                !present.isActive && !present.hasSeveralTags && present.serving(tag: nil).contains(present.node)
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
        guard let entry = ledger[id],
            entry.state == .removed || !entry.version.hasExpired(at: evidence.clock.unixSeconds)
        else { return [] }
        switch WriteGate(entry, item, ledger, evidence).verdict {
        case .leave(let restraint):
            // All servers have answered, and none has the record. So they do not differ.
            if restraint == .noHolder, item.reason == .missing {
                if entry.isFound { ledger.remove(id) } else { ledger.abandon(entry) }
            } else if item.isShown || restraint.isTransient {
                agenda.queue.hold(id, item, because: restraint)
            }
            return []
        case .write(let justification, let proposal):
            guard let writes = guarded(proposal, on: entry.key, item, present, ledger.ids, evidence, &agenda),
                spendsBudget(on: entry, as: id, item, ledger, evidence, &agenda.queue)
            else { return [] }
            if evidence.settings.writes || proposal.exception == .order {
                noteWrite(of: id, item, &ledger, evidence, &agenda)
            }
            return writes.map { write in
                let repair = evidence.packets.repair(write, item.reason, origin: entry.knownOrigin, justification)
                return (ledger.ids.id(of: write.source.key), repair)
            }
        }
    }

    /// Returns the writes that pass the guard; nil if the record is held back.
    private func guarded(
        _ proposal: Proposal, on key: RecordVersion.Key, _ item: RepairQueue.Item, _ present: Present, _ ids: RecordIDs,
        _ evidence: Evidence, _ agenda: inout Agenda
    ) -> [GuardedWrite]? {
        let id = ids.id(of: key)
        var holdings = exchange(&agenda.holdings, with: Holdings())
        let sources = WriteGuard.Sources(
            answer: { [answers = agenda.inquiry.answers] in answers[$0] },
            ownRecords: {
                holdings.records(around: $0, as: ids.id(of: $0), since: proposal.time.upperBound, evidence.clock)
            })
        let verdict = WriteGuard(present: present, format: evidence.packets, sources: sources)
            .verdict(on: proposal, orOnlyOn: key)
        agenda.holdings = holdings
        switch verdict {
        case .pass(let writes): return writes
        case .ask(let questions):
            agenda.inquiry.ask(questions, about: id, at: evidence.now)
            agenda.queue.hold(id, item, because: .awaitsWitness)
        case .refuse(let restraint) where item.isShown || restraint.isTransient || restraint == .contradicted:
            agenda.queue.hold(id, item, because: restraint)
        case .refuse: break
        }
        return nil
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
