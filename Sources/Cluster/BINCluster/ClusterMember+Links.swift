public import BINMessages

// The links from this node to its neighbours (Spec/clusterer.md, CL-30, CL-31).

extension ClusterMember {
    /// How long a node that failed gets no packets, in nanoseconds (only in release 2.2, CL-2).
    private static let revival: Int64 = 30_000_000_000
    /// The number of send failures after which a node counts as down (only in release 2.2, CL-2).
    private static let failureLimit = 3

    func linkDueAt(_ index: Int) -> Int64 {
        guard dialect.layout == nil else { return table[index].link.dueAt(linkTiming) }
        guard table[index].link.state == .down else { return .max }
        return (table[index].link.lastPing ?? .min).adding(ClusterMember.revival)
    }

    mutating func tickLink(_ index: Int) {
        guard dialect.layout != nil else {
            guard linkDueAt(index) <= now.nanoseconds else { return }
            table[index].failures = 0
            changeLink(index) { $0.assume(.up, at: $1) }
            return
        }
        let retries = table[index].pingRetries
        let timing = linkTiming
        // The worker that builds a large sync may be the one that reads the PINGs (GU-10).
        if configuration.sharesID, capabilities.contains(where: { $0.phase.donor == table[index].id }) {
            table[index].link.excusedAt = now.nanoseconds
        }
        let before = table[index].link
        let step = changeLink(index) { $0.tick(at: $1, retries: retries, timing) }
        if case .ping(let requestsNodeList) = step { sendPing(to: index, requestsNodeList) }
        if step == .changed, table[index].acceptsConnections, before.lastReceived == nil { noteIgnored(index) }
    }

    private mutating func noteIgnored(_ index: Int) {
        table[index].ignoresMember = true
        actions.append(.event(.ignored(by: table[index].id)))
    }

    mutating func sendPing(to index: Int, _ requestsNodeList: Bool) {
        var ping = Ping()
        ping.origin = origin
        ping.requestsNodeList = requestsNodeList ? 1 : 0
        send(ping, to: index)
    }

    /// Applies `change` to a link, then reports any new state to the caller and to other nodes.
    @discardableResult
    mutating func changeLink<Result>(
        _ index: Int, listed: [Int32] = [],
        _ change: (inout Link, Instant) -> Result
    ) -> Result {
        let before = table[index].link.state
        let result = change(&table[index].link, now)
        let after = table[index].link.state
        guard before != after else { return result }
        actions.append(.event(.linkChanged(table[index].id, after)))
        table[index].acceptsEnvelopes = false
        if after == .up { linkCameUp(index, listed: listed) }
        if before == .up { linkWentDown(index) }
        if after == .down {
            forgetRun(index)
            table[index].wasAskedForDescription = false
        }
        return result
    }

    private mutating func linkCameUp(_ index: Int, listed: [Int32]) {
        routesAreStale = true
        table[index].oneWaySince = now.nanoseconds
        table[index].linkRule.linkCameUp(at: now)
        table[index].topologyRule.linkCameUp(at: now)
        table[index].capabilityRule.linkCameUp(at: now)
        guard dialect.layout != nil else { return }
        guard configuration.comesUp else { return sendCapabilities(to: index, requiresReply: false) }
        // The server has stored the numbers of the other members with this id, and accepts only 0 for certain (CL-22).
        if configuration.sharesID { topologySequence = -1 }
        announceLink(index, isUp: true)
        sendTopology(to: index, knows: listed)
        requestCapabilities(from: index)
        let pause = configuration.timing.restartDelay.wholeNanoseconds
        table[index].askAgain(after: pause, at: now)
        // Needed for nodes that were already reachable through others: `nodeCameUp(_:)` is not called for them.
        announcePendingTags(to: index)
    }

    private mutating func linkWentDown(_ index: Int) {
        routesAreStale = true
        tagsUnconfirmed(at: table[index].id)
        guard dialect.layout != nil else { return }
        table[index].mayHaveRestarted = true
        announceLink(index, isUp: false)
    }

