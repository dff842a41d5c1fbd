/// Queues the records that the packets of the servers may not set right, without waiting for a snapshot (HE-13).
struct RepairTriggers: Sendable {
    typealias Kind = RecordVersion.Kind

    /// The times at which contested records are queued again, the latest first.
    private var repeatTimes: [Uptime] = []
    /// The time until which links may lose changes although they look right, because late packets have arrived.
    private var doubtsLinksUntil = Uptime.distantPast
    /// The kinds that a restarted server may need from the ledger.
    private var unrestored: [Kind] = []
    /// Whether the server may have ended a sync since the latest tick.
    private var hasSynced = false

    /// Whether a tick has something to do soon.
    var hasTimers: Bool { isRepeating || !unrestored.isEmpty }
    var isRepeating: Bool { !repeatTimes.isEmpty }

    /// Merges a change into the ledger, and queues the records that it puts in doubt.
    /// - Parameter carrying: why the server probably gets the change in no other way; nil if it does.
    static func merge(
        _ entry: LedgerEntry, carrying: Repair.Reason? = nil, _ ledger: inout Ledger, _ evidence: Evidence,
        _ agenda: inout Agenda
    ) {
        let kind = entry.version.kind
        let uptime = evidence.clock.uptime
        let before = ledger.entries(in: entry.key.group)
        let known = before.first { $0.key == entry.key }
        let changed = ledger.merge(entry, into: known)
        guard !changed.isEmpty else { return }
        // A call can go on after a server has logged its end. Each request then raises the CSeq of that end in all logs,
        // which tells nothing that another snapshot could use.
        let staysEnded =
            kind == .dialog && known?.state == .removed && !entry.isOrdered
            && (entry.state == .live || entry.time == known?.time)
        for id in changed where !staysEnded && agenda.queue.release(id)?.isShown == true {
            agenda.snapshots.requestSettled([kind], for: .conflict, after: evidence.now)
        }
        if evidence.isOrder(entry), entry.origin != evidence.node {
            agenda.queue.add(changed[0], .init(kind, .ordered, removesFirst: true), at: uptime)
            return agenda.snapshots.requestSettled([kind], for: .operator, after: evidence.now)
        }
        // Only a snapshot shows whether an operator has changed a gateway.
        guard kind != .gateway else {
            return agenda.snapshots.requestSettled([kind], for: .takeover, after: evidence.now)
        }
        if kind == .cache, entry.isMissing {
            return agenda.snapshots.requestSettled([kind], for: .link, after: evidence.now)
        }
        for id in changed where carrying != nil || ledger.outline(of: id)?.mayBeOvertaken == true {
            agenda.queue.add(id, .init(kind, carrying ?? .conflict), at: uptime)
        }
        guard !entry.isFound, evidence.now - entry.latestTime < Periods.transit,
            before.contains(where: { kind.policy.collides(entry, with: $0) })
        else { return }
        for other in ledger.entries(in: entry.key.group)
        where other.state == .live || evidence.now - other.latestTime < Periods.transit {
            agenda.queue.add(ledger.ids.id(of: other.key), .init(kind, .conflict), at: uptime)
        }
        // A server cannot create a dialog again while the ended one lingers.
        if kind == .dialog, entry.state != .live {
            agenda.snapshots.requestSettled([kind], for: .conflict, after: evidence.now)
        }
    }

    /// Takes an entry from the log of a peer.
    func take(
        _ logged: LedgerEntry, from source: Int32, _ ledger: inout Ledger, _ evidence: inout Evidence,
        _ cache: inout CacheWatch, _ agenda: inout Agenda
    ) {
        let kind = logged.version.kind
        let uptime = evidence.clock.uptime
        let age = evidence.now - logged.latestTime
        // Its removal may be forgotten by now.
        guard age <= Periods.retention || ledger.outline(of: logged.key) != nil, age >= -Periods.staleLog else {
            return
        }
        let isLate = age + logged.slack >= Periods.staleLog || logged.time < evidence.checkedAt(kind)
        let isBroken = evidence.peers[logged.origin].map { $0.hasBrokenLink(at: uptime) || uptime < doubtsLinksUntil }
        var entry = logged
        let isUnread = Self.isUnread(entry, ledger, evidence)
        entry.isMissing = isBroken == true || isLate || isUnread || kind == .gateway
        entry.isOnTrial = false
        entry.source = source
        let carries = isLate ? cannotAwaitSnapshot(entry, ledger, evidence) : isBroken == true
        let reason: Repair.Reason? = carries ? .carried : isUnread && !isLate ? .translated : nil
        let end = ledger.end
        if kind == .cache { cache.note(entry, ledger, isDisturbed: entry.isMissing || evidence.disturbance != nil) }
        Self.merge(entry, carrying: reason, &ledger, evidence, &agenda)
        guard ledger.end != end, entry.isMissing else { return }
        if let merged = ledger.outline(of: entry.key), merged.state == .live {
            evidence.checks[kind, default: SnapshotCheck()].noteLack(of: merged)
        }
        guard isLate else { return }
        // The agents were apart, so the servers probably were.
        agenda.snapshots.request([kind], for: .lateChanges, at: evidence.now)
        agenda.snapshots.requestSettled([kind], for: .lateChanges, after: entry.latestTime)
    }

