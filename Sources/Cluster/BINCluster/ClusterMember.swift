public import BINMessages

/// A member of an OpenSIPS cluster, as a state machine without sockets or clocks (Spec/clusterer.md).
///
/// In addition to the calls of every ``BINMessages/MemberStateMachine``, the caller must report what happens to
/// connections: ``connectionOpened(to:at:)``, ``connectionClosed(to:at:)`` and ``sendFailed(to:packets:at:)``.
///
/// Packets from peers cannot crash the member or make it exceed ``ClusterLimits``. Peers can obtain data or take over a
/// sharing tag only if the configuration permits it.
public struct ClusterMember: MemberStateMachine {
    public internal(set) var configuration: MemberConfiguration
    /// The messages and layouts of the cluster's release.
    package let dialect: Dialect

    public var actions: [ClusterAction] = []

    /// The time that was passed to the method now running.
    var now = Instant(nanoseconds: 0, unixSeconds: 0)
    var table = NodeTable()
    var routes = Routes()
    var routesAreStale = false
    var isStarted = false
    var isEnabled = true

    /// The sequence number of this node's last link update. Topology and capability updates have their own numbers
    /// (CL-21).
    var linkSequence: Int32 = -1
    var topologySequence: Int32 = -1
    var capabilitySequence: Int32 = -1
    /// The timestamp of the latest probe for a sign of life.
    var probedAt: Int32?
    /// Whether a configured node has asked for the description of this one, because it had none.
    var hasIntroducedItself = false
    /// For a member with a shared id, the other nodes that its server lists (GU-13).
    var otherServers: [Int32] = []
    /// Whether this node stays down because its server is about to stop (GU-15).
    var awaitsStop = false
    /// Why this node must leave, under a ``MemberConfiguration/joinCondition``.
    package internal(set) var joinRefusal: JoinRefusal?

    var capabilities: [OwnCapability]
    /// Whether this node last announced its contacts as synced although it takes no pings, and when, in nanoseconds.
    var stoodIn = false
    var announcedAt = Int64.min
    var tags = SharingTags()
    var served: [SyncService] = []
    var relayed: RecentPackets
    var flooded: RecentPackets
    var strangerLimit = RateLimit(interval: .milliseconds(100), burst: 20)
    var refusals: RefusalCounts

    /// Creates a member, which does nothing until ``start(at:)`` is called.
    /// - Throws: ``ConfigurationFault``, for example if two nodes run incompatible releases.
    public init(_ configuration: MemberConfiguration) throws(ConfigurationFault) {
        self.configuration = configuration
        dialect = try Dialect(configuration.release)
        relayed = RecentPackets(memory: configuration.limits.relayMemory, limit: configuration.limits.identicalRelays)
        flooded = RecentPackets(memory: .seconds(2), limit: 1)
        refusals = RefusalCounts(limit: configuration.limits.reportedRefusals)
        guard configuration.cluster > 0 else { throw .badID(configuration.cluster) }
        guard configuration.node > 0 else { throw .badID(configuration.node) }
        guard configuration.capabilities.count <= Int(ClustererLimits.capabilities) else {
            throw .tooManyCapabilities(configuration.capabilities.count)
        }
        capabilities = configuration.capabilities.map(OwnCapability.init)
        for name in configuration.capabilities.map(\.name) + configuration.tags.map(\.name) {
            guard (1...WireName.maximumLength).contains(name.bytes.count) else { throw .badName(name) }
        }
        for capability in configuration.capabilities where capability.syncsAtStart && !hasSync(capability.name) {
            throw .noSync(capability.name, configuration.release)
        }
        for tag in configuration.tags { tags.add(tag.name, isActive: tag.isActive) }
        if !configuration.allowsMisreading {
            try Dialect.check(Set([configuration.release] + configuration.nodes.compactMap(\.release)))
        }
        for node in configuration.nodes { try add(node) }
    }

    func nodeDialect(_ node: NodeConfiguration) throws(ConfigurationFault) -> Dialect {
        guard let release = node.release else { return dialect }
        return try Dialect(release)
    }

    mutating func add(_ node: NodeConfiguration) throws(ConfigurationFault) {
        guard node.node > 0 else { throw .badID(node.node) }
        guard node.node != configuration.node, table.index(of: node.node) == nil else {
            throw .duplicateNode(node.node)
        }
        guard hasRoom else { throw .tooManyNodes(table.count + 2) }
        insert(node, try nodeDialect(node), isConfigured: true)
    }

