import BINWire
import NIOCore
import NIOPosix
import Synchronization

/// Sends the packets of a ``PacketSender`` over UDP.
final class DatagramOutlet: PacketOutlet {
    private let socket: UDPTransport
    private let target: DatagramTarget
    private let peer: Mutex<(address: SocketAddress, found: NIODeadline)>

    static let cannotAcknowledge = TransportError(
        .invalidConfiguration, "acknowledged delivery needs TCP or TLS, not UDP")

    /// The time after which a name is looked up again.
    private static let nameLifetime = TimeAmount.seconds(5)

    init(_ sender: PacketSender) async throws {
        var configuration = UDPTransport.Configuration()
        configuration.framing = sender.framing
        configuration.compression = sender.compression
        configuration.logger = sender.logger
        configuration.limits.unreadBytes = TransportLimits().unreadBytes
        configuration.peer = sender.target.hostAndPort
        let target = DatagramTarget(sender.target, from: sender.source)
        let address = try await NIOThreadPool.singleton.runIfActive { try target.choose(keeping: nil) }
        let isIPv6 = address.protocol == .inet6
        if isIPv6 { configuration.isIPv6Only = false }
        let host = sender.source?.ipAddress ?? (isIPv6 ? "::" : "0.0.0.0")
        socket = try await UDPTransport.bind(
            to: BINEndpoint(.udp, host: host, port: sender.source?.port ?? 0), configuration: configuration,
            eventLoopGroup: SocketThread.loops)
        self.target = target
        peer = Mutex((address, .now()))
    }

    nonisolated(nonsending) func run(_ feed: nonisolated(nonsending) () async -> Void) async -> OutletReport {
        async let receiving: Void = socket.serve()
        await feed()
        var report = OutletReport()
        do { try await socket.flush() } catch {
            report.failure =
                if case .failed(let reason) = error { reason } else { TransportError(error.code, "\(error)") }
        }
        socket.close()
        try? await receiving
        report.sent = socket.counters.value(.packetsSent)
        return report
    }

    nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError) {
        var (address, found) = peer.withLock { $0 }
        if target.isName, .now() - found > Self.nameLifetime {
            // While the name cannot be resolved, its last address is the best guess.
            let chosen = try? await NIOThreadPool.singleton.runIfActive { [target, address] in
                try target.choose(keeping: address)
            }
            address = chosen ?? address
            peer.withLock { $0 = (address, .now()) }
        }
        try await socket.send(packet, to: address)
    }

    nonisolated(nonsending) func waitForDelivery() async throws(SendError) { throw .failed(Self.cannotAcknowledge) }

    var deliveredCount: Int { 0 }
    var counters: TransportCounters { socket.counters }
    var repliesInbox: PacketInbox { socket.packets }
}
