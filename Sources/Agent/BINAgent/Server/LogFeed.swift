import AgentProtocol
import BINCapture
import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINReplica
import BINSources
import BINWire
import ManagementProtocol
import Scheduling

/// The part of a `ServerSource` that finds the changes and the gaps while the traffic shows none.
///
/// The server gets what its peers send as long as its links are undisturbed. So the logs of their agents stand in for its traffic.
final class LogFeed: SourceSupplement {
    typealias Kind = ClusterRecord.Kind
    /// Returns the answer of the agent of a node.
    typealias Asking =
        @Sendable (AgentMessage.Content, Int32) async -> Result<AgentMessage.Content, PeerFailure>

    private struct State {
        var ask: Asking = { _, _ in .failure(.noKey) }
        var own: Int32 = 0
        var isUsed = false
        var links = PeerLinks()
        var merge = PacketSequencer()
        var sockets: [Int32: PeerSockets]?
        /// The least time that reading them has taken lately. The other times include waiting for a processor.
        var cost = Polling.sockets.usual
        /// For each peer, a number that grows whenever a connection has delivered late packets, or has ended.
        var drains: [Int32: Int32] = [:]
        /// The time since which the traffic has a gap, and the latest one at which it could not be read at all.
        var blind: (since: Duration?, unread: Duration?)
        var gaps: [ClusterGap] = []
        /// The kinds of records that the agent has written since the latest tick.
        var repaired: Set<Kind> = []
        /// The peers whose agents say that they do not run.
        var stopped: Set<Int32> = []
        /// The latest time at which the link to each peer has changed, or was not direct.
        var disturbedAt: [Int32: Duration] = [:]

        /// The peers that can send changes. A server of 4.0 keeps calling a stopped one up (CL-88).
        var senders: Set<Int32> {
            links.reachable.filter { !stopped.contains($0) || links.link(to: $0)?.sockets.ports.isEmpty == false }
        }

        mutating func take(_ page: ChangePage, of node: Int32, askedAt: Duration, at now: Duration) {
            guard !merge.take(page, of: node, askedAt: askedAt, at: now) else { return }
            gaps.append(ClusterGap("the log of node \(node) was interrupted", node: node))
        }
    }

    let members: LoopbackMembers
    private let guest: Int32?
    private let readers: Set<Int32>
    private let state = SharedValue(State())
    /// The peers whose logs are read, and whether a change waits for one of them.
    private let needed = Published<Set<Int32>>([])
    private let hasWaitingChanges = Published(false)
    let alarm = Alarm()

    /// How long the traffic may lack the signs of a peer. By default, an idle server sends a PING every four seconds.
    private static let longestSilence = Duration.seconds(6)
    /// The milliseconds for which the answer of a peer may wait for a change.
    private static let longestWait: Int32 = 1000

    /// - Parameters:
    ///   - guest: the id that other commands use.
    ///   - readers: the members that change no records.
    init(_ members: LoopbackMembers, ignoring guest: Int32?, readers: Set<Int32>) {
        self.members = members
        self.guest = guest
        self.readers = readers
        members.linkChanges.add(alarm)
    }

    /// Whether the changes come from the logs at present.
    var isUsed: Bool { state.act { $0.isUsed } }

    /// The peers whose link has not been in order within the last two seconds.
    var disturbedPeers: Set<Int32> { state.act { Set($0.disturbedAt.keys) } }

    func connect(_ ask: @escaping Asking) { state.act { $0.ask = ask } }

    /// Returns the answer of the agent of a node.
    func ask(_ request: AgentMessage.Content, of node: Int32) async -> Result<AgentMessage.Content, PeerFailure> {
        await state.act { $0.ask }(request, node)
    }

    /// Answers the agent of a peer (AG-17).
    /// - Parameter wait: how long to wait for a change.
    func changes(for reader: Int32, from next: Int64?, wait: Duration) async throws -> AgentMessage.Content {
        let start = TimePoint.now
        let news = Alarm()
        members.logReaders.add(news)
        var run: Int32?
        while true {
            let waited = TimePoint.now - start
            let (own, links) = state.act { ($0.own, $0.links) }
            if let obstacle = members.obstacle { return .refusal("\(obstacle)") }
            if let obstacle = links.obstacle(between: own, and: reader) { return .refusal("\(obstacle)") }
            var page = members.page(from: next)
            page.run &+= links.breaks[reader] ?? 0
            page.waited = Int32(min(waited, wait) / .milliseconds(1))
            guard page.changes.isEmpty, page.first == next, page.run == run ?? page.run, waited < wait else {
                return .changes(page)
            }
            run = page.run
            try await news.wait(until: start + wait)
        }
    }

