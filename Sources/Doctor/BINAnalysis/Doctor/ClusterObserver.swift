public import BINCapture
public import BINMessages
import BINWire
import ServerFacts

/// A packet sink that observes a cluster in one pass, with bounded memory.
///
/// ```swift
/// var observer = ClusterObserver()
/// try PacketAssembler.read("cluster.pcap", into: &observer)
/// for finding in observer.cluster()?.findings() ?? [] { print(finding.summary) }
/// ```
///
/// Packets name their sender, but not the node to which a PING goes. So links are collected by address, and
/// ``cluster()`` finds the nodes at these addresses.
public struct ClusterObserver: CollectingSink, Sendable {
    /// The addresses of one direction.
    struct Route: Hashable {
        var from: IPAddress
        var to: IPAddress

        var reversed: Route { Route(from: to, to: from) }
    }

    /// The address to which a host connects. The port is 0 for data on open connections.
    struct Service: Hashable {
        var route: Route
        var port: UInt16
    }

    /// A kind of message that a node has sent.
    private struct SentMessage: Hashable {
        var cluster: Int32
        var node: Int32
        var candidate: ObjectIdentifier
    }

    struct ClusterRoute: Hashable {
        var cluster: Int32
        var route: Route
    }

    struct SyncKey: Hashable {
        var requester: Int32
        var capability: String
    }

    struct Signs {
        var first: CaptureTime
        var last: CaptureTime
        var lastClosure: CaptureTime?
    }

    /// An announcement of a tag that its receiver may not have got yet.
    struct UnconfirmedTag {
        var name: String
        var announcement: ObservedCluster.TagAnnouncement
        var port: UInt16
        var repetitions = 0
    }

    public internal(set) var problems = CaptureProblems()
    var capture: CaptureNodes
    var clusterIDs: Set<Int32> = []
    var links = SmallTable<ClusterRoute, ObservedLink>()
    var connections = SmallTable<Service, ObservedConnections>()
    var signs = SmallTable<IPAddress, Signs>()
    /// The nodes whose PINGs or PONGs came from an address.
    var located = SmallTable<IPAddress, Int32>()
    /// Packets that their sender gave to a third node, by sender and destination. Nil after a direct packet.
    var detours = SmallTable<NodePair, Attempts?>()
    /// The ports to which nodes send PINGs.
    var ports: Set<UInt16> = []
    /// The port at which each host receives PINGs.
    var listeningPorts: [IPAddress: UInt16] = [:]
    /// The nodes with their announcements and data, by id. Addresses, releases and times are added by ``cluster()``.
    var nodes = SmallTable<Int32, ObservedCluster.Node>()
    /// Whether any node has announced that a capability is not synced. Until then, changes need no look-up of their node.
    var hasUnsynced = false
    var roles = SmallTable<Int32, ObservedCluster.Role>()
    var standbys: Set<Int32> = []
    /// The layout in which each message was read first, as a raw value.
    var layouts = SmallTable<ObjectIdentifier, UInt8>()
    /// The addresses in descriptions of nodes, by node id; nil for a node that is only mentioned.
    var described: [Int32: IPAddress?] = [:]
    var syncs: [SyncKey: ObservedCluster.Sync] = [:]
    var tags: [String: [ObservedCluster.TagAnnouncement]] = [:]
    var pipes = ReportedPipes()
    /// The tracker of premature removals; nil if the caller does not report them.
    var registrations: RecentRegistrations? = RecentRegistrations()
    var broadcasts = BroadcastTracker()
    var claims = IDClaims()
    var calls = CallCounts()
    var gateways = GatewayStates()
    var settings = NodeSettings()
    var owners = ContactOwners()
    var unusual = UnusualPackets()
    var unconfirmedTags: [Route: [UnconfirmedTag]] = [:]
    /// The time of the latest bytes that the capture lacks, by their source, and the number of all such places.
    var lastHoles: [IPAddress: CaptureTime] = [:]
    var holes = 0
    /// The routes whose next packet ends a hole.
    var openHoles: Set<Route> = []
    private var watch = MisreadingWatch()
    private var watched = SmallTable<SentMessage, ReleaseSet>()
    var misreadings: [ObservedCluster.Misreading] = []
    var hasRepairs = false

    /// The maximum number of entries in each collection, so that hostile traffic cannot fill the memory.
    static let limit = 4096
    /// After this time without a PONG, servers repeat a PING by default. In seconds.
    static let pingTimeout = 1.0
    /// After this time without a SYNC packet, servers give up a sync. In seconds.
    static let syncTimeout = 15.0

    /// - Parameter release: the release of all nodes; nil to detect it.
    public init(release: Release? = nil) { capture = CaptureNodes(release: release) }

