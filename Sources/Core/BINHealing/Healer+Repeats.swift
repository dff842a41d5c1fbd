// The records that late packets of the servers can have undone (HE-13).

extension Healer {
    /// Notes that a stalled connection has delivered its packets.
    mutating func noteLatePackets() {
        queueRepeats(onlyContested: false)
        // TCP confirms the packets long before a busy server has worked through them.
        repeatTimes = [uptime + 800, uptime + 350]
        // 4.0 closes the connection under that burst, and its sender notices that seconds later (TR-9).
        doubtsLinksUntil = uptime + Self.recent
    }

    mutating func repeatIfDue() {
        guard let due = repeatTimes.last, due <= uptime else { return }
        repeatTimes.removeAll { [uptime] in $0 <= uptime }
        queueRepeats(onlyContested: true)
    }

    /// Queues the groups that have changed since the links were last in order. Late packets can have hit any of them.
    private mutating func queueRepeats(onlyContested: Bool) {
        let since = memory.disturbedSince ?? clock
        let changed = Set(ledger.records { !$0.isFound && $0.latestTime >= since }.lazy.map(\.group))
        var contested: [RecordID] = []
        for hash in changed.sorted() {
            let group = ledger.outlines(in: hash)
            // Only a sync can tell how many contacts the other removals would take.
            let due = group.filter { $1.state == .live || !$1.isMissing && $1.latestTime >= since }.map(\.id)
            if group.count > 1 || group.contains(where: \.outline.isContested) {
                contested += due
            } else if !onlyContested {
                for id in due { queue.add(id, .init(reason: .repeated), at: uptime) }
            }
        }
        // Late packets certainly undo a change that their sender did not know. The queue begins with its last entry.
        for id in contested { queue.add(id, .init(reason: .repeated), at: uptime) }
    }
}
