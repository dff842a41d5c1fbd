import BINCluster
import BINMember
import BINMessages
import BINTransport
import BINWire
import Scheduling
import Synchronization

/// Sends packets as a member of the receiver's cluster. Each packet gets a new routing trailer.
final class MemberRoute: DeliveryRoute {
    let framing: Framing
    private let delivery: PacketDelivery.Configuration
    private let session: ClusterSession
    private let target: Int32
    private let maximumLength: Int
    /// The packets to send next. Passing them to the node together is much faster than one by one.
    private let kept = Mutex<[[UInt8]]>([])
    private let sent = Atomic<Int>(0)
    private let crashGuard = SharedValue(CrashGuard())
    private let hasListened = Atomic(false)

    init(_ delivery: PacketDelivery.Configuration, _ member: MemberConfiguration, framing: Framing) throws {
        guard let target = member.nodes.first?.node else { throw SendFailure.unknownNode }
        self.framing = framing
        self.delivery = delivery
        self.target = target
        maximumLength = try Dialect(member.release).maximumLength
        var configuration = ClusterNode.Configuration(member: member)
        configuration.window = delivery.window
        configuration.sendsDirectly = true
        configuration.logger = delivery.sender.logger
        configuration.compression = delivery.sender.compression
        configuration.observePacket = { [crashGuard] packet, header, _ in
            crashGuard.act { $0.learn(from: packet, header) }
        }
        #if TLS
            configuration.tls = delivery.sender.tls
        #endif
        session = try ClusterSession(configuration)
    }

    func run(_ feed: @escaping @Sendable () async -> Bool) async -> PacketDelivery.Outcome {
        var outcome = PacketDelivery.Outcome()
        do {
            try await session.run { [target, delivery] node in
                try await node.reach(target, directly: true, within: delivery.answerTimeout)
                // The target announces its capabilities shortly after the link has come up.
                if delivery.sender.compression != nil { _ = try? await node.settle(target) }
                if await feed() { try await node.confirmAll(of: target) }
            }
        } catch {
            outcome.failure = "\(error)"
        }
        outcome.sent = sent.load(ordering: .relaxed)
        return outcome
    }

    nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError) {
        let body = try withoutTrailer(packet)
        guard packet.count <= maximumLength else { throw .tooLong(length: packet.count, maximum: maximumLength) }
        let count = kept.withLock { kept in
            kept.append(body)
            return kept.count
        }
        if count == 100 { try await flush() }
    }

    nonisolated(nonsending) func flush() async throws(SendError) {
        var packets = kept.withLock { exchange(&$0, with: [])[...] }
        let count = packets.count
        defer { sent.wrappingAdd(count - packets.count, ordering: .relaxed) }
        do throws(NodeError) {
            try await session.node.sendPaced(&packets, to: target)
        } catch {
            throw .failed(TransportError(.packetsLost, "\(error)"))
        }
    }

    func informedGuard() async -> CrashGuard {
        // By default, servers broadcast five times a second.
        if !hasListened.exchange(true, ordering: .relaxed) { try? await Task.wait(for: .seconds(1)) }
        return crashGuard.act { $0 }
    }

    /// Returns the packet without its routing trailer, because the member appends a new one.
    private func withoutTrailer(_ packet: [UInt8]) throws(SendError) -> [UInt8] {
        let bytes = packet.span.bytes
        do throws(WireError) {
            let opened = try OpenedPacket(bytes, PacketHeader(datagram: bytes, framing: framing))
            guard framing == .v2_3 else { return packet }
            // Messages about links and topology have no trailer. Only the member itself may send them.
            guard opened.routing != nil else { throw WireError(.valueOutOfRange, at: 12) }
            return try Routing.removed(from: packet)
        } catch {
            throw .refused(error)
        }
    }
}
