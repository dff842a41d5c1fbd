public import BINCluster
package import BINMessages
public import BINTransport
public import BINWire
public import Logging
import NIOCore
import Scheduling
public import ServiceLifecycle

/// A running member of an OpenSIPS cluster. Connects to the other nodes, and passes their packets to handlers.
///
/// ```swift
/// var member = MemberConfiguration(cluster: 1, node: 10, url: url, release: Release(4, 0, 1))
/// member.nodes = [NodeConfiguration(node: 1, url: neighbour)]
/// let node = try ClusterNode(.init(member: member), handlers: [registrations])
/// try await node.run()
/// ```
///
/// ``BINCluster/ClusterMember`` implements the protocol. This type adds sockets, clocks and tasks.
public actor ClusterNode: Service, MemberNode {
    public struct Configuration: Sendable {
        public var member: MemberConfiguration
        /// The endpoint to listen on; nil to listen on the node's own URL.
        public var listen: BINEndpoint?
        /// Limits on the connections and packets of peers.
        public var limits = TransportLimits.ofMembers
        /// Compresses the packets for those neighbours that also have this option. OpenSIPS servers get them as they are.
        public var compression: PacketCompression?
        /// The maximum number of bytes queued for one peer. When the queue is full, sending fails.
        public var queuedBytes = 32 << 20
        /// The maximum pause between attempts to connect to a peer.
        public var longestReconnect: Duration = .seconds(1)
        /// The maximum number of unconfirmed packets per peer (TR-10), in bulk transfers and in syncs to other nodes.
        public var window = 200
        /// Whether bulk transfers use only the direct link to the receiver. On other routes, a packet can be lost after
        /// the relaying node has confirmed it.
        package var sendsDirectly = false
        /// How long a bulk transfer waits for a peer to confirm packets or to become reachable.
        public var confirmationTimeout: Duration = .seconds(15)
        /// Called when a peer requests a management command that ``BINCluster/Permissions/commands`` allows.
        public var runCommand: (@Sendable (_ command: String, _ parameters: [[UInt8]], _ from: Int32) -> Void)?
        /// Whether `ClusterNode.reach(_:directly:within:)` waits for a node that accepts connections but does not answer.
        /// A server that is starting can be silent for some seconds.
        public var waitsForSilentNodes = true
        /// Called once for each configured node that still has no link to this one shortly after the start.
        public var reportObstacle: (@Sendable (NodeObstacle) -> Void)?
        /// Called with every packet from another node, before it is processed.
        package var observePacket: (@Sendable (_ packet: RawSpan, PacketHeader, _ source: IPAddress) -> Void)?
        package var observer: (any LinkObserver)?
        /// Whether the packets of a busy peer may wait for some milliseconds, so that they are read together.
        package var gathersPackets = false
        public var logger = Logger(label: "bin.node")
        #if TLS
            /// The certificates for `bins:` URLs.
            public var tls: TLSOptions?
        #endif

        public init(member: MemberConfiguration) { self.member = member }
    }

    package let configuration: Configuration
    let handlers: [WireName: any CapabilityHandler]
    let others: (any CapabilityHandler)?
    /// The handler of the previous packet, cached because the next packet often has the same capability.
    var lastReceiver: PacketReceiver?
    package let clock = NodeClock()
    package var timer = NodeTimer()
    /// Wakes the task that replaces stalled connections.
    let renewal = Alarm()
    let tasks = NodeTasks()
    let hub = NodeEvents<NodeEvent>()
    let metrics: NodeMetrics
    let connections: PeerConnections
    package let inbox = PacketInbox()
    package var member: ClusterMember
    /// The latest connections on which each node has sent, if there is an observer.
    var senderConnections: [Int32: [PacketConnection]] = [:]
    /// The connection of the previous packet, if it is among ``senderConnections``.
    var lastConnection: UInt64?
    /// The nodes that have closed the connection from this one, but have not shown that they ended.
    var unexplainedCloses: Set<Int32> = []
    var isPerforming = false
    var pacing: [Int32: PacedPeer] = [:]
    var waits = Waits()
    /// The nodes for which ``Configuration/reportObstacle`` is not called again.
    var reportedObstacles: Set<Int32> = []
    package var isStopped = false
    private var isListening = false

    /// Creates a node. It opens no connections until ``run()`` is called.
    /// - Parameters:
    ///   - handlers: one handler per capability. They get packets even if this node does not announce the capability.
    ///   - others: the handler of all other capabilities. Without it, their packets are counted and dropped.
    /// - Throws: ``BINCluster/ConfigurationFault``, or ``BINTransport/TransportError`` for unusable certificates.
    public init(
        _ configuration: Configuration, handlers: [any CapabilityHandler] = [], others: (any CapabilityHandler)? = nil
    ) throws {
        var configuration = configuration
        configuration.limits.maximumPacketLength = min(
            configuration.limits.maximumPacketLength, try configuration.member.largestPacket)
        // A program with a handler for envelopes unpacks them itself.
        if handlers.contains(where: { $0.capability == Envelope.capability }) {
            configuration.limits.unpacksEnvelopes = false
        }
        configuration.member.acceptsEnvelopes =
            configuration.compression != nil && configuration.limits.unpacksEnvelopes
        self.configuration = configuration
        self.handlers = Dictionary(handlers.map { (WireName($0.capability), $0) }) { $1 }
        self.others = others
        member = try ClusterMember(configuration.member)
        metrics = NodeMetrics(cluster: configuration.member.cluster)
        var client = TCPClient.Configuration()
        client.framing = member.dialect.framing
        (client.compression, client.negotiatesCompression) = (configuration.compression, true)
        client.queuedBytes = configuration.queuedBytes
        client.backoff = Backoff(initial: .milliseconds(100), maximum: configuration.longestReconnect)
        client.writeTimeout = .seconds(30)
        client.drainTimeout = .milliseconds(200)
        // TCP repeats a SYN at growing intervals, so short attempts connect sooner after a cut.
        if configuration.member.followsRecords {
            client.connectTimeout = min(
                client.connectTimeout, max(configuration.member.timing.pingTimeout, .seconds(2)))
        }
        client.limits = configuration.limits
        client.logger = configuration.logger
        #if TLS
            client.tls = configuration.tls
        #endif
        connections = PeerConnections(client, inbox: inbox)
        if configuration.gathersPackets { inbox.allowGathering() }
    }

    /// Returns a new stream of the events that happen after this call.
    public nonisolated func events() -> AsyncStream<NodeEvent> { hub.stream() }

    public var snapshot: ClusterSnapshot { member.snapshot }

    /// Runs the node until the task is cancelled or a graceful shutdown begins.
    /// - Throws: an error if the node cannot listen.
    public func run() async throws {
        try await listen()
        tasks.start { await self.keepTime() }
        tasks.start { await self.takePackets() }
        if configuration.member.followsRecords { tasks.start { await self.renewConnections() } }
        await tasks.run { await self.leave() }
        if let refusal = member.joinRefusal { throw refusal }
    }

    /// Opens the port, unless it is open. After a failure, the node cannot be used.
    package func listen() async throws {
        guard !isListening else { return }
        let server: any StreamListener
        do {
            server = try await connections.listen(on: configuration.listen ?? configuration.member.url)
        } catch {
            // Ends pending calls such as `waitUntilUp`. Only a running node checks their timeouts.
            stop()
            throw error
        }
        configuration.logger.info(
            "member of cluster \(configuration.member.cluster)",
            metadata: ["node": "\(configuration.member.node)", "address": "\(server.localAddress.logName)"])
        isListening = true
        tasks.start { try? await server.run() }
    }

    /// Waits until ``run()`` listens. Returns false if it has failed.
    package func waitUntilListening() async -> Bool {
        while !isListening, !isStopped, (try? await Task.wait(for: .milliseconds(2))) != nil {}
        return isListening
    }

    private func leave() async {
        isStopped = true
        act { $0.leave(at: $1) }
        // Gives peers time to read the last packets before the connections close.
        try? await Task.wait(for: .milliseconds(100))
        stop()
    }

    private func stop() {
        isStopped = true
        stopTimer()
        renewal.ring()
        tasks.stop()
        waits.stop()
        hub.finish()
        connections.close()
        inbox.finish()
    }

    package func batchEnded() {
        configuration.observer?.batchEnded()
        if member.joinRefusal != nil { tasks.stop() }
    }

    package var hasChores: Bool {
        !waits.isEmpty || pacing.values.contains { !$0.isConfirmed } || configuration.observer?.needsTicks == true
    }

    package func timePassed() {
        if configuration.member.followsRecords, !member.silentNodes(at: clock.now).isEmpty { renewal.ring() }
        waits.expire(at: clock.now.nanoseconds)
        repeatQuestions(after: .milliseconds(50))
        reportObstacles()
        if let observer = configuration.observer { act { observer.tick(&$0, at: $1) } }
    }

    package func receive(
        _ bytes: RawSpan, _ header: PacketHeader, from source: PacketSource, at now: Instant,
        on connection: PacketConnection
    ) {
        if member.checkCertificate(naming: connection.certifiedNodes ?? [], of: source, at: now) {
            configuration.observePacket?(bytes, header, source.address)
            noteSender(of: bytes, header, on: connection, at: source.address)
            member.receive(bytes, header, from: source, at: now)
        }
        perform(at: now, answering: connection)
    }
}

