package import BINMessages

// The exchange of logs between agents, and their common clock.

extension Healer {
    /// The time for which a page counts, in milliseconds.
    private static let patience: Int64 = 3000

    /// The nodes whose logs are needed.
    package var sources: [Int32] { peers.keys.sorted() }

    /// Whether the agents of all other nodes have given their logs at some time.
    package var knowsAllPeers: Bool { memory.knewAllPeers }

    func isCurrent(_ peer: Peer) -> Bool {
        peer.page?.isListening == true && peer.readUntil.map { uptime - $0 <= Self.patience } == true
    }

    /// Returns the lowest id among the peers that meet a condition.
    func firstPeer(where isMeant: (Peer) -> Bool) -> Int32? {
        peers.reduce(nil) { lowest, peer in peer.key <= lowest ?? .max && isMeant(peer.value) ? peer.key : lowest }
    }

    /// Whether the log has all changes that a sync can show. After a restart, the lack of a record shows none.
    var hasLearned: Bool { !isPaused && (gap == nil && !missesOthers || memory.isRestoring) }

    package func request(to node: Int32) -> LedgerRequest {
        var request = LedgerRequest(reader: settings.node)
        request.now = clock
        guard let page = peers[node]?.page else { return request }
        (request.run, request.next, request.announcement) = (page.run, page.next, page.announcement)
        request.nextCount = page.nextCount
        if heard.hears(node, run: page.run) {
            request.heard = heard.nodes
        } else if hasManyPhones, peers[node]?.readUntil != nil {
            // A reader that has fallen behind could not catch up if it also got its own entries back.
            request.heard = [settings.node]
        }
        return request
    }

    package mutating func page(for request: LedgerRequest, at now: Instant) -> LedgerPage {
        advance(to: now)
        // The reader must not get times that this agent corrects a moment later.
        if peers[request.reader] != nil { adjustClock(to: request.now) }
        var page = LedgerPage(release: packets.release)
        (page.run, page.now, page.gaps, page.announcement) = (run, clock, gaps, announcement.number)
        // The reader's log has a gap. The reader must not write until this agent has read its own server.
        (page.isListening, page.hasLearned) = (isListening, hasLearned && peers[request.reader]?.wasUnheard != true)
        (page.hasRestarted, page.isStopped) = (restartedAt != nil, isStopped)
        page.listenedFor = isListening ? uptime - listeningSince : 0
        page.link = peers[request.reader]?.link ?? ServerLink(.none)
        page.link.breaks &+= wrongRemovals
        page.tags = hasLearned && !memory.isRestoring ? sharedTags.sorted() : []
        page.takenTags = isListening && !isPaused ? takenTags : [:]
        if let packet = announcement.packet(after: request.run == run ? request.announcement : nil) {
            page.announcements = [packet]
        }
        let (start, sources) = request.run == run ? (request.next, request.heard) : (0, [])
        page.next = ledger.read(from: start, without: sources) { entry in
            guard page.entries.isEmpty || page.entries.count + entry.version.packet.count < LedgerEntry.packetLimit
            else { return false }
            entry.append(to: &page.entries, forOwnUse: false)
            return true
        }
        page.hasMore = page.next < ledger.end
        let isUnheard = peers[request.reader] != nil && (page.link.path != .direct || page.link.holdsPackets)
        (page.counts, page.nextCount) = counts.read(
            from: isUnheard && request.run == run && !isPaused ? request.nextCount : counts.end,
            room: LedgerEntry.packetLimit - page.entries.count, at: uptime)
        return page
    }

    /// Takes the answer to ``request(to:)``.
    /// - Returns: the packets to pass to the own server as they are.
    package mutating func take(_ page: LedgerPage, of node: Int32, askedAt: Instant, at now: Instant) -> [[UInt8]] {
        advance(to: now)
        guard var peer = peers[node], !isFull else { return [] }
        guard packets.accepts(page.release) else {
            noteFailure("it runs \(page.release), whose packets differ from those of \(packets.release)", of: node)
            return []
        }
        guard let entries = LedgerEntry.list(in: page.entries, packets), !entries.contains(where: \.isFound) else {
            noteFailure("its agent has sent a log that cannot be read", of: node)
            return []
        }
        let former = peer.page
        var head = page
        (head.entries, head.announcements, head.counts) = ([], [], [])
        let asked = askedAt.nanoseconds / 1_000_000
        if let former, former.run == page.run, asked <= heard.rewoundAt { head.next = former.next }
        peer.page = head
        if !page.hasMore { peer.readUntil = asked }
        if page.run != former?.run, page.hasMore { peer.readUntil = nil }
        let delay = page.hasMore ? "this agent is still reading its log" : "its agent answers late"
        peer.failure = page.isListening ? delay : "its agent gets no changes from it"
        noteGaps(of: &peer, after: former, asked: asked)
        peers[node] = peer
        adjustClock(to: page.now)
        if let former, former.link != page.link { noteDisturbance() }
        if !Set(page.tags).isSubset(of: former?.tags ?? []) { syncs.request() }
        for entry in entries { take(logged: entry, from: node) }
        if let former, former.run == page.run, former.link.drains != page.link.drains { noteLatePackets() }
        guard settings.writes else { return [] }
        // Counts that have waited would replace newer ones.
        let isFresh = uptime - asked < LedgerEntry.tolerance
        return page.announcements.filter { packets.update(in: $0, by: node) != nil }
            + (isFresh ? page.counts.compactMap { packets.packet(passingCounts: $0, of: node) } : [])
    }

