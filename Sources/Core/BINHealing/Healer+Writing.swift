package import BINMessages
import BINReplica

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
        if isStopped { return "it has stopped rather than remove more than \(budget.share) % of the contacts" }
        guard isListening else { return "the agent gets no changes from its server" }
        if let id = unheardPeer {
            return "the changes of node \(id) are not logged: \(peers[id]?.failure ?? "")"
        }
        guard hasLearned else { return "the agent must read its server after a gap in a log" }
        let learning = peers.filter { isCurrent($1) && $1.page?.hasLearned == false }.keys.min()
        return learning.map { "the agent of node \($0) must read its server after a gap in a log" }
    }

    mutating func stop() { (memory.isStopped, queue) = (true, RepairQueue()) }

    /// Lets repairs go on after they have stopped, with any number of removals for ten minutes.
    package mutating func resume(at now: Instant) {
        advance(to: now)
        guard exchange(&memory.isStopped, with: false) else { return }
        budget.lift(at: uptime)
        syncs.request()
    }

    /// Returns the next repairs. Call this as often as the server can take them.
    package mutating func repairs(limit: Int, at now: Instant) -> [Repair] {
        advance(to: now)
        if isStopped { queue = RepairQueue() }
        guard queue.count > 0, obstacle == nil else { return [] }
        var repairs: [Repair] = []
        while repairs.count < limit, let (key, item) = queue.next(at: uptime) {
            guard let entry = ledger[key], mayWrite(entry) else { continue }
            let hasExpired = entry.state == .live && entry.version.hasExpired(at: unixSeconds)
            if hasExpired, item.reason != .stale { continue }
            if takesPhoneAway(entry) {
                guard budget.allows(1, remaining: ledger.liveContacts, at: uptime) else {
                    stop()
                    break
                }
                budget.spend()
            }
            let isRemoval = hasExpired || entry.state == .removed
            let removal =
                isRemoval || item.removesFirst
                ? packets.packet(removing: entry.version, upTo: entry.highestSequence) : nil
            // The server of the latest change may be about to make another one.
            let overwrites = entry.origin != settings.node || item.reason == .outdated
            let record = isRemoval ? nil : packets.packet(storing: entry.version, overwrites: overwrites)
            if settings.writes { ledger.mark(key) { [uptime] in $0.writtenAt = uptime } }
            repairs.append(
                Repair(entry, isRemoval: isRemoval, item.reason, packets: [removal, record].compactMap(\.self)))
        }
        return repairs
    }

    func mayWrite(_ entry: LedgerEntry) -> Bool {
        guard entry.state != .abandoned else { return false }
        guard entry.version.kind == .contact else { return true }
        // In a federation, a member gets syncs of contacts but no changes (UL-23).
        return memory.hearsContacts
            && ledger.groups[entry.key.group]?.contains { $0.version.matching == .unknown } != true
    }

    /// Returns whether writing an entry removes a contact for which no other one with its URI stands in.
    func takesPhoneAway(_ entry: LedgerEntry) -> Bool {
        entry.version.kind == .contact && entry.state == .removed
            && !ledger.siblings(of: entry.key).contains { $0.state == .live && $0.key.name == entry.key.name }
    }
}
