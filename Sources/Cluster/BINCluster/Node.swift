public import BINMessages
import BINWire

struct Node: Hashable, Sendable {
    let id: Int32
    var url: BINEndpoint
    var sipAddress: [UInt8]
    var priority: Int32
    var pingRetries: Int32
    var dialect: Dialect
    /// The addresses from which the node may connect.
    var addresses: [IPAddress]
    /// Whether the node is in the configuration. Otherwise it introduced itself or was described by a peer.
    var isConfigured: Bool
    var isEnabled: Bool

    /// Whether the node has described itself. Other nodes need not know its SIP address.
    var isDescribed = false
    /// Whether the node was asked for its description since its link last went down.
    var wasAskedForDescription = false

    var link = Link()
    /// The nodes to which the node has links, as reported by peers. The local member is not included.
    var neighbours = SortedIDs()
    /// The nodes to which it reports links, but which the local member does not know.
    var strangers = SortedIDs()
    var isReachable = false
    var life = SignsOfLife()
    var clearance = Clearance()
    /// Whether it has ended the link itself, after all its data.
    var hasLeft = false

    var linkRule = SequenceRule()
    var topologyRule = SequenceRule()
    var capabilityRule = SequenceRule()
    /// The capabilities that the node announced, sorted by name.
    var capabilities: [AnnouncedCapability] = []
    /// Whether the node has ever had a capability. This stays true after a lost link has emptied ``capabilities``.
    private(set) var hasShownCapabilities = false
    /// Whether the node itself announced its capabilities. If another node did, they may be outdated.
    var announcesItself = false
    /// Whether the node itself has announced `ext-deflate` since its link or its connection last changed (DX-2).
    var acceptsEnvelopes = false
    /// Whether the link from the node to the local member is up. Only then can the node send packets of its modules.
    var linksBack = false
    /// When the local member began to wait for a link back from the node, in nanoseconds. `Int64.max` before that, and
    /// after the missing link was reported.
    var oneWaySince = Int64.max
    /// Whether the node has sent a PING since the local member started, or was told about that start.
    var knowsThisRun = false
    /// When to repeat the request for its capabilities, and the pause before that, in nanoseconds.
    var requestDueAt = Int64.max
    var requestPause: Int64 = 0
    /// Until when data of the node may be older than the reset of its link, in nanoseconds.
    var resetUntil = Int64.min
    /// When to repeat a PONG that should bring the link of the node up, in nanoseconds.
    var secondPongDueAt = Int64.max
    /// When to check whether the node needs a donor, in nanoseconds.
    var donorDueAt = Int64.max
    /// Whether the latest list of the node has denied its link to the local member, and no packet has shown it since.
    var deniesLinkBack = false
    /// The capabilities that the latest list of the node has called synced, although no packet had said so.
    var listedAsSynced: [WireName] = []
    /// Whether the node was sent an LS_UPDATE since the local member started.
    var hasLinkNumber = false
    /// Whether a connection has closed, or the link was lost, since the node last showed that it has not restarted.
    var mayHaveRestarted = false
    /// Whether the last attempt to connect to the node succeeded.
    var acceptsConnections = false
    /// Whether the node ignores the local member (``ClusterEvent/ignored(by:)``).
    var ignoresMember = false

    /// Limits how often reports from peers reset the link to the node.
    var flapLimit: RateLimit
    /// Limits how often received packets reset a link that is down.
    var reviveLimit: RateLimit
    /// Limits how often the local member sends its description to the node.
    var descriptionLimit: RateLimit
    /// Limits how often the node's requests for capabilities are answered.
    var replyLimit: RateLimit
    /// Whether the URL of the node contains a host name instead of an IP address.
    let isNamed: Bool
    /// When the host name was last looked up, in nanoseconds.
    var lookedUpAt: Int64?
    /// The number of packets in a row that could not be sent. Only release 2.2 uses it.
    var failures = 0
    /// The time of the last accepted packet in nanoseconds, for each capability with a silence limit (release 2.2).
    var spokeAt: [WireName: Int64] = [:]

    init(_ configuration: NodeConfiguration, dialect: Dialect, timing: ClusterTiming, isConfigured: Bool) {
        id = configuration.node
        url = configuration.url
        sipAddress = Array(configuration.sipAddress.utf8)
        priority = configuration.priority
        pingRetries = configuration.pingRetries
        self.dialect = dialect
        addresses = configuration.addresses
        if let own = configuration.url.address { addresses.append(own) }
        isNamed = addresses.isEmpty
        self.isConfigured = isConfigured
        isEnabled = configuration.isEnabled
        flapLimit = RateLimit(interval: timing.flapInterval)
        reviveLimit = RateLimit(interval: timing.pingTimeout)
        descriptionLimit = RateLimit(interval: timing.restartDelay)
        replyLimit = RateLimit(interval: .milliseconds(100), burst: 10)
    }

    var isNeighbour: Bool { isEnabled && link.state == .up }

