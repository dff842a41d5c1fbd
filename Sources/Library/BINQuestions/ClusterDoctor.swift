public import BINAnalysis
import BINCapture
public import BINManagement
public import BINMessages
public import BINNode
import BINReplica
package import BINSources
import BINTransport
package import BINWire
import ClusterProtocol
import Synchronization

/// Observes a live cluster: as a member without data, and through the management interfaces of its servers.
///
/// ```swift
/// let doctor = ClusterDoctor(configuration)
/// let findings = try await doctor.run {
///     try await doctor.look(for: .seconds(30))
///     return doctor.cluster.findings()
/// }
/// ```
///
/// The member takes no pings and attracts no routes, but its arrival makes servers sync their dialogs (DL-35).
public final class ClusterDoctor: Sendable {
    public struct Configuration: Sendable {
        public var cluster: Int32
        /// The member that observes; nil to use only the management interfaces.
        public var member: ClusterNode.Configuration?
        /// The release of all nodes; nil to detect it.
        public var release: Release?
        /// The management interfaces of servers, by node id.
        public var servers: [Int32: ManagementClient] = [:]
        /// Whether ``compareData()`` also reads the data of a cluster with one node, where there is nothing to compare.
        public var readsSingleNode = false
        /// The timeout for reaching the first node.
        public var timeout: Duration = .seconds(20)
        /// The servers whose traffic and data are read if there is no member.
        package var group: ServerGroup?
        /// Receives the data and the changes of ``group``, as the packets that a member would get.
        package var receiver: PassiveLook.Receiver?
        /// Learns of each read of all data.
        package var schedule = SyncSchedule()

        public init(cluster: Int32) { self.cluster = cluster }

        /// Creates the configuration for asking the servers of a group, also those with an id that have not answered yet.
        package init(cluster: Int32, asking group: ServerGroup) throws {
            self.cluster = cluster
            self.group = group
            for server in group.servers where server.clusters[cluster] != nil || server.clusters.isEmpty {
                guard let id = server.id else { throw ServerFailure("\(server.client): \(Server.withoutClusterer)") }
                servers[id] = server.client
            }
            for case ((let id?, let client), _) in group.failures where servers[id] == nil { servers[id] = client }
        }

        /// The endpoint at which the member listens.
        package var address: IPEndpoint {
            let url = member?.member.url
            return IPEndpoint(
                url.flatMap { IPAddress($0.host) } ?? IPAddress(127, 0, 0, 1), port: UInt16(clamping: url?.port ?? 0))
        }
    }

    let configuration: Configuration
    private let session: ClusterSession?
    let observer: SharedValue<LiveClusterObserver>
    package let passive: PassiveLook?
    private let silentServers = Mutex<[Int32: ManagementError]>([:])

    private let failure = Mutex<SessionError?>(nil)

    package static let capabilities = ReplicaChunks.Subject.allCases.map(\.capability)

    /// - Throws: see ``BINNode/ClusterNode/init(_:handlers:others:)``.
    public init(_ configuration: Configuration) throws {
        self.configuration = configuration
        let neighbours = configuration.member?.member.nodes.map(\.node) ?? []
        let observer = SharedValue(
            LiveClusterObserver(
                cluster: configuration.cluster, node: configuration.member?.member.node ?? 0,
                address: configuration.address,
                release: configuration.release, namedNodes: Set(configuration.servers.keys).union(neighbours),
                at: .now))
        self.observer = observer
        for case ((let id?, let client), let error) in configuration.group?.failures ?? [] {
            observer.act { $0.noteSilence(of: id, reason: "\(client): \(error)", at: .now) }
        }
        passive = (configuration.member == nil ? configuration.group : nil).map {
            PassiveLook($0, cluster: configuration.cluster, observer, configuration.receiver)
        }
        guard var node = configuration.member else {
            session = nil
            return
        }
        node.member.capabilities = ClusterDoctor.capabilities.map { name in
            // Not announced. The member gets live packets in any case (CL-79).
            var capability = CapabilityConfiguration(WireName(name))
            capability.delaysLivePackets = false
            return capability
        }
        node.member.tags = []
        node.member.isSeed = false
        node.member.attractsRoutes = false
        node.member.takesPings = false
        // No route leads through the member, so it may misread some messages.
        node.member.allowsMisreading = true
        node.member.timing.syncTimeout = .seconds(MemberHistory.syncTimeout)
        let observe = node.observePacket
        node.observePacket = { packet, header, source in
            observe?(packet, header, source)
            observer.act { $0.receive(packet, header, from: source, at: .now) }
        }
        session = try ClusterSession(node, handlers: ClusterDoctor.capabilities.map(DiscardedData.init))
    }

    /// The cluster as observed so far.
    public var cluster: ObservedCluster {
        observer.act { observer in
            if session == nil { observer.advance(to: .now) }
            return observer.cluster()
        }
    }

    /// The nodes, links and findings as observed so far.
    public var picture: ClusterPicture {
        get async { ClusterPicture(cluster, await session?.node.snapshot) }
    }

