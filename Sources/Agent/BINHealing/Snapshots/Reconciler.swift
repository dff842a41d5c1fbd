/// Compares one snapshot with the ledger (HE-15). A large one takes several steps, so that the other agents still get their pages.
struct Reconciler: Sendable {
    typealias Kind = RecordVersion.Kind
    typealias Difference = (id: RecordID, item: RepairQueue.Item)

    struct Result: Sendable {
        let kinds: [Kind]
        var differences: [Difference] = []
    }

    private enum Stage {
        case reading
        /// The logs must first have all changes that the snapshot can show.
        case waiting
        case contacts(next: Int)
        /// The entries that the server lacks, and that are still to judge.
        case absent([RecordID])
    }

    private var stage = Stage.reading
    private var records: ServerRecords?
    private var result: Result
    private let horizon: ClusterTime
    private let start: Uptime
    private var end: Uptime
    private var advancedAt: Uptime

    init(reading kinds: [Kind], _ clock: ClusterClock) {
        result = Result(kinds: kinds)
        horizon = max(clock.now - LedgerEntry.tolerance, 0)
        start = clock.uptime
        end = start
        advancedAt = start
    }

    var kinds: [Kind] { result.kinds }
    var isReading: Bool { records == nil }

    /// Returns whether the snapshot has waited for the logs too long to be of use.
    func isOutdated(at uptime: Uptime) -> Bool { records != nil && uptime - advancedAt >= 10_000 }

    mutating func take(_ snapshot: ServerRecords, at uptime: Uptime) {
        records = snapshot
        stage = .waiting
        end = uptime
        advancedAt = uptime
    }

    /// Does the next step. Returns the differences after the last one.
    mutating func advance(
        _ ledger: inout Ledger, _ evidence: inout Evidence, _ watches: inout SilentChanges, _ agenda: inout Agenda
    ) -> Result? {
        guard let records, hasLogs(evidence) else { return nil }
        advancedAt = evidence.clock.uptime
        if case .waiting = stage {
            begin(records, &ledger, &evidence, &watches, &agenda)
            stage = .contacts(next: 0)
        }
        let judge = SnapshotJudge(horizon: horizon, evidence: evidence)
        var work = evidence.settings.slice
        if case .contacts(let next) = stage { compareContacts(records, from: next, &work, judge, &ledger, &agenda) }
        guard case .absent(var absent) = stage else { return nil }
        // This frees the other reference to the list.
        stage = .absent([])
        while work > 0, let id = absent.popLast() {
            work -= 1
            if let difference = judge.judgeAbsence(of: id, &ledger) { result.differences.append(difference) }
        }
        stage = .absent(absent)
        guard absent.isEmpty else { return nil }
        conclude(ledger, &evidence)
        agenda.snapshots.noteSnapshot(of: kinds, horizon: horizon)
        return result
    }

    private func hasLogs(_ evidence: Evidence) -> Bool {
        let uptime = evidence.clock.uptime
        guard uptime - end >= 500, evidence.unheardPeer == nil, !evidence.peers.areReadAgain(at: uptime),
            evidence.peers.all.values.allSatisfy({ !evidence.isCurrent($0) || $0.readUntil ?? start >= end + 300 })
        else { return false }
        // The server can get a sync before the link to its donor shows, and so before the log of the donor is missed.
        return evidence.hearsAllPeers || kinds.allSatisfy { uptime - evidence.syncs.since($0) >= Periods.transit }
    }

    /// Does the part of a comparison that is not about single contacts.
    private mutating func begin(
        _ records: ServerRecords, _ ledger: inout Ledger, _ evidence: inout Evidence, _ watches: inout SilentChanges,
        _ agenda: inout Agenda
    ) {
        evidence.registrar.midRegistrar = evidence.registrar.midRegistrar ?? records.midRegistrar
        let judge = SnapshotJudge(horizon: horizon, evidence: evidence)
        for record in records.others where record.kind == .dialog && kinds.contains(.dialog) {
            judge.logOwnCall(record, &ledger)
            if let difference = judge.compare(record, isDoubled: false, &ledger, &agenda.snapshots) {
                result.differences.append(difference)
            }
        }
        if kinds.contains(.cache) {
            let keys = records.others.filter { $0.kind == .cache }
            result.differences += watches.cache.compare(keys, before: horizon, &ledger, evidence)
            evidence.cacheSize = watches.cache.count
        }
        guard kinds.contains(.gateway) else { return }
        let listed = records.others.filter { $0.kind == .gateway }
        result.differences += watches.gateways.compare(listed, before: horizon, &ledger, evidence, &agenda.snapshots)
    }

    /// - Parameter work: the number of records that this step may still look at.
    private mutating func compareContacts(
        _ records: ServerRecords, from first: Int, _ work: inout Int, _ judge: SnapshotJudge, _ ledger: inout Ledger,
        _ agenda: inout Agenda
    ) {
        // A contact that is equal to its entry takes an eighth of the time.
        var eighths = work * 8
        var next = kinds.contains(.contact) ? first : records.contacts.count
        while eighths > 0, next < records.contacts.count {
            let contact = records.contacts[next]
            let isDoubled = records.isDoubled(at: next)
            next += 1
            let isEqual = ledger.outline(of: contact.id).map { $0.isPlainly(contact) } == true && !isDoubled
            eighths -= isEqual ? 1 : 8
            if !isEqual, let record = records.version(of: contact),
                let difference = judge.compare(record, isDoubled: isDoubled, &ledger, &agenda.snapshots)
            {
                result.differences.append(difference)
            }
        }
        work = eighths / 8
        guard next == records.contacts.count else { return stage = .contacts(next: next) }
        let listed = kinds.filter { !$0.changesSilently }
        let expected = listed.isEmpty ? [] : ledger.records { listed.contains($0.version.kind) && judge.expects($0) }
        stage = .absent(expected.filter { !records.has($0) })
    }

    private func conclude(_ ledger: Ledger, _ evidence: inout Evidence) {
        for kind in kinds {
            evidence.checks[kind] = SnapshotCheck()
            evidence.checks[kind]?.time = horizon
        }
        // This includes the entries that have arrived during the comparison.
        let unixSeconds = evidence.clock.unixSeconds
        let lacking =
            kinds == [.gateway]
            ? result.differences.map(\.id) : ledger.unsettled { !$0.isFound }
        for id in lacking {
            guard let entry = ledger.outline(of: id), !entry.version.hasExpired(at: unixSeconds) else { continue }
            evidence.checks[entry.version.kind]?.noteLack(of: entry)
        }
        guard kinds.contains(.contact) || !evidence.settings.kinds.contains(.contact) else { return }
        evidence.registrar.hasBeenRead = true
        let gapEnd = max(evidence.own.blindUntil, evidence.own.restartedAt)
        if horizon >= gapEnd, evidence.hearsAllPeers || horizon - gapEnd > Periods.retention / 6 {
            evidence.own.unloggedSince = nil
        }
    }
}

extension LedgerEntry {
    /// Returns whether comparing a contact with this outline would neither find nor change anything.
    fileprivate func isPlainly(_ contact: ServerRecords.Contact) -> Bool {
        state == .live && !isMissing && version.sequence == contact.sequence && version.modified == contact.modified
            && version.sequence <= highestSequence && version.modified <= highestModified
    }
}
