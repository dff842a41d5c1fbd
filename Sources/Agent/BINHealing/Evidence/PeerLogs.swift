/// The logs of all other nodes that can change records.
struct PeerLogs: Sendable {
    private(set) var all: [Int32: PeerLog] = [:]
    /// Whether the agents of all peers have given their logs at some time.
    private(set) var knewAll = false
    private var heard = HeardLogs()
    /// The end of the earlier process, and the peers that were out of reach by then.
    private var earlier: (end: ClusterTime, absent: Set<Int32>) = (0, [])

    init() {}

    init(_ saved: HealerMemory) {
        knewAll = saved.knewAllPeers
        earlier = (saved.latestClock + 1, saved.absentPeers)
    }

    subscript(node: Int32) -> PeerLog? { all[node] }

    var areMany: Bool { all.count > 6 }

    /// Returns the lowest id among the peers that meet a condition.
    func first(where isMeant: (Int32, PeerLog) -> Bool) -> Int32? {
        all.reduce(nil) { lowest, peer in
            peer.key <= lowest ?? .max && isMeant(peer.key, peer.value) ? peer.key : lowest
        }
    }

    /// Returns whether the ledger may lack entries that the others have left out for a log that has failed (HE-32).
    func areReadAgain(at uptime: Uptime) -> Bool {
        all.values.contains { $0.isCurrent(at: uptime) && $0.readUntil?.milliseconds ?? 0 <= heard.rewoundAt }
    }

    func hasOverduePage(at uptime: Uptime) -> Bool { all.values.contains { $0.isOverdue(at: uptime) } }

    /// Takes the present links, and returns whether one has changed.
    mutating func note(_ links: [Int32: ServerLink], _ clock: ClusterClock) -> Bool {
        for node in all.keys.filter({ links[$0] == nil }) { all[node] = nil }
        var hasChanged = false
        for (node, link) in links {
            let reached = earlier.absent.contains(node) ? 0 : earlier.end
            if all[node, default: PeerLog(reachedUntil: reached)].note(link, clock) { hasChanged = true }
        }
        return hasChanged
    }

    mutating func noteFailure(_ reason: LogFailure, of node: Int32) { all[node]?.failure = reason }

    /// Takes a page, and returns the gaps that it shows.
    mutating func take(_ page: LedgerPage, of node: Int32, askedAt: Uptime, _ clock: ClusterClock) -> LogGaps {
        var page = page
        if let former = all[node]?.page, former.run == page.run, askedAt.milliseconds <= heard.rewoundAt {
            page.next = former.next
        }
        defer { knewAll = knewAll || all.values.allSatisfy { $0.page != nil } }
        return all[node]?.take(page, askedAt: askedAt, clock) ?? LogGaps()
    }

    /// Lets all logs be read from their start.
    mutating func rewind() {
        all = all.mapValues { PeerLog(reachedUntil: $0.reachedUntil) }
    }

    func request(to node: Int32, from own: Int32, isLarge: Bool) -> LedgerRequest {
        var request = LedgerRequest(reader: own)
        guard let page = all[node]?.page else { return request }
        request.run = page.run
        request.next = page.next
        request.announcement = page.announcement
        request.nextCount = page.nextCount
        if heard.hears(node, run: page.run) {
            request.heard = heard.nodes
        } else if isLarge, all[node]?.readUntil != nil {
            // A reader that has fallen behind could not catch up if it also got its own entries back.
            request.heard = [own]
        }
        return request
    }

    /// Decides which entries the others may leave out. In a small cluster, copies cost little, and arrive sooner after a fault.
    mutating func updateHeardLogs(own: Int32, isLarge: Bool, at uptime: Uptime) {
        guard areMany || isLarge || !heard.nodes.isEmpty else { return }
        let readings = all.compactMapValues { peer in
            let end = peer.isCurrent(at: uptime) ? peer.readUntil?.milliseconds : nil
            return peer.page.map { HeardLogs.Reading(run: $0.run, next: $0.next, currentUntil: end) }
        }
        for (node, position) in heard.update(readings, own: own, at: uptime.milliseconds) {
            all[node]?.rewind(to: position)
        }
    }
}