/// The reason why an operation of a ``ClusterNode`` failed.
public enum NodeError: Error, Hashable, Sendable, CustomStringConvertible {
    case notSent(SendFailure)
    case notConfirmed(Int32)
    case noReply(Int32)
    case notReached(Int32)
    case notLinked(Int32)
    case notLinkedBack(Int32)
    case cancelled
    case stopped

    public var description: String {
        switch self {
        case .notSent(let failure): failure.sentence
        case .notConfirmed(let node): "node \(node) did not confirm the packets in time"
        case .noReply(let node): "node \(node) did not reply in time"
        case .notReached(let node): "node \(node) was not reachable in time"
        case .notLinked(let node): "the link to node \(node) did not come up in time"
        case .notLinkedBack(let node): "node \(node) did not connect to this node in time"
        case .cancelled: "cancelled"
        case .stopped: "the node has ended"
        }
    }
}

extension SendFailure {
    /// The reason as a phrase for error messages.
    package var sentence: String {
        switch self {
        case .unknownNode: "the node is unknown"
        case .disabled: "the receiver, this node or the capability is disabled"
        case .unreachable: "the node is not reachable"
        case .tooLong: "the packet is longer than the receiver accepts"
        case .notAPacket: "the bytes are not exactly one packet in the framing of the cluster"
        case .notInRelease: "the release of the cluster does not support this operation"
        case .tagNotActive: "the sharing tag of the bridge is not active here"
        case .notAsked: "the node no longer waits for these data"
        }
    }
}

extension MemberConfiguration {
    /// The maximum length of a packet from any node of the cluster, in bytes. It depends on the releases (FR-26).
    fileprivate var largestPacket: Int {
        get throws(ConfigurationFault) {
            var largest = try Dialect(release).maximumLength
            for other in nodes.compactMap(\.release) { largest = max(largest, try Dialect(other).maximumLength) }
            return largest
        }
    }
}
