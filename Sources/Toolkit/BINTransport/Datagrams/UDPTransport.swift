public import BINWire
public import Logging
public import NIOCore
public import NIOPosix
public import ServiceLifecycle
import Synchronization

/// A UDP socket with one packet per datagram, for any number of peers: servers of release 2.1, or gossip members.
///
/// A datagram that is not exactly one packet is dropped and counted in ``TransportMetric/packetsRefused``. If the
/// consumer is slow, the system drops datagrams, which ``TransportMetric/packetsLost`` counts on Linux. If SwiftNIO closes
/// the socket after an error, this transport opens it again with the same address.
public final class UDPTransport: Service {
    public struct Configuration: Sendable {
        public var framing = Framing.v2_3
        /// Whether to detect the framing of each datagram. Sent packets still use ``framing``.
        public var detectsFraming = false
        /// Nil sends the packets as they are. Otherwise `send` may return before they are sent, and the next `send`,
        /// ``UDPTransport/flush()`` or the end of ``UDPTransport/run()`` throws their error.
        public var compression: PacketCompression?
        /// Limits on what peers send. The unread limits apply to all peers together; those for connections are ignored.
        public var limits: TransportLimits
        /// The maximum size of a sent datagram in bytes, at most 65,507.
        public var maximumDatagram = Framing.maximumDatagram
        /// The requested size of the receive buffer in bytes. The system may grant less.
        public var receiveBuffer = 8 << 20
        /// The maximum number of datagrams that are read before other sockets of the event loop have their turn.
        package var datagramsARead = 128
        /// The maximum number of unsent bytes. When it is exceeded, further packets are refused.
        public var unsentBytes = 8 << 20
        /// The maximum number of peers that are remembered with their packet rates. Beyond it, all are forgotten.
        package var trackedAddresses = 4096
        /// Whether a socket at `[::]` leaves IPv4 to another one; nil for the setting of the system.
        var isIPv6Only: Bool?
        /// The dimension `peer` of the metrics.
        var peer = ""
        public var logger = Logger(label: "bin.udp")

        public init() {
            limits = TransportLimits()
            limits.unreadBytes = 16 << 20
            limits.unreadPackets = 65536
        }
    }

    public let packets: PacketInbox
    public let counters: TransportCounters
    /// The local address. If the endpoint has port 0, this contains the port that the system chose.
    public let localAddress: SocketAddress
    private let socket: Mutex<Socket>
    private let eventLoopGroup: any EventLoopGroup
    private let sender: DatagramSender
    private let ownsInbox: Bool
    private let configuration: Configuration

    private struct Socket {
        var channel: any Channel
        var isClosed = false
    }

    private init(
        channel: any Channel, on eventLoopGroup: any EventLoopGroup, address: SocketAddress, sender: DatagramSender,
        inbox: PacketInbox, ownsInbox: Bool, counters: TransportCounters, configuration: Configuration
    ) {
        self.socket = Mutex(Socket(channel: channel))
        self.eventLoopGroup = eventLoopGroup
        self.localAddress = address
        self.sender = sender
        self.packets = inbox
        self.ownsInbox = ownsInbox
        self.counters = counters
        self.configuration = configuration
    }

    /// Opens the socket. It can send immediately, and it receives after ``run()`` is called.
    /// - Parameter inbox: an existing inbox for received packets; nil creates a new one, which ends with ``run()``.
    public static func bind(
        to endpoint: BINEndpoint, configuration: Configuration = Configuration(), inbox: PacketInbox? = nil,
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) async throws -> UDPTransport {
        guard endpoint.transport == .udp else { throw TransportError.wrongTransport(endpoint) }
        let counters = TransportCounters(transport: "udp", peer: configuration.peer)
        let packets = inbox ?? PacketInbox()
        let sender = DatagramSender(configuration, counters: counters)
        let channel = try await bootstrap(on: eventLoopGroup, configuration, packets, sender, counters)
            .bind(to: .listening(on: endpoint))
            .flatMapErrorThrowing { throw TransportError($0) }
            .get()
        guard let address = channel.localAddress else { throw ChannelError.inappropriateOperationForState }
        try await channel.eventLoop.submit { [sender] in sender.attach(channel) }.get()
        configuration.logger.info("listening", metadata: ["address": "\(address.logName)"])
        let given = try await channel.getOption(.socketOption(.so_rcvbuf)).get()
        if Int(given) < configuration.receiveBuffer {
            configuration.logger.notice(
                "the receive buffer is smaller than requested, bursts of datagrams may be lost (net.core.rmem_max)",
                metadata: ["requested": "\(configuration.receiveBuffer)", "granted": "\(given)"])
        }
        return UDPTransport(
            channel: channel, on: eventLoopGroup, address: address, sender: sender, inbox: packets,
            ownsInbox: inbox == nil,
            counters: counters, configuration: configuration)
    }