    /// The events of the member; nil without one.
    public func events() -> AsyncStream<NodeEvent>? { session?.node.events() }

    /// The servers whose management interface did not answer the latest request, with the reason.
    public var silent: [Int32: ManagementError] { silentServers.withLock { $0 } }

    /// The failures of management interfaces whose node is unknown, so that no finding can name it.
    package var unidentified: [String] {
        (configuration.group?.failures ?? []).filter { $0.interface.id == nil }.map {
            "\($0.interface.client): \($0.error)"
        }
    }

    /// What could not be observed, as phrases after "not checked".
    package func blindSpots(of cluster: ObservedCluster, beside findings: [Finding]) -> [String] {
        unidentified + cluster.blindSpots(beside: findings)
            + (passive?.blindSpots ?? [])
    }

    /// The reason why the member reached no node; nil if it reached one.
    public var joinFailure: SessionError? { failure.withLock { $0 } }

    /// Joins the cluster, observes it while `task` runs, and leaves.
    /// - Throws: ``BINNode/SessionError``, or the error of `task`.
    public func run<Result: Sendable>(_ task: @escaping @Sendable () async throws -> Result) async throws -> Result {
        guard let session else { return try await observing(nil, task) }
        return try await session.run { node in try await self.observing(node, task) }
    }

    /// Observes the cluster for a time, and compares the data of its nodes once. Call this inside ``run(_:)``.
    /// Returns at once if neither a node nor a management interface answers.
    /// - Throws: ``BINNode/SessionError/notReached(_:)`` if no node can be reached, and no management interface is known.
    public func look(for duration: Duration) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await Task.sleep(for: duration) }
            if let node = session?.node {
                do {
                    guard try await reachAny(node) else { return group.cancelAll() }
                } catch let error as SessionError where !configuration.servers.isEmpty {
                    // The management interfaces may still answer.
                    failure.withLock { $0 = error }
                    guard try await waitForReport() else { return group.cancelAll() }
                    return try await group.waitForAll()
                }
                group.addTask {
                    // Gives the other nodes time to set up their links to this one.
                    try await Task.sleep(for: min(duration / 4, .seconds(5)))
                    try await self.compareData(node)
                }
            } else {
                guard try await waitForReport() else { return group.cancelAll() }
                group.addTask {
                    // The capture must run before the lists are made, or it would miss the changes in between.
                    try await Task.sleep(for: min(duration, .seconds(1)))
                    try await self.listData()
                }
            }
            try await group.waitForAll()
        }
    }

    private func observing<Result: Sendable>(
        _ node: ClusterNode?, _ task: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        try await withThrowingTaskGroup(of: Result?.self) { group in
            group.addTask {
                try await self.askServers()
                return nil
            }
            group.addTask {
                await self.passive?.watch()
                return nil
            }
            if let node {
                group.addTask {
                    try await self.follow(node)
                    return nil
                }
                group.addTask {
                    try await self.connectToLostNodes(node)
                    return nil
                }
            }
            group.addTask { try await task() }
            defer { group.cancelAll() }
            while let result = try await group.next() {
                if let result { return result }
            }
            throw SessionError.ended
        }
    }

    /// Gets the contacts and dialogs of each node, and compares them.
    public func compareData() async throws {
        if let node = session?.node { try await compareData(node) }
        try await listData()
    }

    private func listData() async throws {
        guard let passive else { return }
        try await configuration.schedule.read {
            try await passive.readData()
            return passive.listFailure.map { ClusterGap($0) }
        }
    }

    // MARK: Management interfaces

    /// Waits until a management interface answers.
    /// - Returns: false if all of them failed.
    private func waitForReport() async throws -> Bool {
        while cluster.live.servers.isEmpty {
            guard silent.count < configuration.servers.count else { return false }
            try await Task.sleep(for: .milliseconds(100))
        }
        return true
    }

    private func askServers() async throws {
        while true {
            // A server that does not answer must not delay the others.
            await withDiscardingTaskGroup { group in
                for (id, server) in configuration.servers { group.addTask { await self.ask(server, id) } }
            }
            try await Task.sleep(for: .seconds(2))
        }
    }

    private func ask(_ server: ManagementClient, _ id: Int32) async {
        // A server answers one request at a time, so a long list would make it look dead.
        guard passive?.isListing != true else { return }
        do throws(ManagementError) {
            let release = try await server.release()
            var report = try await server.report(of: configuration.cluster)
            report.release = release
            if let own = report.node, own != id { throw Server.mismatch(own, claimed: id) }
            observer.act { $0.note(report, of: id) }
            silentServers.withLock { $0[id] = nil }
        } catch {
            guard !Task.isCancelled, passive?.isListing != true else { return }
            observer.act { $0.noteSilence(of: id, reason: "\(server): \(error)", at: .now) }
            silentServers.withLock { $0[id] = error }
        }
    }
}

/// Accepts the data of a sync without storing them. The observer reads them from the packets.
private struct DiscardedData: CapabilityHandler {
    let capability: String

    func receive(_ delivery: Delivery, on connection: PacketConnection?) {}
}