    /// Resets a link, so that the next tick sends a PING.
    mutating func restartLink(_ index: Int) {
        guard dialect.layout != nil else { return }
        changeLink(index) { link, _ in link.restart() }
    }

    /// If a node is down, sends it a PING at once, without waiting for the next scheduled one.
    private mutating func pingFailedNode(_ index: Int) {
        guard [.down, .retrySendFail].contains(table[index].link.state) else { return }
        table[index].link.notePing(at: now)
        sendPing(to: index, true)
    }

    /// Resets a link that is down, after a received packet showed that the node is alive.
    mutating func reviveLink(_ index: Int) {
        guard table[index].link.state == .down, table[index].reviveLimit.allows(at: now) else { return }
        restartLink(index)
    }

    /// Tells each neighbour that this node's link to it is down (CL-43), then stops this member. Releases up to 2.3 have
    /// no such message.
    ///
    /// Without this call, the neighbours might not notice a quick restart, and would not send their state again.
    public mutating func leave(at now: Instant) {
        self.now = now
        defer { isStarted = false }
        guard isStarted, isEnabled, dialect.layout != nil, dialect.layout != .a else { return }
        // Servers would keep an offer of contacts for the next member with this id (CL-86).
        isStarted = false
        updateAnnouncement()
        for index in table.indices where table[index].isEnabled {
            // Each end of a link has its own state. Informs the node if either end considers the link up.
            guard table[index].link.state == .up || table[index].linksBack else { continue }
            reportLinkDown(to: index)
        }
    }

    /// Makes one neighbour reset its link to this node (CL-43).
    mutating func reportLinkDown(to index: Int) {
        // The path names the other nodes, so that the receiver does not forward this update to them. Each neighbour
        // gets an update of its own, and would ignore it if a later one arrived first through another neighbour.
        var path = ownPath
        path.nodes += table.nodes.map(\.id).filter { $0 != table[index].id }.prefix(Int(ClustererLimits.path) - 1)
        // A member with a shared id knows no other nodes.
        if configuration.sharesID { path = .unforwarded(from: configuration.node) }
        announceLink(index, isUp: false, to: [index], path: path)
    }

    // MARK: Reports from the transport

    /// Call this when packets could not be sent to a node. The member then checks the link with PINGs.
    /// - Parameter packets: the packets to send through another node instead (CL-35).
    public mutating func sendFailed(to id: Int32, packets: [[UInt8]] = [], at now: Instant) {
        self.now = now
        guard let index = table.index(of: id) else { return }
        stayDownIfServerMayRestart()
        table[index].acceptsConnections = false
        table[index].ignoresMember = false
        if dialect.layout == nil {
            table[index].failures += 1
            if table[index].failures >= ClusterMember.failureLimit {
                changeLink(index) { $0.assume(.down, at: $1) }
            }
        } else if table[index].link.state == .up {
            restartLink(index)
        } else {
            let retries = table[index].pingRetries
            changeLink(index) { link, _ in link.pingFailed(retries: retries) }
        }
        settle()
        for packet in packets { sendAnotherWay(packet, avoiding: id) }
    }

    /// Call this when a connection to a node was opened. If that node was down, this node sends it a PING at once.
    public mutating func connectionOpened(to id: Int32, at now: Instant) {
        self.now = now
        guard isStarted, isEnabled, dialect.layout != nil, let index = table.index(of: id), table[index].isEnabled
        else {
            return
        }
        table[index].acceptsConnections = true
        if exchange(&table[index].life.refuses, with: false) { noteStart(of: index) }
        noteSignOfLife(index)
        if configuration.acceptsEnvelopes, table[index].isNeighbour { requestCapabilities(from: index) }
        pingFailedNode(index)
        settle()
    }

