import BINTransport
import BINWire
import NIOCore
import Synchronization

/// Sends packets over UDP, one per datagram.
final class DatagramRoute: DeliveryRoute {
    let framing: Framing
    private let socket: UDPTransport
    private let peer: SocketAddress
    private let sent = Atomic<Int>(0)

    init(_ delivery: PacketDelivery.Configuration, framing: Framing) async throws {
        self.framing = framing
        peer = try SocketAddress.resolving(delivery.target.host, port: delivery.target.port)
        var configuration = UDPTransport.Configuration()
        configuration.framing = framing
        configuration.logger = delivery.logger
        let host = delivery.source?.ipAddress ?? (peer.protocol == .inet6 ? "::" : "0.0.0.0")
        socket = try await UDPTransport.bind(
            to: BINEndpoint(.udp, host: host, port: delivery.source?.port ?? 0), configuration: configuration)
    }

    func run(_ feed: @escaping @Sendable () async -> Bool) async -> PacketDelivery.Outcome {
        defer { socket.close() }
        _ = await feed()
        return PacketDelivery.Outcome(sent: sent.load(ordering: .relaxed))
    }

    nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError) {
        try await socket.send(packet, to: peer)
        sent.wrappingAdd(1, ordering: .relaxed)
    }
}