    private static func bootstrap(
        on eventLoopGroup: any EventLoopGroup, _ configuration: Configuration, _ packets: PacketInbox,
        _ sender: DatagramSender, _ counters: TransportCounters
    ) -> DatagramBootstrap {
        #if os(Linux)
            // The ``DatagramReader`` reads the others.
            let datagrams: UInt = 1
        #else
            let datagrams = UInt(Swift.max(1, configuration.datagramsARead))
        #endif
        return DatagramBootstrap(group: eventLoopGroup)
            .channelOption(.autoRead, value: false)
            .channelOption(.socketOption(.so_rcvbuf), value: SocketOptionValue(clamping: configuration.receiveBuffer))
            .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 65536))
            .channelOption(.maxMessagesPerRead, value: datagrams)
            .channelOption(
                .writeBufferWaterMark, value: .init(low: configuration.unsentBytes / 2, high: configuration.unsentBytes)
            )
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.closeOnExec()
                    try channel.setIPv6Only(configuration.isIPv6Only)
                    try channel.pipeline.syncOperations.addHandler(
                        DatagramHandler(
                            inbox: packets, configuration: configuration, sender: sender, counters: counters))
                }
            }
    }

    /// Sends one packet and returns when the system has accepted it.
    public func send(_ packet: [UInt8], to peer: SocketAddress) async throws(SendError) {
        try await sender.send([packet], to: peer)
    }

    /// Sends packets in order and with few system calls, and returns when the system has accepted all. If one is
    /// invalid, none is sent. If the system refuses one, it may still send the others.
    public func send(_ packets: [[UInt8]], to peer: SocketAddress) async throws(SendError) {
        try await sender.send(packets, to: peer)
    }

    /// Sends the packets that wait for compression, and returns when the system has accepted them.
    public func flush() async throws(SendError) { try await sender.flush() }

    /// Receives until the task is cancelled, ``close()`` is called or a graceful shutdown begins.
    public func run() async throws {
        try await withGracefulShutdownHandler(operation: serve, onGracefulShutdown: close)
    }

    /// Like ``run()``, but a graceful shutdown has no effect.
    func serve() async throws {
        try await withTaskCancellationHandler(operation: receive, onCancel: close)
        if ownsInbox { packets.finish() }
        try await flush()
    }

    private func receive() async throws {
        while true {
            let (channel, isClosed) = socket.withLock { ($0.channel, $0.isClosed) }
            if isClosed { return }
            try await channel.readUntilClosed()
            await reopen()
        }
    }

    /// Opens the socket again unless ``close()`` was called. Retries, because the address may be missing while its
    /// interface is down.
    private func reopen() async {
        while !socket.withLock({ $0.isClosed }), !Task.isCancelled {
            do {
                let channel = try await Self.bootstrap(on: eventLoopGroup, configuration, packets, sender, counters)
                    .bind(to: localAddress).get()
                try await channel.eventLoop.submit { [sender] in sender.attach(channel) }.get()
                let isClosed = socket.withLock { socket in
                    socket.channel = channel
                    return socket.isClosed
                }
                if isClosed { channel.close(promise: nil) }
                configuration.logger.notice(
                    "reopened the socket", metadata: ["address": "\(localAddress.logName)"])
                return
            } catch {
                configuration.logger.error(
                    "cannot reopen the socket",
                    metadata: ["address": "\(localAddress.logName)", "reason": "\(SocketFailure(error))"])
                try? await Task.sleep(for: .seconds(1))
            }
        }
    }

    /// Sends the packets that wait for compression, reads the datagrams that have arrived, and closes the socket.
    public func close() {
        let channel = socket.withLock { socket in
            socket.isClosed = true
            return socket.channel
        }
        guard let writes = sender.detach() else { return channel.close(promise: nil) }
        writes.whenComplete { _ in channel.close(promise: nil) }
    }
}