    /// Returns whether the own server drops or misreads the packet of a change, because its origin runs another release (HE-44).
    private static func isUnread(_ entry: LedgerEntry, _ ledger: Ledger, _ evidence: Evidence) -> Bool {
        let packets = evidence.packets
        guard let theirs = evidence.peers[entry.origin]?.page?.release, theirs != packets.release else { return false }
        // A removal that was withheld has the packet of the stored contact, which another release can have sent.
        if entry.version.kind == .contact, !packets.readsContacts(of: theirs) { return true }
        return !packets.isRead(entry.version)
            || packets.isUnreadValue(entry.version, of: entry.origin, running: theirs)
                && ledger[entry.key]?.version.variables != entry.version.variables
    }

    /// Returns whether the snapshot that would show the lack of a late change is impossible, or takes many seconds.
    private func cannotAwaitSnapshot(_ entry: LedgerEntry, _ ledger: Ledger, _ evidence: Evidence) -> Bool {
        if evidence.syncs[entry.version.kind] != .complete {
            // The server probably never had an unknown record, and its removal would count against the limit.
            return entry.state == .live || ledger.outline(of: entry.key)?.state == .live
        }
        let period = evidence.peers[entry.origin]?.latestBreak.map(evidence.clock.times)
        return ledger.liveCount(of: .contact) > evidence.settings.slice && entry.version.kind == .contact
            && entry.state == .live && evidence.registrar.hasBeenRead && period?.contains(entry.time) == true
    }

    /// Notes that a stalled connection has delivered its packets.
    mutating func noteLatePackets(_ ledger: Ledger, _ evidence: Evidence, _ queue: inout RepairQueue) {
        let uptime = evidence.clock.uptime
        queueRepeats(onlyContested: false, ledger, evidence, &queue)
        // TCP confirms the packets long before a busy server has worked through them.
        repeatTimes = [uptime + 800, uptime + 350]
        // 4.0 closes the connection under that burst, and its sender notices that seconds later (TR-9).
        doubtsLinksUntil = uptime + Periods.transit
    }

    mutating func noteEndOfSync() { hasSynced = true }

    mutating func noteRestart() { unrestored = [.contact, .dialog] }

    mutating func tick(_ ledger: Ledger, _ evidence: Evidence, _ queue: inout RepairQueue) {
        let uptime = evidence.clock.uptime
        if exchange(&hasSynced, with: false) { queueDialogsAtRisk(ledger, evidence, &queue) }
        if repeatTimes.last.map({ $0 <= uptime }) == true {
            repeatTimes.removeAll { $0 <= uptime }
            queueRepeats(onlyContested: true, ledger, evidence, &queue)
        }
        unrestored.removeAll { kind in
            if evidence.checkedAt(kind) >= evidence.own.restartedAt { return true }
            // A server without a donor gives no snapshot that could show what it lacks.
            let lacksDonor = evidence.syncs[kind] == .waiting && uptime - evidence.syncs.since(kind) >= 2000
            guard lacksDonor || evidence.settings.restore == .all else { return false }
            Self.queueAll(of: kind, ledger, &queue, at: uptime)
            return true
        }
    }

    static func queueAll(of kind: Kind, _ ledger: Ledger, _ queue: inout RepairQueue, at uptime: Uptime) {
        for id in ledger.records(where: { $0.state == .live && $0.version.kind == kind }) {
            queue.add(id, .init(kind, .restored), at: uptime)
        }
    }

    /// Queues the groups that have changed since the links were last in order, because late packets can have hit them.
    ///
    /// Skips a group with one record if only the own server has changed that record. Late packets come from peers,
    /// and a write could undo the server's next change, such as the removal of a contact.
    private func queueRepeats(onlyContested: Bool, _ ledger: Ledger, _ evidence: Evidence, _ queue: inout RepairQueue) {
        let since = evidence.disturbance?.lowerBound ?? evidence.now
        let changed = ledger.records { !$0.isFound && $0.latestTime >= since && !$0.version.kind.changesSilently }
        var plain: [(id: RecordID, kind: Kind)] = []
        var contested = plain
        for hash in Set(changed.lazy.map(\.group)).sorted() {
            let group = ledger.outlines(in: hash)
            // Only a snapshot can tell how many records the other removals would take.
            let due = group.filter { $1.state == .live || !$1.isMissing && $1.latestTime >= since }
                .map { ($0, $1.version.kind) }
            if group.count > 1 || group.contains(where: \.outline.isContested) {
                contested += due
            } else if !onlyContested, group.first?.outline.origin != evidence.node {
                plain += due
            }
        }
        // Late packets certainly undo a change that their sender did not know. The queue begins with its last entry.
        for (id, kind) in plain + contested { queue.add(id, .init(kind, .repeated), at: evidence.clock.uptime) }
    }

    /// Queues the dialogs that a server's own sync gets wrong: young ones, and those with the id of another (DL-35, DL-41).
    private func queueDialogsAtRisk(_ ledger: Ledger, _ evidence: Evidence, _ queue: inout RepairQueue) {
        for id in ledger.records(where: { $0.version.kind == .dialog }) {
            let group = ledger.outlines(in: id.group)
            guard let entry = group.first(where: { $0.id == id })?.outline,
                evidence.isFresh(entry) || entry.state == .live && group.count > 1
            else { continue }
            queue.add(id, .init(.dialog, .conflict), at: evidence.clock.uptime)
        }
    }
}

extension LedgerEntry {
    /// Whether a repair with the former state can have reached the server after this change.
    fileprivate var mayBeOvertaken: Bool {
        // A second write for that reason has no batch before it. Otherwise a busy record would be written for ever.
        isRewritten && state == .live ? isOvertaken : writtenAt.map { time - $0 < Periods.transit } == true
    }
}
