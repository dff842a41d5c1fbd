package import BINMessages

// The repairs, and the reasons to hold them back.

extension Healer {
    /// Whether repairs have stopped, because they would remove too many contacts.
    package var isStopped: Bool { memory.isStopped }

    /// Whether the server has been shown to be equal to the logs, and nothing has happened since.
    package var isSettled: Bool { obstacle == nil && syncs.isSettled && queue.count == 0 }

    /// The numbers of entries in the log, and of waiting repairs.
    package var size: (entries: Int, waiting: Int) { (ledger.count, queue.count) }

    /// Why nothing is written at present, as a phrase after "because"; nil if repairs go ahead (HE-12).
    package var obstacle: String? {
        if isFull { return "the servers have more records than its log can hold" }
        if isStopped {
            return "it has stopped rather than remove more than \(budget.share) % of the contacts; \(Self.resuming)"
        }
        guard isListening else { return "the agent gets no changes from its server" }
        if hasMidRegistrar {
            return "the servers use mid_registrar, which could pass a repair on to the main registrar"
        }
        if mayBeFederated, !memory.hearsContacts, settings.kinds.contains(.contact) {
            return "the server has a SIP address, and has sent no change of contacts yet: "
                + "the contacts of a federation cannot be healed"
        }
        if let id = unheardPeer {
            return "the changes of node \(id) are not logged: \(peers[id]?.failure ?? "")"
        }
        // A server hangs for good if it has kept about 2,000 packets during a sync (CL-92).
        if queue.count > 500, serverSyncs.values.contains(.receiving) { return "the server has not ended its own sync" }
        guard hasLearned else {
            let isUnsynced = serverSyncs.values.contains { $0 != .complete }
            return "the agent must read its server after a gap in a log"
                + (isUnsynced ? ", but that server waits for a sync of its own" : "")
        }
        let learning = firstPeer { $0.page?.hasLearned == false && isCurrent($0) }
        return learning.map { "the agent of node \($0) must read its server after a gap in a log" }
    }

    /// Why the own server may stay wrong although repairs go ahead, as a phrase after "because".
    package var doubt: String? {
        guard memory.hasReadServer else { return "the agent has not read its server yet" }
        guard let since = syncs.waitingSince, uptime - since > 60_000 else { return nil }
        return "for more than a minute, no sync has shown that the server is right"
    }

    /// Why another server stays different, as a phrase after "because".
    package var stopOfPeer: String? {
        let stopped = firstPeer { isCurrent($0) && $0.page?.isStopped == true }
        return stopped.map {
            "the agent of node \($0) has stopped at its limit of removals; on that host, \(Self.resuming)"
        }
    }

    private static let resuming = "'opensips-bin agent resume' lets it go on"

    /// The removals that wait for ``resume(at:)``, as far as a sync has shown them.
    package var heldRemovals: [Repair] {
        guard isStopped else { return [] }
        let removed = ledger.records { $0.isMissing && $0.state == .removed }.compactMap { ledger[$0] }
        return removed.filter(takesPhoneAway).map { entry in
            packets.repair(
                removing: entry.version, upTo: entry.highestSequence, .stale,
                origin: entry.origin == 0 ? nil : entry.origin)
        }
    }

    mutating func stop() { (memory.isStopped, queue, unfinishedSyncs) = (true, RepairQueue(), [:]) }

    /// Lets repairs go on after they have stopped, with any number of removals for ten minutes.
    package mutating func resume(at now: Instant) {
        advance(to: now)
        guard exchange(&memory.isStopped, with: false) else { return }
        budget.lift(at: uptime)
        syncs.request()
    }

    /// Returns the next repairs. Call this as often as the server can take them, and has confirmed the earlier ones.
    package mutating func repairs(limit: Int, at now: Instant) -> [Repair] {
        advance(to: now)
        // The server has these calls, so no log is needed.
        var repairs = exchange(&queue.urgent, with: []).compactMap { id in
            ledger.outline(of: id)?.state == .live && isListening ? repair(id, .init(reason: .protected)) : nil
        }
        repairs += completeDoubledSyncs()
        if obstacle == nil { repairs += releaseTags() }
        if isStopped || hasMidRegistrar { queue = RepairQueue() }
        guard queue.count > 0 || !unfinishedSyncs.isEmpty, obstacle == nil, !readsLogsAgain else { return repairs }
        if !queue.hasBulk { repairs += completeSyncs() }
        while repairs.count < limit, let (id, item) = queue.next(at: uptime) {
            if let repair = repair(id, item) { repairs.append(repair) }
        }
        return repairs
    }

    private mutating func repair(_ id: RecordID, _ item: RepairQueue.Item) -> Repair? {
        guard let entry = ledger[id], mayWrite(entry) else { return nil }
        let hasExpired = entry.state == .live && entry.version.hasExpired(at: unixSeconds)
        if hasExpired, item.reason != .stale { return nil }
        if entry.isMissing, takesPhoneAway(entry) {
            guard budget.allows(1, remaining: ledger.liveContacts, at: uptime) else {
                stop()
                return nil
            }
            budget.spend()
        }
        if settings.writes {
            ledger.mark(id) { [uptime] in ($0.writtenAt, $0.isMissing) = (uptime, $0.isMissing && $0.state == .live) }
        }
        let origin = entry.isFound || entry.origin == 0 ? nil : entry.origin
        let removal = { [packets] in
            packets.repair(removing: entry.version, upTo: entry.highestSequence, item.reason, origin: origin)
        }
        guard !hasExpired, entry.state == .live else { return removal() }
        // The server of the latest change may be about to make another one. Only *created* protects a call (DL-42).
        let protects = item.reason == .restored && unfinishedSyncs[.dialog] != nil
        let overwrites = entry.origin != settings.node && !protects || item.reason == .outdated
        var repair = packets.repair(storing: entry.version, overwrites: overwrites, item.reason, origin: origin)
        if item.removesFirst { repair.packets = removal().packets + repair.packets }
        return repair
    }

    func mayWrite(_ entry: LedgerEntry) -> Bool {
        guard entry.state != .abandoned else { return false }
        guard entry.version.kind == .contact else { return true }
        // In a federation, a member gets syncs of contacts but no changes (UL-23).
        return memory.hearsContacts && !awaitsTrial(entry)
            && ledger.entries(in: entry.key.group) { $0.version.matching == .unknown }.isEmpty
    }

    /// Returns whether writing an entry removes a contact for which no other one with its URI stands in.
    func takesPhoneAway(_ entry: LedgerEntry) -> Bool {
        entry.version.kind == .contact && entry.state == .removed
            && !ledger.siblings(of: entry.key).contains { $0.state == .live && $0.key.name == entry.key.name }
    }
}
