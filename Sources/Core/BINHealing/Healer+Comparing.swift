package import BINMessages

// The comparison of a sync with the ledger (HE-15, HE-16).

extension Healer {
    typealias Difference = (id: RecordID, item: RepairQueue.Item)

    /// The progress of a comparison. That of a large server takes several ticks, so that the other agents still get their pages.
    struct Comparison: Sendable {
        let records: ServerRecords
        /// The uptime of its latest step.
        var advancedAt: Int64
        var hasBegun = false
        /// The index of the next contact.
        var next = 0
        /// The entries that the server lacks, and that are still to judge; nil until all contacts are compared.
        var absent: [RecordID]?
        var differences: [Difference] = []

        init(of records: ServerRecords, at uptime: Int64) { (self.records, advancedAt) = (records, uptime) }
    }

    /// Makes the ids for ``ServerRecords``.
    package var ids: RecordIDs { ledger.ids }

    /// Returns whether to read the server now. If so, call ``endReading(_:at:)`` afterwards.
    /// - Parameter withDialogs: false if the server gives none, because it waits for a sync of its own.
    package mutating func beginReading(withDialogs: Bool = true, at now: Instant) -> Bool {
        advance(to: now)
        guard isListening, !isPaused, unheardPeer == nil, syncs.isDue(at: uptime),
            !queue.hasBulk || !hasLearned
        else { return false }
        // Only a whole sync can close a gap.
        guard
            withDialogs || hasLearned && !memory.isRestoring && memory.hasReadServer && syncs.allowsPartial(at: uptime)
        else { return false }
        syncs.begin(isPartial: !withDialogs, at: uptime)
        return true
    }

    /// - Parameter records: all records of the server; nil if the sync has failed.
    package mutating func endReading(_ records: ServerRecords?, at now: Instant) {
        advance(to: now)
        guard let records else { return syncs.end(isClean: false, at: uptime) }
        syncs.complete(with: records, at: uptime)
    }

    /// A node whose changes reach the server, but not the log.
    var unheardPeer: Int32? { firstPeer { $0.link.delivers && !isCurrent($0) } }

    /// Compares as soon as the logs have all changes that the sync can show.
    mutating func compareIfReady() {
        guard let (start, end, isPartial) = syncs.reading.map({ ($0.start, $0.end, $0.isPartial) }), let end,
            let advancedAt = syncs.reading?.comparison?.advancedAt
        else { return }
        guard uptime - advancedAt < 10_000 else { return syncs.discardReading() }
        let current = peers.values.filter(isCurrent)
        guard uptime - end >= 500, unheardPeer == nil, !readsLogsAgain,
            current.allSatisfy({ $0.readUntil ?? 0 >= end + 300 }),
            !hasLearned || current.allSatisfy({ $0.page?.hasLearned == true })
        else { return }
        // The server can get a sync before the link to its donor shows, and so before the log of the donor is missed.
        if current.count < peers.count, let syncingAt, uptime - syncingAt < Self.recent { return }
        if isPartial, !hasLearned || memory.isRestoring { return syncs.discardReading() }
        guard var comparison = syncs.takeComparison() else { return }
        comparison.advancedAt = uptime
        // Later changes may have been on their way during the sync.
        let horizon = start + offset - LedgerEntry.tolerance
        if !exchange(&comparison.hasBegun, with: true) { begin(&comparison, isPartial: isPartial, before: horizon) }
        let rest = compareContacts(&comparison, before: horizon)
        guard rest > 0, judgeAbsent(&comparison, limit: rest, isPartial: isPartial, before: horizon) else {
            return syncs.suspend(comparison)
        }
        conclude(with: comparison.differences, ofWholeSyncAt: isPartial ? nil : start)
    }

    /// Does the part of a comparison that is not about single contacts.
    private mutating func begin(_ comparison: inout Comparison, isPartial: Bool, before horizon: Int64) {
        let records = comparison.records
        if records.hasMidRegistrar { hasMidRegistrar = true }
        judgeTwinTrials(before: horizon + LedgerEntry.tolerance, isPresent: records.has)
        if !isPartial { settleFoundCalls(among: records.others) }
        for record in records.others where record.kind == .dialog {
            if let difference = compare(record, isDoubled: false, before: horizon) {
                comparison.differences.append(difference)
            }
        }
        let gateways = records.others.filter { $0.kind == .gateway }
        comparison.differences += compare(gateways: gateways, before: horizon, isLearning: !hasLearned)
    }

