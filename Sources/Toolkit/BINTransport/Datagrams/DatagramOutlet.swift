import BINWire
import NIOCore
import NIOPosix

/// Sends the packets of a ``PacketSender`` over UDP.
struct DatagramOutlet: PacketOutlet {
    private let socket: UDPTransport
    private let peer: SocketAddress

    static let cannotAcknowledge = TransportError(
        .invalidConfiguration, "acknowledged delivery needs TCP or TLS, not UDP")

    init(_ sender: PacketSender) async throws {
        peer = try await NIOThreadPool.singleton.runIfActive {
            try SocketAddress.resolving(sender.target.host, port: sender.target.port)
        }
        var configuration = UDPTransport.Configuration()
        configuration.framing = sender.framing
        configuration.compression = sender.compression
        configuration.logger = sender.logger
        let host = sender.source?.ipAddress ?? (peer.protocol == .inet6 ? "::" : "0.0.0.0")
        socket = try await UDPTransport.bind(
            to: BINEndpoint(.udp, host: host, port: sender.source?.port ?? 0), configuration: configuration)
    }

    nonisolated(nonsending) func run(_ feed: nonisolated(nonsending) () async -> Void) async -> OutletReport {
        defer { socket.close() }
        await feed()
        var report = OutletReport()
        do { try await socket.flush() } catch {
            report.failure =
                if case .failed(let reason) = error { reason } else { TransportError(error.code, "\(error)") }
        }
        report.sent = socket.counters.value(.packetsSent)
        return report
    }

    nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError) {
        try await socket.send(packet, to: peer)
    }

    nonisolated(nonsending) func waitForDelivery() async throws(SendError) { throw .failed(Self.cannotAcknowledge) }

    var deliveredCount: Int { 0 }
    var counters: TransportCounters { socket.counters }
}