    var hasRoom: Bool { table.count + 1 < Swift.min(configuration.limits.nodes, Int(ClustererLimits.nodes)) }

    mutating func insert(_ node: NodeConfiguration, _ dialect: Dialect, isConfigured: Bool) {
        table.insert(Node(node, dialect: dialect, timing: configuration.timing, isConfigured: isConfigured))
        routesAreStale = true
    }

    public mutating func start(at now: Instant) {
        self.now = now
        guard !isStarted else { return }
        isStarted = true
        if dialect.layout == .a {
            // Release 2.3 accepts an update only if its number is higher than the last one, even after the sender
            // restarted (CL-10). The first numbers are therefore the Unix time, which is higher after each restart.
            linkSequence = now.timestamp
            topologySequence = now.timestamp
        }
        for index in table.indices {
            if dialect.layout == nil { table[index].link.assume(.up, at: now) }
        }
        for tag in tags.tags where tag.isActive { actions.append(.event(.tag(tag.name, .taken))) }
        for index in capabilities.indices where capabilities[index].configuration.syncsAtStart {
            requestSync(at: index)
        }
        tick(at: now)
    }

    public var nextTick: Int64? {
        guard isStarted, isEnabled else { return nil }
        var next = Swift.min(tags.repeatAt, announcementDueAt)
        for index in table.indices where table[index].isEnabled {
            next = Swift.min(next, linkDueAt(index), table[index].lookUpDueAt, restartNoticeDueAt(index))
            next = Swift.min(next, repeatedPongDueAt(index), table[index].requestDueAt, table[index].donorDueAt)
            next = Swift.min(next, table[index].life.probeDueAt, table[index].life.silentAt)
        }
        for capability in capabilities {
            next = Swift.min(next, syncDueAt(capability))
        }
        return next == .max ? nil : next
    }

    public mutating func tick(at now: Instant) {
        self.now = now
        guard isStarted, isEnabled else { return }
        for index in table.indices where table[index].isEnabled {
            if table[index].lookUpDueAt <= now.nanoseconds {
                table[index].lookedUpAt = now.nanoseconds
                actions.append(.resolve(table[index].id, table[index].url))
            }
            tickLink(index)
            sendRestartNoticeIfDue(to: index)
            repeatPongIfDue(to: index)
            askAgainForCapabilitiesIfDue(index)
            showDonorIfDue(to: index)
            tickDoubt(index)
        }
        for index in capabilities.indices { tickSync(index) }
        repeatTags()
        settle()
        updateAnnouncement()
    }

    /// Updates the routes after links changed, and reports nodes that became reachable or unreachable.
    mutating func settle() {
        guard routesAreStale else { return }
        routesAreStale = false
        routes = Routes(table)
        doubtRoutes()
        var up: [Int] = []
        for index in table.indices {
            let isReachable = routes.hop(at: index) != nil
            guard table[index].isReachable != isReachable else { continue }
            table[index].isReachable = isReachable
            actions.append(.event(isReachable ? .nodeUp(table[index].id) : .nodeDown(table[index].id)))
            if isReachable { up.append(index) } else { nodeWentDown(index) }
        }
        for index in up { nodeCameUp(index) }
        updateAnnouncement()
    }

    mutating func nodeCameUp(_ index: Int) {
        announcePendingTags(to: index)
        requestPendingSyncs()
    }

    mutating func nodeWentDown(_ index: Int) {
        let id = table[index].id
        table[index].forgetCapabilities()
        served.removeAll { $0.offer.node == id }
        syncDonorLost(id)
    }

    /// Counts a refused packet, and reports it as an event unless there were too many reports recently.
    mutating func note(_ refusal: Refusal) {
        // The server passes on the packets of all its peers, which such a member does not know.
        if configuration.sharesID, [.unknownNode, .namesUnknownNode].contains(refusal.reason) { return }
        refusals.count(refusal.reason, node: table.index(of: refusal.node) == nil ? nil : refusal.node)
        // Outdated updates are not reported: flooding always produces some, because packets arrive on several paths.
        guard refusal.reason != .staleUpdate else { return }
        guard refusals.reports.allows(at: now) else {
            refusals.unreported &+= 1
            return
        }
        var refusal = refusal
        refusal.unreported = refusals.unreported
        refusals.unreported = 0
        actions.append(.event(.refused(refusal)))
    }
}
