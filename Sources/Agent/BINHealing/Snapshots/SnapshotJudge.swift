/// Judges single contacts and dialogs by a snapshot, and corrects the ledger where the server knows better (HE-4, HE-16).
struct SnapshotJudge {
    /// Later changes may have been on their way during the snapshot.
    let horizon: ClusterTime
    let evidence: Evidence

    private var unixSeconds: Int64 { evidence.clock.unixSeconds }

    // MARK: Records that the server has

    /// Logs a call of an own sharing tag that no log has, so that the backups can get it (HE-4).
    func logOwnCall(_ record: RecordVersion, _ ledger: inout Ledger) {
        let isOwn = evidence.packets.call(record)?.tag.map { evidence.tags.active[$0] != nil } ?? false
        guard isOwn, ledger.outline(of: record.key)?.isFound != false, record.packet.count < LedgerEntry.packetLimit / 2
        else { return }
        ledger.put(LedgerEntry(record, origin: evidence.node, time: max(horizon - Periods.transit, 0)))
    }

    /// Returns the difference if the server has a wrong version, and notes a version that no log has.
    /// - Parameter isDoubled: whether the server has this contact more than once.
    func compare(_ record: RecordVersion, isDoubled: Bool, _ ledger: inout Ledger, _ snapshots: inout SnapshotSchedule)
        -> Reconciler.Difference?
    {
        guard !record.hasExpired(at: unixSeconds) else { return nil }
        let id = ledger.ids.id(of: record.key)
        guard !record.isUnreadable else { return leave(unreadable: record, as: id, &ledger) }
        let known = ledger[id]
        if let known, known.latestTime >= horizon, !known.isFound {
            // No later change ends this fault.
            if isDoubled { snapshots.requestSettled([record.kind], for: .conflict, after: known.latestTime) }
            return nil
        }
        if let known, known.version.isOtherPassage(than: record) {
            ledger.mark(id) { $0.isOnTrial = true }
            return (id, .init(.dialog, .outdated))
        }
        guard let known, known.covers(record) else { return adopt(record, as: id, after: known, &ledger) }
        guard known.state != .live || isOlder(record, than: known) || isDoubled else {
            ledger.mark(id) { $0.noteSeen() }
            return nil
        }
        noteDifference(id, isAbsent: false, &ledger)
        let isHigher = record.kind == .contact && (record.sequence >= known.version.sequence || isDoubled)
        var item = RepairQueue.Item(record.kind, known.state == .live ? .outdated : .stale, removesFirst: isHigher)
        item.isDoubled = isDoubled
        return (id, item)
    }

    /// Returns the difference under which a record that cannot be read is counted and named (HE-52).
    private func leave(unreadable record: RecordVersion, as id: RecordID, _ ledger: inout Ledger)
        -> Reconciler.Difference
    {
        if ledger.outline(of: id) == nil { _ = adopt(record, as: id, after: nil, &ledger) }
        var item = RepairQueue.Item(record.kind, .outdated)
        item.isUnreadable = true
        return (id, item)
    }

    private func isOlder(_ record: RecordVersion, than entry: LedgerEntry) -> Bool {
        if record.sequence != entry.version.sequence { return true }
        if record.kind == .contact { return record.modified != entry.version.modified }
        // Modules rewrite some variables on each node, so these count only once, and only for a change that may be lost.
        return record.variables != entry.version.variables && entry.origin != evidence.node
            && entry.writtenAt ?? 0 < entry.time
            && (entry.isMissing || entry.time >= evidence.disturbance?.lowerBound ?? .max)
    }