    /// Returns the links of the server to the nodes of a cluster.
    func links(in listing: ClusterListing?, except idle: Set<Int32>) -> [Int32: ServerLink] {
        let (links, all, drains) = state.act { ($0.links, $0.sockets, $0.drains) }
        var found: [Int32: ServerLink] = [:]
        for (id, peer) in listing?.peers ?? [:] where !idle.contains(id) && (id != guest || peer.isReachable) {
            var path: ServerLink.Path = peer.isReachable && peer.isEnabled ? .indirect : .none
            if let (isDirect, sockets) = links.link(to: id), isDirect, all != nil {
                // A busy server keeps calling a link up while each of its connections fails (CL-85).
                let unconnected: ServerLink.Path = links.knowsSockets(of: id) ? .none : path
                path = sockets.ports.isEmpty ? unconnected : sockets.blockedBytes > 0 ? .stalled : .direct
            }
            found[id] = ServerLink(path, breaks: links.breaks[id] ?? 0)
            found[id]?.holdsPackets = all?[id]?.latePorts.isEmpty == false
            found[id]?.drains = drains[id] ?? 0
            found[id]?.isDisabled = !peer.isEnabled
        }
        return found
    }

    func note(stopped: Set<Int32>) { state.act { $0.stopped = stopped } }

    /// Notes that the agent has changed records of its server, which neither the traffic nor the logs show.
    func noteRepairs(of kind: Kind) {
        state.act { _ = $0.repaired.insert(kind) }
        alarm.ring()
    }

    func note(_ sockets: [Int32: PeerSockets]?, after cost: Duration) -> Duration {
        let hasChanged = state.act { $0.sockets != sockets }
        defer { if hasChanged { alarm.ring() } }
        let cost = state.act { state in
            for (id, former) in exchange(&state.sockets, with: sockets) ?? [:]
            where (sockets?[id] ?? PeerSockets()).hasDelivered(since: former) {
                state.drains[id, default: 0] &+= 1
            }
            state.links.noteReading()
            state.cost = min(cost, state.cost * 1.05)
            return state.cost
        }
        guard members.tap != nil || isUsed else { return Polling.sockets.usual }
        // Late packets undo repairs, so their arrival must show at once. They come only when TCP tries again.
        let isUrgent = members.tap != nil && sockets?.values.contains(where: \.isDue) == true
        return min(
            isUrgent ? max(.milliseconds(25), cost / 2) : max(Polling.sockets.close, cost * 4), Polling.sockets.usual)
    }

    // MARK: Reading