    /// Call this when a connection to a node was closed. The member then checks with a PING whether the node is alive.
    public mutating func connectionClosed(to id: Int32, at now: Instant) {
        self.now = now
        stayDownIfServerMayRestart()
        guard let index = table.index(of: id), table[index].isNeighbour, dialect.layout != nil else { return }
        table[index].mayHaveRestarted = true
        // A busy server sends no PING that would end the doubt (CL-85).
        table[index].askAgain(after: 100_000_000, at: now)
        pingsWereLost(to: id, at: now)
    }

    /// Like ``connectionClosed(to:at:)``, but without doubt that the node still runs.
    package mutating func pingsWereLost(to id: Int32, at now: Instant) {
        self.now = now
        guard let index = table.index(of: id), table[index].isNeighbour, dialect.layout != nil else { return }
        table[index].link.forgetPings()
        guard table[index].reviveLimit.allows(at: now) else { return }
        table[index].link.notePing(at: now)
        sendPing(to: index, false)
    }

    /// Sends a PING. Its answer confirms that the node has read all earlier packets (TR-10).
    ///
    /// In bulk transfers, send a PING about every hundred packets, and never have more than 200 packets unconfirmed.
    /// - Returns: the number that ``ClusterEvent/pong(_:ping:roundTrip:)`` will report; nil if the link is not up.
    public mutating func ping(_ id: Int32, at now: Instant) -> UInt64? {
        self.now = now
        guard let index = table.index(of: id), table[index].isNeighbour, dialect.layout != nil else { return nil }
        let number = table[index].link.notePing(at: now)
        sendPing(to: index, false)
        return number
    }

    /// Returns the latest PING that a node has certainly answered (``ping(_:at:)``); nil if the node is unknown.
    ///
    /// A PONG does not name its PING. After a connection broke, ``ClusterEvent/pong(_:ping:roundTrip:)`` can therefore
    /// report a PING whose PONG is still missing. This number can lag behind for two seconds. It is too high only if a
    /// PONG takes longer than that while the link is down or a connection breaks.
    package func confirmedPing(of id: Int32) -> UInt64? { table.index(of: id).map { table[$0].link.confirmedPing } }

    // MARK: Messages about links

    mutating func takePing(_ ping: Ping, _ index: Int, _ source: PacketSource) {
        table[index].knowsThisRun = true
        guard configuration.comesUp, mayAnswer(ping, of: index) else { return pingFailedNode(index) }
        answer(pong(for: index, withNodes: ping.requestsNodeList != 0), source, table[index].dialect)
        if ping.requestsNodeList != 0 {
            table[index].secondPongDueAt = now.nanoseconds.adding(configuration.timing.restartDelay.wholeNanoseconds)
        }
        // A node requests the node list only while its link to this node is not up.
        noteLinkBack(index, isUp: ping.requestsNodeList == 0)
        if table[index].mayHaveRestarted, ping.requestsNodeList == 0 {
            table[index].mayHaveRestarted = false
            requestPendingSyncs()
        }
        pingFailedNode(index)
        // A node that has just joined may have dropped the first PING, and a producer may be gone before the next.
        if configuration.followsRecords, ping.requestsNodeList != 0,
            [.restarted, .retrying].contains(table[index].link.state),
            table[index].reviveLimit.allows(at: now)
        {
            sendPing(to: index, true)
        }
    }

    private func pong(for index: Int, withNodes: Bool) -> Pong {
        var pong = Pong()
        pong.origin = origin
        guard withNodes else { return pong }
        // The receiver describes the nodes that are missing here (CL-7).
        let known = table.nodes.filter { !configuration.followsRecords || !$0.isConfigured || !$0.sipAddress.isEmpty }
        pong.nodes = known.map(\.id).filter { $0 != table[index].id }
        return pong
    }

    /// Returns when to repeat a PONG. A PONG that the server still needs waits until the member's own link is up.
    func repeatedPongDueAt(_ index: Int) -> Int64 {
        table[index].isNeighbour || table[index].linksBack ? table[index].secondPongDueAt : .max
    }