    /// Takes a version that no log has. Only a contact that was made during a gap goes to the other agents.
    private func adopt(_ record: RecordVersion, as id: RecordID, after known: LedgerEntry?, _ ledger: inout Ledger)
        -> Reconciler.Difference?
    {
        // The entry is dated at the start of the snapshot, so that a removal after that time wins against it.
        var entry = LedgerEntry(record, origin: evidence.node, time: horizon + LedgerEntry.tolerance)
        entry.isFound = true
        // The receiver of a push contact keeps its former URI (UL-36), so this is an outdated copy of a twin.
        let hasPushContact = ledger.outlines(in: id.group).contains { $1.version.matching == .parameters }
        let twins = hasPushContact ? ledger.twins(of: record) : []
        if let twin = twins.first(where: { !$0.isFound && $0.key.instance == record.key.instance && $0.covers(record) }
        ),
            twin.state != .abandoned
        {
            return (ledger.put(entry.ended(.outdatedCopy(of: twin))), .init(.contact, .stale))
        }
        if let known, !known.isFound {
            ledger.mark(id) {
                $0.isAbsent = false
                if $0.state == .removed { $0.isMissing = true }
            }
            // The version can come from a server whose log is unread, and whose agent has not read this entry.
            guard evidence.hearsAllPeers || record.kind == .dialog else { return nil }
            if record.kind == .dialog {
                // An update of another dialog with the same number can have given it a higher CSeq.
                guard known.state == .live, max(evidence.gaps.latest, evidence.unheardUntil) > known.time,
                    ledger.siblings(of: record.key).isEmpty
                else {
                    ledger.mark(id) { $0.noteSeen() }
                    return nil
                }
                entry.time = known.time + 1
                entry.isFound = record.packet.count > LedgerEntry.packetLimit
            }
        }
        if let gap = evidence.own.unloggedSince, record.kind == .contact, record.modified >= gap.unixSeconds,
            evidence.registrar.sendsContacts
        {
            // The contact can come from another server, so its `lastModified` must not narrow this span.
            entry.time = max(gap.time, known.map { $0.time + 1 } ?? 0)
            entry.slack = max(evidence.now - entry.time, 0)
            entry.isFound = false
        }
        // An older peer has dropped the packet of this contact, and only a log can bring it there (HE-45).
        if entry.isFound, known == nil, record.kind == .contact, !evidence.registrar.hasBeenRead, evidence.hasOlderPeer,
            record.packet.count <= LedgerEntry.packetLimit
        {
            entry.time = max(horizon - Periods.transit, 0)
            entry.isFound = false
        }
        entry.highestSequence = max(entry.highestSequence, known?.highestSequence ?? 0)
        entry.highestModified = max(entry.highestModified, known?.highestModified ?? 0)
        ledger.put(entry)
        return nil
    }

    // MARK: Records that the server lacks

    /// Returns whether the lack of a record would change its entry.
    func expects(_ entry: LedgerEntry) -> Bool {
        (entry.state == .live || entry.isMissing || entry.state == .abandoned && !entry.isAbsent)
            && (entry.latestTime < horizon || entry.isFound) && !entry.version.hasExpired(at: unixSeconds)
    }

    /// Returns the difference if the server should have a record. Drops the entry if the record may have ended.
    func judgeAbsence(of id: RecordID, _ ledger: inout Ledger) -> Reconciler.Difference? {
        guard let entry = ledger[id], expects(entry) else { return nil }
        guard entry.state == .live else {
            ledger.mark(id) {
                $0.isMissing = false
                $0.isAbsent = true
            }
            return nil
        }
        let item = RepairQueue.Item(entry.version.kind, .missing)
        if WriteGate(entry, item, ledger, evidence).isContradicted {
            var absent = entry
            absent.isAbsent = true
            ledger.abandon(absent, at: evidence.gaps.latest)
        } else if entry.isFound, max(evidence.gaps.latest, evidence.unheardUntil) <= evidence.confirmedAt(entry) {
            // Nothing but this server ever spoke for the record.
            ledger.remove(id)
        } else {
            noteDifference(id, isAbsent: true, &ledger)
            return (id, item)
        }
        return nil
    }

    private func noteDifference(_ id: RecordID, isAbsent: Bool, _ ledger: inout Ledger) {
        ledger.mark(id) { entry in
            if entry.wasOnServer { entry.seenAt = max(evidence.confirmedAt(entry), 1) }
            // A later fault can have undone the write, so the server has not refused it.
            if entry.writtenAt ?? 0 < evidence.disturbance?.upperBound ?? 0 { entry.attempts = 0 }
            entry.isMissing = true
            entry.isAbsent = isAbsent
        }
    }
}
