import BINCluster
public import BINGossip
public import BINMessages
public import BINTransport
import BINWire
public import Logging
import NIOCore
package import Scheduling
public import ServiceLifecycle

/// A running member of the gossip (Spec/extensions/gossip.md): membership, shared state and ownership of flags.
///
/// ```swift
/// var member = GossipConfiguration(cluster: 1, node: 3, url: url)
/// member.neighbours = [neighbour]
/// member.flags = [FlagConfiguration("nat-ping", preferred: [1, 2, 3], policy: .quorum)]
/// var configuration = GossipNode.Configuration(member: member)
/// configuration.memory = "/var/lib/bin/gossip-3"
/// let node = try GossipNode(configuration)
/// try await node.run()
/// ```
///
/// ``BINGossip/GossipMember`` implements the protocol. This type adds sockets, clocks, tasks and the memory file.
public actor GossipNode: Service, MemberNode {
    public struct Configuration: Sendable {
        public var member: GossipConfiguration
        /// The host to listen on; nil for the host in the node's own URL.
        public var listenHost: String?
        /// The path of a file that keeps members, this node's generation and granted leases for the next start (GS-20,
        /// GS-34). Without this file, a restarted node knows only its configured neighbours, and does not vote at first
        /// (GS-35).
        public var memory: String?
        /// Limits on the connections and packets of peers.
        public var limits = TransportLimits.ofMembers
        /// The maximum number of TCP connections that the node opens. Packets that would need another one are dropped.
        public var streams = 256
        /// Whether a ``ClusterNode`` accepts the TCP connections and passes on the gossip packets (`CoexistingNode`).
        package var sharesListener = false
        /// Whether the node tells other members when it shuts down. Otherwise they treat the shutdown like a crash.
        public var leavesAtEnd = true
        /// Whether hosts without a key or certificate may take part. If false, a node without keys and TLS may listen
        /// only on loopback addresses (GS-46).
        public var admitsStrangers = false
        public var logger = Logger(label: "bin.gossip")
        #if TLS
            /// The certificates for `bins:` URLs. Each certificate must name its node: see
            /// ``BINTransport/PacketConnection/certifiedNodes``.
            public var tls: TLSOptions?
        #endif
        #if Sodium
            /// The keys that encrypt all packets; nil for none.
            public var keys: GossipKeys?
            /// Whether members without ``keys`` may also take part. Use this only while you introduce keys, one member
            /// after the other (GS-47).
            public var acceptsUnencrypted = false
        #endif

        /// Receives the encrypted messages that are not packets, with the connection for their answer (AG-3).
        package var takePayload: (@Sendable ([UInt8], PacketConnection) -> Void)?

        public init(member: GossipConfiguration) { self.member = member }

        /// Checks the configuration, and this host's clock.
        /// - Parameter time: the Unix time in seconds.
        /// - Throws: ``BINGossip/GossipFault``, for instance if any host could take part in the gossip.
        public func check(at time: Int64 = NodeClock().now.unixSeconds) throws(GossipFault) {
            try member.check()
            let host = listenHost ?? member.url.host
            let isLoopback = HostAndPort(host, member.url.port).isLoopback
            guard isLoopback || admitsStrangers || isAuthenticated else { throw .exposed(host: host) }
            // Accepts the years 2025 to 2036. Generations are Unix times of 31 bits, which end in 2038.
            guard (1_735_689_600..<2_114_380_800).contains(time) else { throw .wrongClock(unixSeconds: time) }
        }

        private var isAuthenticated: Bool {
            #if Sodium
                if keys != nil, !acceptsUnencrypted { return true }
            #endif
            #if TLS
                if member.url.transport == .bins { return tls?.restrictsPeers == true }
            #endif
            return false
        }
    }

    package let configuration: Configuration
    package let clock = NodeClock()
    package var timer = NodeTimer()
    /// Learn of each event of an outgoing connection, such as its end.
    package nonisolated let connectionEvents = Subscribers()
    let tasks = NodeTasks()
    let hub = NodeEvents<GossipNodeEvent>()
    let changes = NodeEvents<GossipStateChange>()
    let tableChanges = NodeEvents<GossipStateChange>()
    let traffic = NodeEvents<GossipTraffic>()
    let metrics: GossipMetrics
    let memory: GossipMemoryFile?
    /// Why the node has started without the content of its memory file; nil if it has read that, or there was none.
    package nonisolated let memoryFault: GossipMemoryError?
    let connections: PeerConnections
    package let inbox = PacketInbox()
    package var member: GossipMember
    #if Sodium
        var seal: GossipSeal?
        /// The nodes whose last packet was encrypted. Tracked only if ``Configuration/acceptsUnencrypted`` is true.
        var encryptingNodes: Set<Int32> = []
    #endif
    var refusalsReported: [GossipRefusal: Instant] = [:]
    var datagrams: (any DatagramSocket)?
    var resolved: [BINEndpoint: ResolvedHost] = [:]
    var gate = StoreGate<GossipStep>()
    /// The latest content of the memory file, which may not be on disk yet.
    var remembered: [UInt8] = []
    /// The flags that this node has got, but may use only after a write, with their fencing numbers.
    var unusable: [WireName: UInt64] = [:]
    package internal(set) var disk = DiskState()
    /// The time for which a task waits in order to push changes, in nanoseconds.
    var awaitedPush = Int64.max
    package var isStopped = false
    private var isListening = false
    private let handed: AsyncStream<(Delivery, PacketConnection)>
    private let hand: AsyncStream<(Delivery, PacketConnection)>.Continuation

    /// Creates a node. It opens no connections until ``run()`` is called.
    /// - Throws: ``BINGossip/GossipFault`` if the configuration is invalid, ``GossipMemoryError`` if the memory file
    ///   cannot be read or belongs to another node.
    public init(_ configuration: Configuration) throws { try self.init(configuration, needsMemory: true) }

    /// - Parameter needsMemory: if false, the node starts without a memory file that it cannot use, and votes while
    ///   no such file exists. It then waits before it votes, at this start or at the next one (GS-35).
    package init(_ configuration: Configuration, needsMemory: Bool) throws {
        try configuration.check()
        var member = configuration.member
        #if Sodium
            seal = configuration.keys.map { GossipSeal($0, run: .random(in: .min ... .max)) }
            if seal != nil { member.limits.datagramBytes -= GossipSeal.overhead }
        #endif
        self.configuration = configuration
        (handed, hand) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1024))
        let memory = configuration.memory.map { GossipMemoryFile(path: $0, mayBeMissing: !needsMemory) }
        self.memory = memory
        var past: [UInt8]?
        var fault: GossipMemoryError?
        do throws(GossipMemoryError) { past = try memory?.read(of: member.node, in: member.cluster) } catch {
            if needsMemory { throw error }
            fault = error
        }
        memoryFault = fault
        self.member = GossipMember(member, memory: past, seed: UInt64.random(in: .min ... .max), at: clock.now)
        metrics = GossipMetrics(cluster: member.cluster)
        var client = TCPClient.Configuration()
        client.queuedBytes = 2 << 20
        client.backoff = Backoff(initial: .milliseconds(500), maximum: .seconds(5))
        client.connectTimeout = .seconds(3)
        client.writeTimeout = .seconds(10)
        client.drainTimeout = .milliseconds(500)
        client.limits = configuration.limits
        // Gossip has no envelopes, and inflating those of a stranger could delay a lease.
        client.limits.unpacksEnvelopes = false
        client.logger = configuration.logger
        #if TLS
            client.tls = configuration.tls
        #endif
        connections = PeerConnections(client, limit: configuration.streams, inbox: inbox)
    }

    /// Returns a new stream of the events that happen after this call.
    public nonisolated func events() -> AsyncStream<GossipNodeEvent> { hub.stream() }

    /// Returns a new stream of later changes in the shared state of all members, including this node.
    public nonisolated func stateChanges() -> AsyncStream<GossipStateChange> { changes.stream() }

    /// Returns a new stream that describes each packet sent or received after this call.
    public nonisolated func packets() -> AsyncStream<GossipTraffic> { traffic.stream() }

    /// Opens the ports, unless they are open. After a failure, the node cannot be used.
    package func listen() async throws {
        guard !isListening else { return }
        let url = configuration.member.url
        let host = configuration.listenHost ?? url.host
        if configuration.sharesListener {
            connections.send(from: host)
        } else {
            let server = try await connections.listen(on: BINEndpoint(url.transport, host: host, port: url.port))
            tasks.start { try? await server.run() }
        }
        // Datagrams do not use TLS, so a node that requires TLS has no UDP socket (GS-2).
        if url.transport == .bin {
            var socket = UDPTransport.Configuration()
            socket.limits = configuration.limits
            socket.limits.unpacksEnvelopes = false
            socket.receiveBuffer = 256 << 10
            socket.datagramsARead = 8
            socket.logger = configuration.logger
            do {
                let datagrams = try await Current.network.bind(
                    to: BINEndpoint(.udp, host: host, port: url.port), socket, inbox: inbox)
                self.datagrams = datagrams
                tasks.start { try? await datagrams.run() }
            } catch {
                connections.close()
                throw error
            }
        }
        isListening = true
    }

    /// Runs the node until the task is cancelled or a graceful shutdown begins.
    /// - Throws: an error if the node cannot listen.
    public func run() async throws {
        try await listen()
        let url = configuration.member.url
        configuration.logger.info(
            "member of the gossip of cluster \(configuration.member.cluster)",
            metadata: ["node": "\(configuration.member.node)", "url": "\(url)"])
        tasks.start { await self.keepTime() }
        tasks.start { await self.takePackets() }
        tasks.start { await self.takeHanded() }
        await tasks.run { await self.leave() }
    }

    private func leave() async {
        isStopped = true
        stopTimer()
        // Waits up to 2 s for a running write of the memory file. If it is still running then, the file is not written
        // again, because two writes must not overlap.
        for _ in 0..<400 where gate.isWriting { try? await Task.wait(for: .milliseconds(5)) }
        if configuration.leavesAtEnd {
            let now = clock.now
            member.leave(at: now)
            for action in takeActions() {
                switch action {
                case .store(let bytes): if !gate.isWriting { await store(bytes) }
                case .send(let packet): await transmit(packet, answering: nil)
                case .event(let event): take(event, now)
                }
            }
        }
        hub.finish()
        changes.finish()
        tableChanges.finish()
        traffic.finish()
        connections.close()
        datagrams?.close()
        inbox.finish()
        hand.finish()
    }

    package var hasChores: Bool { false }

    package func timePassed() {
        connections.closeIdle(after: .seconds(10))
        repeatFailedWrite()
    }

    package func receive(
        _ bytes: RawSpan, _ header: PacketHeader, from source: PacketSource, at now: Instant,
        on connection: PacketConnection
    ) {
        do throws(GossipRefusal) {
            #if Sodium
                let isEncrypted = (try? OpenedPacket(bytes, header))?.gossipKind == .gossipSealed
                if seal != nil, isEncrypted || !configuration.acceptsUnencrypted {
                    let plain = try seal?.open(bytes, header, at: now) ?? []
                    guard let inner = try? PacketHeader(datagram: plain.span.bytes, framing: .v2_3) else {
                        guard let take = configuration.takePayload, source.isStream else { throw .malformed }
                        return take(plain, connection)
                    }
                    return try take(plain.span.bytes, inner, isEncrypted: true, from: source, at: now, on: connection)
                }
            #endif
            // A node that requires TLS refuses packets from connections without TLS, because anyone could have sent
            // them (GS-2). Such connections lead to neighbours that do not use TLS.
            guard connection.transport == .bins || configuration.member.url.transport != .bins else {
                throw .wrongCertificate
            }
            try take(bytes, header, isEncrypted: false, from: source, at: now, on: connection)
        } catch {
            take(.refused(error), now)
        }
    }

    private func take(
        _ bytes: RawSpan, _ header: PacketHeader, isEncrypted: Bool, from source: PacketSource, at now: Instant,
        on connection: PacketConnection
    ) throws(GossipRefusal) {
        guard let packet = try? OpenedPacket(bytes, header), let sender = packet.routing?.source else {
            throw .malformed
        }
        if let nodes = connection.certifiedNodes, !nodes.contains(sender) { throw .wrongCertificate }
        #if Sodium
            if !isEncrypted {
                encryptingNodes.remove(sender)
            } else if configuration.acceptsUnencrypted, encryptingNodes.count < configuration.member.limits.members {
                encryptingNodes.insert(sender)
            }
        #endif
        note(
            GossipTraffic(
                time: clock.now, isSent: false, kind: packet.gossipKind ?? .other, peer: connection.peer,
                bytes: header.length, isStream: connection.transport != .udp))
        member.receive(bytes, header, from: source, at: now)
        perform(at: now, answering: connection)
    }

    /// Queues a gossip packet from a connection of a ``ClusterNode``. Only the newest 1024 packets are kept.
    nonisolated func offer(_ packet: Delivery, from connection: PacketConnection) {
        hand.yield((packet, connection))
    }

    private func takeHanded() async {
        for await (delivery, connection) in handed {
            if isStopped { return }
            let source = PacketSource(connection)
            receive(delivery.packet.span.bytes, delivery.header, from: source, at: clock.now, on: connection)
            reviewTimer(at: clock.now)
        }
    }
}