    /// Frees the link of a server that got the first PONG before it had noted its PING (CL-90).
    mutating func repeatPongIfDue(to index: Int) {
        guard repeatedPongDueAt(index) <= now.nanoseconds else { return }
        table[index].secondPongDueAt = .max
        if !table[index].linksBack { send(pong(for: index, withNodes: true), to: index) }
    }

    /// Takes the state that a server lists for its link to this member. A server can drop a new link in silence (CL-94).
    ///
    /// Request each list after the former one has arrived: the first denial may be older than the link, but not the second.
    package mutating func noteListing(of id: Int32, linksBack: Bool, at now: Instant) {
        self.now = now
        guard let index = table.index(of: id) else { return }
        let denies = !linksBack && configuration.comesUp && table[index].isNeighbour
        guard exchange(&table[index].deniesLinkBack, with: denies), denies else { return }
        noteLinkBack(index, isUp: false)
        send(pong(for: index, withNodes: true), to: index)
    }

    /// Records whether the link from a node to this node is up.
    mutating func noteLinkBack(_ index: Int, isUp: Bool) {
        guard table[index].linksBack != isUp else { return }
        table[index].linksBack = isUp
        if isUp {
            (table[index].ignoresMember, table[index].hasLeft, table[index].deniesLinkBack) = (false, false, false)
            if configuration.comesUp, !reportsLinks {
                table[index].donorDueAt = now.nanoseconds.adding(Self.donorDelay)
            }
            actions.append(.event(.linkedBack(table[index].id)))
        } else {
            table[index].oneWaySince = now.nanoseconds
        }
    }

    /// Forgets the capabilities of a node and its link to this node, because the node may have restarted.
    private mutating func forgetRun(_ index: Int) {
        table[index].forgetCapabilities()
        noteLinkBack(index, isUp: false)
    }

    /// Whether the link from a node to this node is up. Only then can the node send packets of its modules.
    package func isLinkedBack(_ id: Int32) -> Bool {
        dialect.layout == nil || table.index(of: id).map { table[$0].linksBack } ?? false
    }

    mutating func takePong(_ pong: Pong, _ index: Int) {
        let number = changeLink(index, listed: pong.nodes) { $0.pong(at: $1) }
        guard let number else { return }
        // The answers to earlier requests were lost in a cut, and the pauses between them have grown meanwhile.
        if configuration.followsRecords, table[index].requestDueAt < .max, table[index].requestPause > 500_000_000 {
            table[index].requestDueAt = now.nanoseconds
        }
        if table[index].linksBack { table[index].life = SignsOfLife(hadLink: true) }
        let patience = configuration.timing.pingInterval.wholeNanoseconds.multiplied(by: 3)
        if configuration.comesUp, !table[index].linksBack, table[index].oneWaySince.adding(patience) <= now.nanoseconds
        {
            noteIgnored(index)
            table[index].oneWaySince = .max
        }
        tagsConfirmed(by: table[index].id)
        actions.append(.event(.pong(table[index].id, ping: number, roundTrip: table[index].link.roundTrip ?? .zero)))
    }

    /// Answers UNKNOWN_ID: describes this node to the peer, then resets the link.
    mutating func takeUnknownID(_ index: Int) throws(Refusal) {
        forgetRun(index)
        // Only a configured node counts, because guests also send UNKNOWN_ID to nodes that they know (GU-7).
        if table[index].isConfigured { hasIntroducedItself = true }
        guard table[index].descriptionLimit.allows(at: now) else { throw Refusal(.rateLimited, node: table[index].id) }
        if dialect.layout == .a {
            sendJoinRequest(to: index)
        } else {
            sendDescription(to: index)
        }
        if table[index].link.state == .up, !table[index].flapLimit.allows(at: now) {
            throw Refusal(.rateLimited, node: table[index].id)
        }
        restartLink(index)
    }
}