    private mutating func take(logged entry: LedgerEntry, from source: Int32) {
        let (age, end) = (clock - entry.latestTime, ledger.end)
        // Its removal may be forgotten by now.
        guard age <= Self.lifetime || ledger.outline(of: entry.key) != nil, entry.time <= clock + Self.patience else {
            return
        }
        let isBroken = peers[entry.origin].map { hasBrokenLink($0) || uptime < doubtsLinksUntil } ?? false
        var entry = entry
        (entry.isMissing, entry.isOnTrial, entry.source) = (isBroken || age >= Self.patience, false, source)
        // A restarted server probably never had this phone, so only a sync may cause its removal (HE-17).
        let isUnknownRemoval =
            age >= Self.patience && entry.version.kind == .contact && entry.state == .removed
            && ledger.outline(of: entry.key)?.state != .live
        let carries = isBroken && age < Self.patience || cannotAwaitSync(entry)
        take(entry, carries: memory.isRestoring && !isUnknownRemoval || carries)
        // The agents were apart, so the servers probably were.
        let isOpen = entry.version.kind == .gateway && entry.state == .abandoned
        if age >= Self.patience || isOpen, ledger.end != end { syncs.request() }
        // A change from a gap can be old, but the next sync may still skip it as too recent.
        if entry.state == .live, entry.slack >= Self.patience, ledger.end != end { syncs.noteDoubt() }
    }

    /// Returns whether a phone has registered during a fault, and the sync that would show its lack takes many seconds.
    private func cannotAwaitSync(_ entry: LedgerEntry) -> Bool {
        hasManyPhones && entry.version.kind == .contact && entry.state == .live && memory.hasReadServer
            && peers[entry.origin]?.latestBreak?.contains(entry.time - offset) == true
    }

    /// Returns whether the link between the servers is not direct at one of its ends.
    func hasBrokenLink(_ peer: Peer) -> Bool {
        peer.link.path != .direct || isCurrent(peer) && peer.page?.link.path != .direct
    }

    private var hasManyPhones: Bool { ledger.liveContacts > settings.slice }
    var hasManyPeers: Bool { peers.count > 6 }

    /// Decides which entries the others may leave out. In a small cluster, copies cost little, and arrive sooner after a fault.
    mutating func updateHeardLogs() {
        guard hasManyPeers || hasManyPhones || !heard.nodes.isEmpty else { return }
        let readings = peers.compactMapValues { peer in
            peer.page.map {
                HeardLogs.Reading(run: $0.run, next: $0.next, currentUntil: isCurrent(peer) ? peer.readUntil : nil)
            }
        }
        for (id, position) in heard.update(readings, own: settings.node, at: uptime) {
            peers[id]?.page?.next = position
        }
    }

    /// Whether the ledger may lack entries that the others have left out for a log that has failed (HE-32).
    var readsLogsAgain: Bool { peers.values.contains { isCurrent($0) && $0.readUntil ?? 0 <= heard.rewoundAt } }

    /// Whether the connection of a peer can deliver old packets at any moment.
    package var expectsLatePackets: Bool {
        peers.values.contains { isCurrent($0) && $0.page?.link.holdsPackets == true }
    }

    /// - Parameter reason: why an agent gives no log, as a phrase after "because".
    package mutating func noteFailure(_ reason: String, of node: Int32) { peers[node]?.failure = reason }

    /// Follows the clock that is furthest ahead (HE-5).
    private mutating func adjustClock(to time: Int64) {
        let step = max(time - clock, 0)
        offset += step
        guard let start = provisionalSince else { return }
        provisionalSince = peers.values.allSatisfy { $0.page != nil } ? nil : start
        if provisionalSince == nil { memory.knewAllPeers = true }
        guard step > LedgerEntry.tolerance / 10 else { return }
        if step > Self.lifetime, start > 0 {
            ledger.removeAll { $0.latestTime < start }
            syncs.restartComparison()
            (gap, memory.hasReadServer) = (nil, false)
        }
        // This process has timed its changes by a clock that stood still while no agent ran here.
        for id in ledger.records(where: { $0.origin == settings.node && $0.latestTime >= start }) {
            guard var entry = ledger[id] else { continue }
            if entry.time >= start { entry.time += step } else { entry.slack += step }
            if entry.replacedTwinsAt >= start { entry.replacedTwinsAt += step }
            ledger.put(entry)
        }
    }
}