    mutating func apply(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        // Agents gossip with the ids of their servers, also while those are down.
        guard !isGossip(bytes, header) else { return }
        guard !isRepair(bytes, header, from: origin) else { return hasRepairs = true }
        capture.receive(bytes, header, from: origin)
        noteSign(of: origin.source.address, at: origin.time)
        guard !capture.description.hasFailure, let message = capture.description.candidate,
            case .node(let cluster, let node) = capture.description.sender
        else { return }
        let sent = SentMessage(cluster: cluster, node: node, candidate: ObjectIdentifier(message))
        // Further messages of the same kind show nothing new, unless they tell more about the release.
        if watched[sent] != capture.description.releases, watched.count < ClusterObserver.limit {
            watched[sent] = capture.description.releases
            let capability = header.capability.string(in: bytes) ?? ""
            if SharedData.named(capability) != nil { update(node) { $0.sent.insert(capability) } }
            misreadings += watch.observe(capture.description, capability: capability).map {
                ObservedCluster.Misreading(time: origin.time, message: $0)
            }
        }
        let route = ClusterRoute(
            cluster: cluster, route: Route(from: origin.source.address, to: origin.destination.address))
        if !openHoles.isEmpty, openHoles.remove(route.route) != nil { noteHole(on: route.route, at: origin.time) }
        guard !isBesideLink(route, message.kind, origin) else { return }
        if !unconfirmedTags.isEmpty { settleTags(on: route.route, port: origin.source.port) }
        // A change from the log of an agent has no ports, and shows no link.
        if origin.destination.port != 0 { noteLink(route, message.kind, origin) }
        broadcasts.noteNode(node, in: cluster)
        let source = located[origin.source.address]
        let destination = located[origin.destination.address]
        // A busy link has no PINGs to locate its nodes. Until it has, the packet itself names them.
        let ends = capture.description.routing
        if let from = source ?? ends?.source, let to = destination ?? ends?.destination {
            broadcasts.noteContact(NodePair(from, to), at: origin.time)
        }
        if let routing = capture.description.routing, source == nil || source == routing.source {
            noteRouting(routing, to: destination, at: origin.time)
        }
        guard let packet = try? OpenedPacket(bytes, header) else { return }
        if !packet.belongsToCluster {
            if roles[node] != .server, !isSignalToGuest(by: node, from: origin.source.address) {
                note(.server, of: node)
            }
            links.change(route) { $0?.noteData(at: origin.time) }
        }
        let context = Context(
            cluster: cluster, node: node, candidate: message, origin: origin, destination: destination)
        read(packet, message.kind, context)
    }

    private static let gossip = Array(GossipLayout.capability.utf8)

    private func isGossip(_ bytes: RawSpan, _ header: PacketHeader) -> Bool {
        guard let capability = try? header.capability.bytes(in: bytes) else { return false }
        return capability.isEqual(Self.gossip)
    }

    /// Returns whether an agent has written a packet to its server. Its layout and its sender tell nothing of a node (HE-14).
    private func isRepair(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) -> Bool {
        guard origin.mayBeFromAgent, let packet = try? OpenedPacket(bytes, header) else { return false }
        let sender = located[origin.source.address]
        guard packet.belongsToCluster else { return sender.flatMap { roles[$0] } != .server }
        // An agent frees a stuck link with a PONG in the name of the peer (HE-29).
        guard packet.routing == nil, header.type == Pong.identity(in: .a)?.type, let node = packet.node, node != sender
        else { return false }
        return isServer(node) || located.values.contains(node)
    }

    public mutating func ended(from origin: PacketOrigin) {
        capture.ended(from: origin)
        signs[origin.source.address]?.lastClosure = origin.time
        let service = Service(
            route: Route(from: origin.destination.address, to: origin.source.address), port: origin.source.port)
        connections[service]?.noteClosure(of: origin.destination.port, at: origin.time)
        connections[Service(route: service.route.reversed, port: origin.destination.port)]?
            .noteWithdrawal(of: origin.source.port, at: origin.time)
        guard let node = located[origin.source.address], let peer = located[origin.destination.address] else { return }
        for (key, sync) in syncs where key.requester == node && sync.donor == peer && sync.abortedAt == nil {
            guard let last = sync.lastPacket, origin.time.seconds(since: last) < ClusterObserver.syncTimeout else {
                continue
            }
            syncs[key]?.abortedAt = origin.time
        }
    }

    public mutating func connection(_ event: ConnectionEvent, from origin: PacketOrigin) {
        let route = Route(from: origin.source.address, to: origin.destination.address)
        let service =
            switch event {
            case .requested: Service(route: route, port: origin.destination.port)
            case .accepted, .refused: Service(route: route.reversed, port: origin.source.port)
            case .repeated: Service(route: route, port: 0)
            }
        guard connections[service] != nil || connections.count < ClusterObserver.limit else { return }
        var state = connections[service] ?? ObservedConnections(port: service.port)
        switch event {
        case .requested:
            noteSign(of: route.from, at: origin.time)
            state.noteRequest(from: origin.source.port, at: origin.time)
        case .accepted: state.noteAcceptance(of: origin.destination.port, at: origin.time)
        case .refused:
            state.unanswered = nil
            state.refused.add(origin.time)
        case .repeated:
            noteSign(of: route.from, at: origin.time)
            state.noteRepetition(ofLostSize: Int(origin.lostSegmentSize), at: origin.time)
            noteRepetition(on: route, port: origin.source.port)
        }
        connections[service] = state
    }