    /// Whether the node has announced that it is not a server.
    var isGuest: Bool { capabilities.contains { GuestMark.isMark($0.name) } }

    /// When to look up the host name next: regularly while the link is down, because the address may have changed.
    var lookUpDueAt: Int64 {
        guard isNamed, addresses.isEmpty || link.state != .up else { return .max }
        return lookedUpAt?.adding(5_000_000_000) ?? .min
    }

    /// Whether to accept a packet of a capability in release 2.2 (CL-4). The last accepted packet starts a sequence of
    /// cycles, each three times as long as `limit`. Only packets in the first third of a cycle are accepted.
    mutating func isHeard(_ name: WireName, limit: Duration, at now: Instant) -> Bool {
        let limit = limit.wholeNanoseconds
        guard limit > 0, limit <= Int64.max / 3 else { return true }
        if let last = spokeAt[name], max(0, now.nanoseconds &- last) % (3 * limit) > limit { return false }
        spokeAt[name] = now.nanoseconds
        return true
    }

    /// Stores whether the node has all data of a capability.
    /// - Returns: whether the stored state changed; nil if the node already has the maximum number of capabilities.
    mutating func announce(_ name: WireName, isSynced: Bool) -> Bool? {
        if let index = capabilities.firstIndex(where: { $0.name == name }) {
            guard capabilities[index].isSynced != isSynced else { return false }
            capabilities[index].isSynced = isSynced
            return true
        }
        guard capabilities.count < Int(ClustererLimits.capabilities) else { return nil }
        let place = capabilities.firstIndex { name < $0.name } ?? capabilities.count
        capabilities.insert(AnnouncedCapability(name: name, isSynced: isSynced), at: place)
        hasShownCapabilities = true
        return true
    }

    /// Whether the node's capabilities are up to date. A neighbour must have announced them itself, in its present run.
    var hasCurrentCapabilities: Bool { announcesItself && !mayHaveRestarted || !isNeighbour }

    func hasSynced(_ name: WireName) -> Bool {
        hasCurrentCapabilities && capabilities.contains { $0.name == name && $0.isSynced }
    }

    /// Returns whether the node answers a request for its data. A standby does, although it shares no work.
    func canDonate(_ name: WireName) -> Bool {
        hasCurrentCapabilities && GuestMark.resolved(capabilities).contains { $0.name == name && $0.isSynced }
    }

    mutating func askAgain(after pause: Int64, at now: Instant) {
        (requestDueAt, requestPause) = (now.nanoseconds.adding(pause), pause)
    }

    /// Forgets the capabilities of the node, because it may have restarted without data.
    mutating func forgetCapabilities() {
        capabilities = []
        (announcesItself, mayHaveRestarted, acceptsEnvelopes) = (false, false, false)
    }
}

/// A capability that a node announced to the others.
public struct AnnouncedCapability: Hashable, Sendable {
    public var name: WireName
    /// Whether the node has all data of the capability.
    public var isSynced: Bool

    public init(name: WireName, isSynced: Bool) {
        self.name = name
        self.isSynced = isSynced
    }
}

/// All other nodes of the cluster, sorted by ID.
struct NodeTable: Hashable, Sendable {
    private(set) var nodes: [Node] = []

    var indices: Range<Int> { nodes.indices }
    var count: Int { nodes.count }

    subscript(index: Int) -> Node {
        // Not `_read`: with Swift 6.3, debug builds use parts of the yielded node after its memory was freed.
        get { nodes[index] }
        _modify { yield &nodes[index] }
    }

    private func place(of id: Int32) -> Int { nodes.index(afterAll: { $0.id < id }) }

    func index(of id: Int32) -> Int? {
        let place = place(of: id)
        return place < nodes.count && nodes[place].id == id ? place : nil
    }

    /// Adds a node, unless there is already one with the same ID.
    mutating func insert(_ node: Node) {
        let place = place(of: node.id)
        guard place == nodes.count || nodes[place].id != node.id else { return }
        nodes.insert(node, at: place)
    }

    /// Removes a node and all links to it.
    mutating func remove(_ id: Int32) {
        guard let index = index(of: id) else { return }
        nodes.remove(at: index)
        for other in nodes.indices { nodes[other].neighbours.remove(id) }
    }

    /// Returns whether a neighbour knows this run of the member, but has not shown a link to it.
    func missesLinkBack(at index: Int) -> Bool {
        !nodes[index].linksBack && nodes[index].knowsThisRun && nodes[index].isNeighbour
    }

    func contains(_ address: IPAddress) -> Bool { nodes.contains { $0.addresses.contains(address) } }

    /// Returns the node that may connect from `address`; nil if no node or several nodes may do so.
    func onlyNode(at address: IPAddress) -> Int32? {
        var found: Int32?
        for node in nodes where node.addresses.contains(address) {
            guard found == nil else { return nil }
            found = node.id
        }
        return found
    }
}
