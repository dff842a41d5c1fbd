// The links to the other servers, and the changes that can have arrived on them without a log (HE-16, HE-34).

extension Healer {
    /// The link to another node, and the state of its log.
    struct Peer: Sendable {
        var link = ServerLink(.none)
        /// Its latest page, without the entries.
        var page: LedgerPage?
        /// The uptime up to which its log has been read.
        var readUntil: Int64?
        var failure = "its agent has not answered yet"
        /// The uptime since which its changes may reach the server, but not the log.
        var unheardSince: Int64?
        /// Whether that has lasted, and no page has told since what its agent has missed.
        var wasUnheard = false
        /// The uptime at which its link closed without a stall; nil once a later page has arrived.
        var closedAt: Int64?
        /// Whether its agent fell silent when the link closed. The agent may have ended first, or may only be cut off.
        var mayEndEarly = false
        /// The uptimes of the latest break of its link, or of several in quick succession.
        var latestBreak: ClosedRange<Int64>?

        mutating func noteBreak(at uptime: Int64) {
            // The state of a link shows a few seconds late.
            let start = latestBreak.flatMap { uptime - $0.upperBound < 30_000 ? $0.lowerBound : nil } ?? uptime - recent
            latestBreak = min(start, uptime)...uptime
        }

        /// Returns the milliseconds for which its changes may arrive without a log before that counts as a gap.
        ///
        /// During a cut, the link looks intact for some seconds after the log has fallen silent.
        func grace(since start: Int64) -> Int64 {
            let wasLinked = latestBreak.map { $0.upperBound < start - 1000 } ?? true
            return page?.isListening == false && wasLinked ? 2000 : 8000
        }
    }

    mutating func note(_ link: ServerLink, to id: Int32) {
        var peer = peers[id] ?? Peer()
        defer { peers[id] = peer }
        let former = exchange(&peer.link, with: link)
        if former != link { noteDisturbance() }
        if hasBrokenLink(peer) { peer.noteBreak(at: uptime) }
        if former.delivers, link.path == .none || link.path == .direct && link.breaks != former.breaks {
            peer.closedAt = peer.closedAt ?? uptime
        }
        if !isCurrent(peer), peer.closedAt.take() != nil, peer.page?.isListening == true {
            peer.mayEndEarly = true
            requestReading(afterGapUntil: uptime)
        }
        if link.delivers, !isCurrent(peer) {
            let since = peer.unheardSince ?? uptime
            peer.unheardSince = since
            if uptime - since > peer.grace(since: since) { peer.wasUnheard = true }
        } else if peer.unheardSince.take() != nil, !isCurrent(peer), peer.wasUnheard {
            noteGapOfPeer(until: uptime)
        }
    }

    /// Notes the gaps that the latest page of a peer shows.
    /// - Parameter asked: the uptime of the request.
    mutating func noteGaps(of peer: inout Peer, after former: LedgerPage?, asked: Int64) {
        guard let page = peer.page else { return }
        if let former, former.run != page.run {
            let endedEarly = peer.closedAt.take() != nil && former.isListening || peer.mayEndEarly
            if endedEarly { noteGapOfPeer(until: uptime) }
        }
        if asked >= peer.closedAt ?? .max { peer.closedAt = nil }
        peer.mayEndEarly = false
        guard page.isListening else { return }
        let hasGap = former.map { !$0.isListening || ($0.run, $0.gaps) != (page.run, page.gaps) }
        if hasGap ?? true, peer.wasUnheard || !page.hasRestarted { noteGapOfPeer(until: uptime - page.listenedFor) }
        peer.wasUnheard = false
    }

    /// Whether the log of a peer may lack changes.
    var missesOthers: Bool { hasGapOfPeer || peers.values.contains(where: \.mayEndEarly) }

    /// Notes that a comparison has learned what the logs of the peers lack.
    mutating func closeGapsOfPeers() {
        hasGapOfPeer = false
        for id in peers.keys { peers[id]?.mayEndEarly = false }
    }

    private mutating func noteGapOfPeer(until end: Int64) {
        hasGapOfPeer = true
        requestReading(afterGapUntil: end)
    }

    private mutating func requestReading(afterGapUntil end: Int64) {
        gapsOfPeersEnd = max(gapsOfPeersEnd, end)
        syncs.discardReading()
        syncs.request()
    }

    /// Returns whether the agent of a peer can tell which records its server has removed since the latest comparison here.
    func canExplainAbsences(_ peer: Peer) -> Bool {
        guard isCurrent(peer), let page = peer.page, let readUntil = peer.readUntil else { return false }
        // A restarted server has lost all records, so the lack of one shows no removal.
        let since = syncs.comparedAt > 0 ? syncs.comparedAt : gap.map { $0.time - offset } ?? listeningSince
        return !page.hasRestarted || readUntil - page.listenedFor < since
    }
}
