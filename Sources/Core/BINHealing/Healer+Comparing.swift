package import BINMessages

// The comparison of a sync with the ledger (HE-15, HE-16).

extension Healer {
    typealias Difference = (key: RecordVersion.Key, item: RepairQueue.Item)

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
    package mutating func endReading(_ records: [RecordVersion]?, at now: Instant) {
        advance(to: now)
        guard let records else { return syncs.end(isClean: false, at: uptime) }
        syncs.complete(with: records, at: uptime)
    }

    /// A node whose changes reach the server, but not the log.
    var unheardPeer: Int32? { firstPeer { $0.link.delivers && !isCurrent($0) } }

    /// Compares as soon as the logs have all changes that the sync can show.
    mutating func compareIfReady() {
        guard let reading = syncs.reading, let (records, end) = reading.result else { return }
        guard uptime - end < 10_000 else { return syncs.discardReading() }
        let current = peers.values.filter(isCurrent)
        guard uptime - end >= 500, unheardPeer == nil, current.allSatisfy({ $0.readUntil ?? 0 >= end + 300 }),
            !hasLearned || current.allSatisfy({ $0.page?.hasLearned == true })
        else { return }
        // The server can get a sync before the link to its donor shows, and so before the log of the donor is missed.
        if current.count < peers.count, let syncingAt, uptime - syncingAt < Self.recent { return }
        // Later changes may have been on their way during the sync.
        let horizon = reading.start + offset - LedgerEntry.tolerance
        let isLearning = !hasLearned
        if reading.isPartial, isLearning || memory.isRestoring { return syncs.discardReading() }
        let present = Dictionary(records.lazy.map { ($0.key, 1) }, uniquingKeysWith: +)
        if records.contains(where: \.isOfMidRegistrar) { hasMidRegistrar = true }
        judgeTwinTrials(before: reading.start + offset) { present[$0] != nil }
        if !reading.isPartial { settleFoundCalls(among: records) }
        var differences =
            compare(records, before: horizon) { present[$0] != 1 }
            + compare(gateways: records.filter { $0.kind == .gateway }, before: horizon, isLearning: isLearning)
        let absent = ledger.keys {
            ($0.state == .live || $0.isMissing) && ($0.latestTime < horizon || $0.isFound) && present[$0.key] == nil
                && ($0.version.kind == .contact || $0.version.kind == .dialog && !reading.isPartial)
                && !$0.version.hasExpired(at: unixSeconds) && mayWrite($0)
        }
        for key in absent {
            let isLive = ledger[key]?.state == .live
            if isLive, isLearning, explainAbsence(of: key, { present[$0] != nil }) { continue }
            ledger.mark(key) { $0.isMissing = isLive }
            if isLive { differences.append((key, .init(reason: .missing))) }
        }
        (gap, missesOthers, memory.isRestoring, memory.hasReadServer) = (nil, false, false, true)
        if !reading.isPartial { syncs.comparedAt = reading.start }
        // The other agents may have to learn from their own syncs first.
        syncs.end(
            isClean: differences.isEmpty || !isLearning && (!settings.writes || isStopped || hasMidRegistrar),
            at: uptime)
        if differences.isEmpty, syncs.isSettled, !peers.values.contains(where: mayGetLatePackets) {
            memory.disturbedSince = nil
        }
        guard !isLearning else { return }
        let removals = differences.count { ledger[$0.key].map(takesPhoneAway) ?? false }
        // Late packets of the servers may have done what the agent refused.
        if isStopped, removals == 0 {
            memory.isStopped = false
            syncs.request()
        }
        guard budget.allows(removals, remaining: ledger.liveContacts, at: uptime) else { return stop() }
        for (key, item) in differences { queue.add(key, item, at: uptime) }
    }

    /// Lets the calls that no log has follow the server with their sharing tag, as a server's own sync does (HE-4).
    private mutating func settleFoundCalls(among records: [RecordVersion]) {
        let own = Set((probing.tags ?? []).filter { $0.utf8.count <= 100 }.sorted().prefix(LedgerPage.tagLimit))
        let others = peers.values.filter(isCurrent).flatMap { $0.page?.tags ?? [] }
        for record in records where record.kind == .dialog && ledger[record.key]?.isFound != false {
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

    private func mayGetLatePackets(from peer: Peer) -> Bool {
        peer.link.path == .stalled || peer.page?.link.holdsPackets == true
    }

    /// Returns the records of which the server has a wrong version, and notes those that no log has.
    private mutating func compare(
        _ records: [RecordVersion], before horizon: Int64, isDoubled: (RecordVersion.Key) -> Bool
    ) -> [Difference] {
        var differences: [Difference] = []
        for record in records where record.kind != .gateway && !record.hasExpired(at: unixSeconds) {
            let known = ledger[record.key]
            if let known, known.isMissing, known.state != .removed { ledger.mark(record.key) { $0.isMissing = false } }
            if let known, known.latestTime >= horizon, !known.isFound {
                // No later change ends this fault.
                if record.kind == .contact, isDoubled(record.key) { syncs.request(twice: true) }
                continue
            }
            guard let known, known.covers(record) else {
                // An update of another dialog with the same id can have given it a higher CSeq.
                let isSuspect =
                    gap == nil && !missesOthers && known?.isFound == false || !ledger.siblings(of: record.key).isEmpty
                if known == nil || record.kind == .contact || !isSuspect && known?.state == .live {
                    adopt(record, after: known)
                }
                continue
            }
            guard mayWrite(known) else { continue }
            if known.state == .removed || known.version.hasExpired(at: unixSeconds + 2) && isOlder(record, than: known)
            {
                ledger.mark(record.key) { $0.isMissing = $0.state == .removed }
                differences.append((record.key, .init(reason: .stale)))
            } else if isOlder(record, than: known) || record.kind == .contact && isDoubled(record.key),
                !known.version.hasExpired(at: unixSeconds)
            {
                let isHigher =
                    record.kind == .contact && (record.sequence >= known.version.sequence || isDoubled(record.key))
                differences.append((record.key, .init(reason: .outdated, removesFirst: isHigher)))
            }
        }
        return differences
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
    private mutating func explainAbsence(of key: RecordVersion.Key, _ isPresent: (RecordVersion.Key) -> Bool) -> Bool {
        guard var entry = ledger[key], !entry.isMissing else { return false }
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
        if entry.origin != settings.node, peers[entry.origin].map(isCurrent) == true { return false }
        guard !entry.isFound else {
            ledger.remove(key)
            return true
        }
        // The removal of another record can have hit this one, so its absence never counts as its own removal.
        entry.state = .abandoned
        entry.slack = max(entry.slack, clock - entry.time)
        ledger.put(entry)
        return true
    }
}