    private mutating func noteSign(of address: IPAddress, at time: CaptureTime) {
        if !signs.change(address, { $0?.last = time }), signs.count < ClusterObserver.limit {
            signs[address] = Signs(first: time, last: time)
        }
    }

    private func isServer(_ node: Int32) -> Bool { roles[node] == .server && !standbys.contains(node) }

    /// Returns whether the latest change is forwarded to a guest. Agents that publish send those, too (GU-6).
    private func isSignalToGuest(by sender: Int32, from address: IPAddress) -> Bool {
        guard let receiver = capture.description.routing?.destination else { return false }
        return !isServer(receiver) && node(at: address) ?? sender != sender
    }

    // MARK: Links

    /// Returns whether a PING goes to another port of the host than the data do. A failover node listens there, and
    /// never answers (GU-4).
    private mutating func isBesideLink(_ key: ClusterRoute, _ kind: MessageKind, _ origin: PacketOrigin) -> Bool {
        guard origin.destination.port < origin.source.port else { return false }
        if kind == .ping { return links[key]?.port.map { $0 != origin.destination.port } ?? false }
        if kind != .pong { links.change(key) { $0?.notePort(origin.destination.port) } }
        return false
    }

    private mutating func noteLink(_ key: ClusterRoute, _ kind: MessageKind, _ origin: PacketOrigin) {
        let time = origin.time
        // Only a connection that was accepted carries bytes, also if the capture lacks the answer.
        let service = Service(route: key.route, port: origin.destination.port)
        connections.change(service) { state in
            if origin.isAcknowledged { state?.unanswered = nil }
            state?.noteUse(of: origin.source.port, at: time)
        }
        // New bytes show that the destination acknowledges.
        let data = Service(route: key.route, port: 0)
        connections.change(data) { $0?.unacknowledged = nil }
        if !links.has(key) {
            guard links.count < ClusterObserver.limit else { return }
            if clusterIDs.count < 64 { clusterIDs.insert(key.cluster) }
        }
        links[key, default: ObservedLink(at: time)].note(kind, origin)
        // Nodes at the same address cannot be told apart, so a PONG may answer any of them.
        if kind == .pong, key.route.from != key.route.to {
            noteAnswer(ClusterRoute(cluster: key.cluster, route: key.route.reversed), at: time)
        }
    }

    /// Notes whether a node reaches the destination of its packet directly or through a third node.
    private mutating func noteRouting(_ routing: Routing, to next: Int32?, at time: CaptureTime) {
        guard routing.destinationCluster == nil else { return }
        let pair = NodePair(routing.source, routing.destination)
        guard detours[pair] != nil || detours.count < ClusterObserver.limit else { return }
        var attempts = detours[pair] ?? nil
        // Guests forward nothing (GU-1), but can have the address of a server.
        if let next, next != routing.destination, roles[next] == nil || isServer(next) {
            attempts.add(time)
        } else {
            attempts = nil
        }
        detours[pair] = .some(attempts)
    }

    /// Records a PONG for the link of the node that sent the PING.
    private mutating func noteAnswer(_ key: ClusterRoute, at time: CaptureTime) {
        guard var link = links[key], let unanswered = link.unanswered else { return }
        if unanswered.count == 1 { link.roundTrip = time.seconds(since: unanswered.first) }
        if time.seconds(since: unanswered.first) > ClusterObserver.pingTimeout {
            if link.outages.count == 64 { link.outages.removeFirst() }
            link.outages.append(unanswered.first...max(unanswered.first, time))
        }
        // The first answer to a PING that asks for the list brings a link up. The node then sends its topology at once.
        let isUp = link.lastTopology.map { time.seconds(since: $0) < 2 } ?? false
        if link.asksForList, !isUp { link.idleSincePong = time }
        link.asksForList = false
        link.unanswered = nil
        links[key] = link
    }
}

extension ObservedLink {
    fileprivate mutating func noteData(at time: CaptureTime) {
        if !hasFlow(at: time) { flowStart = time }
        data.add(time)
    }

    /// Notes the port to which data go.
    fileprivate mutating func notePort(_ number: UInt16) {
        if data != nil { port = number }
    }

    /// Notes a packet that was sent on this link.
    fileprivate mutating func note(_ kind: MessageKind, _ origin: PacketOrigin) {
        lastPacket = origin.time
        packets += 1
        if origin.isAcknowledged { hasReturnFrames = true }
        if kind == .pong { lastPong = origin.time }
        guard kind != .pong else { return onlyAnswers.add(origin.time) }
        lastInitiative = origin.time
        onlyAnswers = nil
        idleSincePong = nil
        guard kind != .ping else { return unanswered.add(origin.time) }
        if kind == .fullTopologyUpdate { lastTopology = origin.time }
        let ports = (origin.source.port, origin.destination.port)
        if ports.0 != 0, connection.map({ $0.ports != ports }) ?? true { connection = (ports, origin.time) }
    }
}

extension Attempts? {
    mutating func add(_ time: CaptureTime) {
        if self == nil { self = Attempts(at: time) } else { self?.add(time) }
    }
}