    /// Runs the members, and reads the logs of the peers, until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { [members] tasks in
            tasks.addTask { await members.run() }
            await forEachTask(in: needed) { await self.read($0) }
        }
    }

    /// Reads the log of a peer until the task is cancelled.
    private func read(_ node: Int32) async {
        await followPeer(pausing: { Polling.log }) {
            let (ask, own, next) = state.act { ($0.ask, $0.own, $0.merge.next(of: node)) }
            let askedAt = members.uptime
            let answer = await interrupting(by: hasWaitingChanges) { mayWait in
                await ask(.askChanges(reader: own, next: next, wait: mayWait ? Self.longestWait : 0), node)
            }
            guard let answer, !Task.isCancelled else { return true }
            switch answer {
            case .success(.changes(let page)):
                let hasChanges = state.act { state in
                    state.take(page, of: node, askedAt: askedAt, at: members.uptime)
                    return state.merge.hasWaitingChanges
                }
                if hasChanges { alarm.ring() }
                if page.hasMore, !page.changes.isEmpty { return true }
            case .success: state.act { $0.merge.noteFailure(.fault(.malformed), of: node) }
            case .failure(let failure): state.act { $0.merge.noteFailure(failure, of: node) }
            }
            return false
        }
    }

    // MARK: Changes and gaps

    func tick(_ server: Server, traffic: [SourceEvent], isBehind: Bool, to observers: SourceObservers) -> [SourceEvent]
    {
        defer { passOwnChanges(of: server, olderThan: OwnChanges.patience, to: isBehind ? nil : observers) }
        let now = members.uptime
        let own = server.id ?? 0
        let rows = members.rows
        let shared = Set(Kind.allCases.compactMap(server.cluster(sharing:)))
        let peers = shared.flatMap { cluster in
            (server.clusters[cluster]?.peers ?? [:]).filter {
                $0.key != rows[cluster]?.node && $0.key != guest && !readers.contains($0.key)
            }
        }
        let isBlind = traffic.contains { if case .gap = $0 { true } else { false } }
        let (isUsed, gaps, hasLinkChanged) = state.act { state in
            state.own = own
            state.blind.since = isBlind ? state.blind.since ?? now : nil
            let isUnread = state.blind.unread.map { now - $0 < .seconds(3) } ?? false
            let isUsed = !rows.isEmpty && state.blind.since.map { isUnread || now - $0 > Self.longestSilence } == true
            let changed = state.links.note(peers.map { ($0, $1) }, state.sockets ?? [:])
            state.disturbedAt = state.disturbedAt.filter { now - $1 < .seconds(2) }
            for (id, _) in peers where changed.contains(id) || state.links.obstacle(between: own, and: id) != nil {
                state.disturbedAt[id] = now
            }
            var gaps = exchange(&state.gaps, with: [])
            gaps += changed.map { ClusterGap("the link between the nodes \(own) and \($0) has changed", node: $0) }
            if !isUsed { gaps = [] }
            if exchange(&state.isUsed, with: isUsed) != isUsed {
                gaps.append(ClusterGap("the source of the changes has switched"))
            }
            state.merge.expect(isUsed ? state.senders.union([own]) : [])
            return (isUsed, gaps, !changed.isEmpty)
        }
        if hasLinkChanged { members.logReaders.ring() }
        needed.update { $0 = Set(state.act { $0.merge.nodes }).subtracting([own]) }
        for gap in gaps { observers.note(.gap(gap, Kind.allCases)) }
        for kind in state.act({ exchange(&$0.repaired, with: []) }) {
            observers.note(.gap(ClusterGap("the agent has repaired records"), [kind]))
        }
        let waits = Kind.allCases.compactMap { kind -> SourceEvent? in
            if case .wait(let gap) = members.snapshotMethod(for: kind) { .gap(gap, [kind]) } else { nil }
        }
        guard isUsed else {
            // The reasons of the traffic recommend a member, which this agent has.
            let plain = ClusterGap("the capture may miss changes of node \(own) at present", node: own)
            return traffic.map { if !rows.isEmpty, case .gap(_, let kinds) = $0 { .gap(plain, kinds) } else { $0 } }
                + waits
        }
        let obstacle = pass(on: server, peers, to: observers)
        hasWaitingChanges.update { $0 = state.act { $0.merge.hasWaitingChanges } }
        let logged = rows.keys.filter { obstacle == nil && members.obstacle(in: $0) == nil }.map(SourceEvent.logged)
        return Kind.allCases.map { .unproved(nil, $0) } + logged + waits
            + (obstacle.map { [.gap($0, Kind.allCases)] } ?? [])
    }

    func snapshotMethod(for kind: Kind) -> SnapshotMethod { members.snapshotMethod(for: kind) }

    func sync(_ kind: Kind, from node: SourceNode, _ receive: @escaping SyncReceiver) async throws {
        try await members.sync(kind, from: node, receive)
    }

    func passOwnChanges(of server: Server, to observers: SourceObservers) {
        passOwnChanges(of: server, olderThan: .zero, to: observers)
    }

    /// Passes on the server's own changes that neither the traffic nor the merged logs have brought yet.
    /// - Parameter observers: nil if the traffic will still bring them.
    private func passOwnChanges(of server: Server, olderThan age: Duration, to observers: SourceObservers?) {
        let changes = members.ownChanges.act { $0.take(before: members.uptime - age, passes: observers != nil) }
        guard let observers, !changes.isEmpty else { return }
        let address = ownAddress(of: server) ?? .unspecified
        for (packet, kind) in changes {
            guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { continue }
            observers.change(packet.span.bytes, header, of: kind, by: server.id ?? 0, at: address)
        }
        observers.note(.pause)
    }

    private func ownAddress(of server: Server) -> IPAddress? {
        server.clusters.keys.compactMap(members.serverAddress(in:)).first
    }

    /// Returns false for a change of the own server that the observers have got early.
    private func admits(_ bytes: RawSpan, of kind: Kind?, isOwn: Bool) -> Bool {
        guard kind?.subject != nil else { return true }
        return members.ownChanges.act { changes in
            if !isOwn { changes.noteChangeOfPeer() }
            return !isOwn || changes.admit(bytes, at: members.uptime)
        }
    }

    /// Returns why the changes are not complete; nil if they are.
    private func pass(
        on server: Server, _ peers: [(key: Int32, value: ClusterListing.Peer)], to observers: SourceObservers
    ) -> ClusterGap? {
        let now = members.uptime
        let own = server.id ?? 0
        let ownObstacle = members.obstacle?.description
        let (changes, gaps, obstacle) = state.act { state in
            var page: ChangePage
            repeat {
                page = members.page(from: state.merge.next(of: own))
                state.take(page, of: own, askedAt: members.uptime, at: members.uptime)
            } while page.hasMore
            let link = state.senders.sorted().lazy.compactMap { [links = state.links] in
                links.obstacle(between: own, and: $0)
            }.first
            let log = state.merge.obstacle(at: now).map { "the changes of node \($0.node) do not arrive: \($0.reason)" }
            let sockets = state.sockets == nil ? "the sockets of this machine cannot be read" : nil
            return (
                state.merge.release(at: now), exchange(&state.gaps, with: []),
                ownObstacle ?? sockets ?? link?.description ?? log
            )
        }
        for gap in gaps { observers.note(.gap(gap, Kind.allCases)) }
        var addresses: [Int32: IPAddress] = [:]
        for (id, peer) in peers { addresses[id] = peer.url.flatMap { IPAddress($0.host) } }
        addresses[own] = ownAddress(of: server)
        for (node, packet) in changes {
            let bytes = packet.span.bytes
            guard let header = try? PacketHeader(datagram: bytes, framing: .v2_3),
                let opened = try? OpenedPacket(bytes, header),
                let kind = Kind(capability: opened.capability), opened.node == node,
                opened.cluster == server.cluster(sharing: kind)
            else { continue }
            let source = IPEndpoint(addresses[node] ?? .unspecified, port: 0)
            if obstacle == nil {
                observers.receive(
                    bytes, header, from: PacketOrigin(time: .now, transport: .tcp, source: source, destination: source))
            }
            guard admits(bytes, of: kind, isOwn: node == own) else { continue }
            observers.change(bytes, header, of: kind, by: node, at: source.address)
        }
        if !changes.isEmpty { observers.note(.pause) }
        return obstacle.map { ClusterGap($0) }
    }

    /// Returns the observers of the traffic. They get its changes and gaps only while the logs are not used.
    func gate(before observers: SourceObservers) -> SourceObservers {
        var gate = SourceObservers()
        gate.add(Gate(feed: self, observers: observers))
        return gate
    }

    private struct Gate: SourceObserver {
        let feed: LogFeed
        let observers: SourceObservers

        var interests: Interests { observers.interests }

        func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            observers.receive(bytes, header, from: origin)
        }

        func change(_ bytes: RawSpan, _ header: PacketHeader, of kind: Kind?, by node: Int32, at address: IPAddress) {
            let (isUsed, own) = feed.state.act { ($0.isUsed, $0.own) }
            guard !isUsed, feed.admits(bytes, of: kind, isOwn: node == own) else { return }
            observers.change(bytes, header, of: kind, by: node, at: address)
        }

        func note(_ event: SourceEvent) {
            if case .noTraffic = event { feed.state.act { $0.blind.unread = feed.members.uptime } }
            if case .gap = event, feed.isUsed { return }
            observers.note(event)
        }
    }
}
