// The comparison of one record of a sync with its entry (HE-4, HE-15, HE-16).

extension Healer {
    /// Lets the calls that no log has follow the server with their sharing tag, as a server's own sync does (HE-4).
    mutating func settleFoundCalls(among records: [RecordVersion]) {
        let own = Set((probing.tags ?? []).filter { $0.utf8.count <= 100 }.sorted().prefix(LedgerPage.tagLimit))
        let others = peers.values.filter(isCurrent).flatMap { $0.page?.tags ?? [] }
        for record in records where record.kind == .dialog && ledger.outline(of: record.key)?.isFound != false {
            guard case (let tag?, let start)? = packets.origin(of: record),
                record.packet.count < LedgerEntry.packetLimit / 2
            else { continue }
            var entry = LedgerEntry(record, origin: settings.node, time: max(clock - 2 * LedgerEntry.tolerance, 0))
            if !own.contains(tag) {
                // The log of its owner has had time to show the call. The entry of an old one may have been ignored (HE-18).
                guard ledger[record.key]?.state == .live, others.count(where: { $0 == tag }) == 1, hasLearned,
                    (unixSeconds - start) * 1000 < Self.lifetime / 2
                else { continue }
                (entry.state, entry.isFound) = (.removed, true)
            }
            ledger.put(entry)
        }
        sharedTags = own
    }

    /// Returns the repair of a record if the server has a wrong version, and notes a version that no log has.
    /// - Parameter isDoubled: whether the server has this contact more than once.
    mutating func compare(_ record: RecordVersion, isDoubled: Bool, before horizon: Int64) -> Difference? {
        guard !record.hasExpired(at: unixSeconds) else { return nil }
        let id = ids.id(of: record.key)
        let known = ledger[id]
        if let known, known.isMissing, known.state != .removed { ledger.mark(id) { $0.isMissing = false } }
        if let known, known.latestTime >= horizon, !known.isFound {
            // No later change ends this fault.
            if isDoubled { syncs.noteDoubt() }
            return nil
        }
        guard let known, known.covers(record) else {
            // An update of another dialog with the same id can have given it a higher CSeq.
            var isSuspect: Bool {
                gap == nil && !missesOthers && known?.isFound == false || !ledger.siblings(of: record.key).isEmpty
            }
            if known == nil || record.kind == .contact || !isSuspect && known?.state == .live {
                adopt(record, after: known)
            }
            return nil
        }
        guard mayWrite(known) else { return nil }
        if known.state == .removed || known.version.hasExpired(at: unixSeconds + 2) && isOlder(record, than: known) {
            ledger.mark(id) { $0.isMissing = $0.state == .removed }
            return (id, .init(reason: .stale))
        }
        guard isOlder(record, than: known) || isDoubled, !known.version.hasExpired(at: unixSeconds) else { return nil }
        let isHigher = record.kind == .contact && (record.sequence >= known.version.sequence || isDoubled)
        return (id, .init(reason: .outdated, removesFirst: isHigher))
    }

    private func isOlder(_ record: RecordVersion, than entry: LedgerEntry) -> Bool {
        if record.sequence != entry.version.sequence { return true }
        if record.kind == .contact { return record.modified != entry.version.modified }
        // Modules rewrite some variables on each node, so these count only for a change that may be lost.
        return record.variables != entry.version.variables && entry.origin != settings.node
            && (entry.isMissing || entry.time >= memory.disturbedSince ?? .max)
    }

    /// Takes a version that no log has. Only one that was made during a gap goes to the other agents.
    private mutating func adopt(_ record: RecordVersion, after known: LedgerEntry?) {
        // The version can come from a server whose log is unread, and whose agent has not read this entry.
        if let known, !known.isFound, !peers.values.allSatisfy(isCurrent), !wasOvertakenInGap(known) { return }
        var entry = LedgerEntry(record, origin: settings.node, time: clock)
        // A log has shown that this call exists.
        entry.isFound =
            record.kind == .contact || known?.isFound != false || record.packet.count > LedgerEntry.packetLimit
        if let gap, record.kind == .contact, record.modified >= gap.unixSeconds, memory.hearsContacts {
            // The contact can come from another server, so its `lastModified` must not narrow this span.
            entry.time = max(gap.time, known.map { $0.time + 1 } ?? 0)
            (entry.slack, entry.isFound) = (max(clock - entry.time, 0), false)
        }
        if let known {
            entry.highestSequence = max(entry.highestSequence, known.highestSequence)
            entry.highestModified = max(entry.highestModified, known.highestModified)
        }
        let hasTwin = ledger.siblings(of: record.key).contains { $0.isFound && $0.key.name == record.key.name }
        if hasTwin, !memory.hasReadServer, record.kind == .contact { memory.keepsTwins = true }
        ledger.put(entry)
    }

    /// Returns whether the own server can have changed a record during its gap, and no sync can have brought that change.
    private func wasOvertakenInGap(_ entry: LedgerEntry) -> Bool {
        guard let gap, syncingAt.map({ $0 + offset < gap.time }) != false else { return false }
        return entry.time <= (entry.state == .removed ? gap.time : listeningSince + offset)
    }

    /// Decides whether a change that no log has can have removed a record. Returns false if the server must get it back.
    mutating func explainAbsence(of entry: LedgerEntry, _ isPresent: (RecordVersion.Key) -> Bool) -> Bool {
        guard !entry.isMissing else { return false }
        var entry = entry
        let key = entry.key
        let gapsEnd = max(gap == nil ? 0 : listeningSince, missesOthers ? gapsOfPeersEnd : 0) + offset
        // The server has had the record since then.
        if !entry.isFound, max(entry.time, syncs.comparedAt + offset) > gapsEnd + LedgerEntry.tolerance { return false }
        // A broken link shows late, so the server may never have got a change from just before the gap.
        if let gap, !entry.isFound, entry.origin != settings.node, entry.latestTime >= gap.time - Self.recent {
            return false
        }
        // Late packets of the servers undo newer changes, and hit other records of the group.
        let siblings = ledger.siblings(of: key)
        if key.group.kind == .dialog, !siblings.isEmpty { return false }
        if siblings.contains(where: { $0.key.name == key.name && $0.state == .removed && isPresent($0.key) }) {
            return false
        }
        // Late packets arrive only after the split. They end a call by mistake only if another one has its number.
        let isApart = peers.values.contains { $0.link.path == .stalled || !$0.link.delivers && !isCurrent($0) }
        let isOutOfReach = key.group.kind == .dialog || isApart && siblings.isEmpty && !entry.isContested
        let hasProbablyEnded = gap != nil && entry.origin == settings.node && isOutOfReach
        if let since = memory.disturbedSince, !hasProbablyEnded {
            let changes = siblings.filter { $0.state == .removed } + [entry]
            if changes.contains(where: { !$0.isFound && $0.latestTime >= since }) { return false }
        }
        // The server that made a record had it for certain, so its agent decides.
        if entry.origin != settings.node, peers[entry.origin].map(canExplainAbsences) == true { return false }
        guard !entry.isFound else {
            ledger.remove(ids.id(of: key))
            return true
        }
        // The removal of another record can have hit this one, so its absence never counts as its own removal.
        entry.state = .abandoned
        entry.slack = max(entry.slack, clock - entry.time)
        ledger.put(entry)
        return true
    }
}