    /// Compares the next contacts, and returns the number of records that this tick may still look at.
    private mutating func compareContacts(_ comparison: inout Comparison, before horizon: Int64) -> Int {
        let records = comparison.records
        // A contact that is equal to its entry takes an eighth of the time.
        var rest = settings.slice * 8
        while rest > 0, comparison.next < records.contacts.count {
            let (contact, isDoubled) = (records.contacts[comparison.next], records.isDoubled(at: comparison.next))
            comparison.next += 1
            let isEqual = ledger.outline(of: contact.id).map { $0.isPlainly(contact) } == true && !isDoubled
            rest -= isEqual ? 1 : 8
            if !isEqual, let record = records.version(of: contact),
                let difference = compare(record, isDoubled: isDoubled, before: horizon)
            {
                comparison.differences.append(difference)
            }
        }
        return rest / 8
    }

    /// Judges the next entries that the server lacks, and returns whether all are done.
    private mutating func judgeAbsent(
        _ comparison: inout Comparison, limit: Int, isPartial: Bool, before horizon: Int64
    )
        -> Bool
    {
        let (records, unixSeconds) = (comparison.records, unixSeconds)
        func isExpected(_ entry: LedgerEntry) -> Bool {
            (entry.state == .live || entry.isMissing) && (entry.latestTime < horizon || entry.isFound)
                && (entry.version.kind == .contact || entry.version.kind == .dialog && !isPartial)
                && !entry.version.hasExpired(at: unixSeconds)
        }
        var absent = comparison.absent.take() ?? ledger.records(where: isExpected).filter { !records.has($0) }
        for id in absent.suffix(limit) {
            guard let entry = ledger[id], isExpected(entry), mayWrite(entry) else { continue }
            let isLive = entry.state == .live
            if isLive, !hasLearned, explainAbsence(of: entry, records.has) { continue }
            ledger.mark(id) { $0.isMissing = isLive }
            if isLive { comparison.differences.append((id, .init(reason: .missing))) }
        }
        absent.removeLast(min(limit, absent.count))
        comparison.absent = absent
        return absent.isEmpty
    }

    /// - Parameter start: the uptime at which the sync began; nil if it had no dialogs.
    private mutating func conclude(with differences: [Difference], ofWholeSyncAt start: Int64?) {
        let isLearning = !hasLearned
        (gap, memory.isRestoring, memory.hasReadServer) = (nil, false, true)
        closeGapsOfPeers()
        if let start { syncs.comparedAt = start }
        // The other agents may have to learn from their own syncs first.
        syncs.end(
            isClean: differences.isEmpty || !isLearning && (!settings.writes || isStopped || hasMidRegistrar),
            at: uptime)
        if differences.isEmpty, syncs.isSettled, !peers.values.contains(where: mayGetLatePackets) {
            memory.disturbedSince = nil
        }
        guard !isLearning else { return }
        let removals = differences.count {
            ledger.outline(of: $0.id)?.state == .removed && ledger[$0.id].map(takesPhoneAway) == true
        }
        // Late packets of the servers may have done what the agent refused.
        if isStopped, removals == 0 {
            memory.isStopped = false
            syncs.request()
        }
        guard budget.allows(removals, remaining: ledger.liveContacts, at: uptime) else { return stop() }
        for (id, item) in differences { queue.add(id, item, at: uptime) }
    }

    private func mayGetLatePackets(from peer: Peer) -> Bool {
        peer.link.path == .stalled || peer.page?.link.holdsPackets == true
    }
}

extension LedgerEntry {
    /// Returns whether comparing a contact with this outline would neither find nor change anything.
    fileprivate func isPlainly(_ contact: ServerRecords.Contact) -> Bool {
        state == .live && !isMissing && version.sequence == contact.sequence && version.modified == contact.modified
            && version.sequence <= highestSequence && version.modified <= highestModified
    }
}
