import BINMessages
import BINTransport
import BINWire
import Logging
import NIOCore
import Synchronization

/// A gossip member that the runner plays. It answers heartbeats, and otherwise sends only the packets of test cases.
final class GossipConversation: Sendable {
    /// The Unix time at which the runner's member started. Members that exist only in test packets have the same start
    /// time.
    let generation: Int32
    /// Receives and sends the member's TCP packets. `datagrams` does this for UDP.
    private let streams: ScriptedNode
    private let datagrams: UDPTransport
    private let address: SocketAddress
    private let statedNode = Mutex<Int32>(0)
    private let inventedMembers = Atomic<Int32>(0)
    private let sequence = Atomic<Int32>(0)

    private init(_ streams: ScriptedNode, _ datagrams: UDPTransport, address: SocketAddress) {
        self.streams = streams
        self.datagrams = datagrams
        self.address = address
        generation = Int32(clamping: streams.target.unixTime())
    }

    /// Returns a member that listens for datagrams and TCP connections on the same port.
    static func listening(_ target: ConformanceTarget) async throws -> GossipConversation {
        var target = target
        // ScriptedNode needs a supported release. Gossip packets are the same in all releases.
        target.release = Release(4, 0, 0)
        let streams = try await ScriptedNode.listening(0, target)
        do {
            return GossipConversation(
                streams, try await bind(streams.host, streams.port),
                address: try SocketAddress(ipAddress: target.endpoint.host, port: target.endpoint.port))
        } catch {
            throw ConformanceFault(description: "cannot listen on \(target.host): \(SocketFailure(error))")
        }
    }

    private static func bind(_ host: String, _ port: Int) async throws -> UDPTransport {
        var configuration = UDPTransport.Configuration()
        configuration.logger = Logger(label: "conformance") { _ in SwiftLogNoOpLogHandler() }
        return try await UDPTransport.bind(
            to: BINEndpoint(.udp, host: host, port: port), configuration: configuration)
    }

    var target: ConformanceTarget { streams.target }
    var log: PacketLog { streams.log }

    /// The node id that the target states in its packets.
    var targetNode: Int32 { statedNode.withLock { $0 } }

    /// The node id of the runner's member.
    var node: Int32 { target.node }

    /// Returns an id for a new member that the target does not know.
    func newMember() -> Int32 { target.node + inventedMembers.add(1, ordering: .relaxed).newValue }

    func nextSequence() -> Int32 { sequence.add(1, ordering: .relaxed).newValue }

    /// Keeps the runner's member running until `body` returns.
    func whileRunning(_ body: @escaping @Sendable () async throws -> Void) async throws {
        try await streams.whileRunning(with: datagrams, answering: answerHeartbeat, body)
    }

    @Sendable private func answerHeartbeat(_ packet: ReceivedPacket) async {
        guard let request = packet.message(HeartbeatRequest.self, in: .a) else { return }
        var heartbeat = Heartbeat()
        heartbeat.sequence = request.sequence
        heartbeat.generation = generation
        try? await send(self.packet(heartbeat))
    }

    /// Introduces the runner's member to the target.
    /// - Throws: ``ConformanceFault`` if the target does not answer.
    func begin() async throws {
        var delta = GossipDelta()
        var texts = TextArena()
        delta.news = [update(of: node, version: 1, [(1, "url", streams.url)], &texts)]
        // Tries repeatedly, because `digest` sends a datagram, which may overtake the DELTA on TCP.
        for _ in 0..<10 {
            try await send(try packet(delta, texts, to: 0), overTCP: true)
            try await Task.sleep(for: .milliseconds(200))
            guard let known = try await digest(to: 0) else { break }
            if known[node] != nil { return }
        }
        throw ConformanceFault(
            description: "\(target.endpoint) does not accept node \(node) at \(streams.url) as a gossip member")
    }

    func packet<Body: Message>(
        _ message: Body, _ texts: TextArena = TextArena(), to destination: Int32? = nil, from source: Int32? = nil,
        cluster: Int32? = nil
    ) throws -> [UInt8] where Body.Layout == GossipLayout {
        let routing = Routing(
            cluster: cluster ?? target.cluster, source: source ?? node, destination: destination ?? targetNode)
        return try message.packet(texts, in: .a, routing)
    }

    /// Sends a packet over UDP, or over TCP if it is longer than 1,400 bytes.
    func send(_ packet: [UInt8], overTCP: Bool = false) async throws {
        if overTCP || packet.count > 1400 {
            try await streams.send(packet)
        } else {
            try await datagrams.send(packet, to: address)
        }
    }

    /// Sends a message. Returns the first non-nil result of `match` for a received packet; nil if none arrives in time.
    func send<Body: Message, Value>(
        _ message: Body, _ texts: TextArena = TextArena(), to destination: Int32? = nil,
        awaiting match: (ReceivedPacket) -> Value?
    ) async throws -> Value? where Body.Layout == GossipLayout {
        let count = log.count
        try await send(try packet(message, texts, to: destination))
        return try await log.first(after: count, within: target.promptness, match)
    }

    func sendFromOtherAddress(_ packet: [UInt8]) async throws {
        let other = try await Self.bind(target.host(at: 1), 0)
        try await other.send(packet, to: address)
        other.close()
    }

    /// - Parameter later: the start time of the member, in seconds after that of the runner's member.
    func update(
        of node: Int32, version: Int32, incarnation: Int32 = 0, status: Int32 = 0, later: Int32 = 0, base: Int32 = 0,
        floor: Int32 = 0, _ entries: [(version: Int32, key: String, value: String)], _ texts: inout TextArena
    ) -> GossipNews {
        var update = GossipNews()
        update.knowledge.node = node
        update.knowledge.generation = generation &+ later
        update.knowledge.version = version
        update.knowledge.incarnation = incarnation
        update.knowledge.status = status
        update.base = base
        update.floor = floor
        update.entries = entries.map { version, key, value in
            var entry = GossipEntry()
            entry.version = version
            entry.key = texts.add(key)
            entry.value = texts.add(value)
            return entry
        }
        return update
    }

    /// Returns a SUMMARY that differs from the target's state. The target answers it with a complete DIGEST.
    func differingSummary(_ texts: inout TextArena) -> GossipSummary {
        var summary = GossipSummary()
        var range = GossipRangeSums()
        range.sums = texts.add(String(repeating: "?", count: 128))
        summary.ranges = [range]
        return summary
    }

    /// Returns the target's knowledge about all members, by node id; nil if the target does not answer.
    func digest(to destination: Int32? = nil) async throws -> [Int32: GossipKnowledge]? {
        var texts = TextArena()
        let summary = differingSummary(&texts)
        // Tries three times, because datagrams can get lost.
        for _ in 0..<3 {
            let answer = try await send(summary, texts, to: destination) { packet in
                packet.message(GossipDigest.self, in: .a).map { ($0.members, packet.routing?.source) }
            }
            guard let (members, source) = answer else { continue }
            if let source { statedNode.withLock { $0 = source } }
            return Dictionary(members.map { ($0.node, $0) }) { first, _ in first }
        }
        return nil
    }
}
