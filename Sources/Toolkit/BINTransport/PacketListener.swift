public import BINWire
import Logging
import NIOCore
public import ServiceLifecycle

/// Receives packets on one address, over UDP, TCP or TLS.
///
/// ```swift
/// let listener = try await PacketListener(on: "udp:127.0.0.1:5555")
/// try await listener.receive { packet in print(packet.count) }
/// ```
public struct PacketListener: Service {
    /// The local address. If port 0 was requested, it has the port that the system chose.
    public let endpoint: BINEndpoint
    let socket: any ListeningSocket
    private let ownsInbox: Bool
    private let logger: Logger
    private let phase: ListenerPhase

    /// - Parameters:
    ///   - address: a text such as `udp:0.0.0.0:5555`, `tcp:[::1]:5555` or `tls:10.0.0.7:5556`.
    ///   - configuration: UDP ignores the settings for connections.
    public init(on address: String, configuration: Configuration = Configuration()) async throws {
        try await self.init(on: BINEndpoint(parsing: address), configuration: configuration, inbox: nil)
    }

    package init(on endpoint: BINEndpoint, configuration: Configuration, inbox: PacketInbox?) async throws {
        let packets = inbox ?? PacketInbox(acknowledgesByItself: !configuration.acknowledges)
        let loops = SocketThread.loops
        let socket: any ListeningSocket
        do {
            socket =
                if endpoint.transport == .udp {
                    try await UDPTransport.bind(
                        to: endpoint, configuration: configuration.datagrams, inbox: packets, eventLoopGroup: loops)
                } else {
                    try await TCPServer.bind(
                        to: endpoint, configuration: configuration.server, inbox: packets, eventLoopGroup: loops)
                }
        } catch {
            throw TransportError(error).prefixed("cannot listen on \(endpoint)")
        }
        let local = socket.localAddress
        let bound = BINEndpoint(endpoint.transport, host: local.ipAddress ?? endpoint.host, port: local.port)
        self.init(socket, at: bound, configuration, ownsInbox: inbox == nil)
    }

    private init(
        _ socket: any ListeningSocket, at endpoint: BINEndpoint, _ configuration: Configuration, ownsInbox: Bool
    ) {
        self.socket = socket
        self.endpoint = endpoint
        self.ownsInbox = ownsInbox
        logger = configuration.logger
        phase = ListenerPhase(drainTimeout: configuration.drainTimeout)
    }

    /// Returns a listener without a socket, for tests. Only ``PacketSender/init(to:)`` with this listener reaches it.
    public static func inMemory(configuration: Configuration = Configuration()) -> PacketListener {
        let endpoint = BINEndpoint(host: "memory", port: 0)
        return PacketListener(MemorySocket(configuration), at: endpoint, configuration, ownsInbox: true)
    }

    public var counters: TransportCounters { socket.counters }

    /// The packets without copies, and with their connections. Use this and ``run()`` instead of `receive`.
    public var packets: PacketInbox { socket.packets }

    /// Calls `body` with each packet, until `body` throws, the task is cancelled or ``close()`` has taken effect.
    ///
    /// A packet counts as delivered when `body` has returned. An error or a cancellation closes the listener at once.
    /// The packets that remain count as ``TransportMetric/packetsLost``, unless their sender will repeat them.
    /// - Throws: the error of `body`; or a ``TransportError`` if closing has lost packets, or if an earlier call has ended the listener.
    public nonisolated(nonsending) func receive(_ body: ([UInt8]) throws -> Void) async throws {
        try await receiveBatches { batch, progress, started in
            var packet: [UInt8] = []
            try handle(batch, progress, &started) { bytes in
                packet.assign(bytes)
                try body(packet)
            }
        }
    }

    /// Like the other `receive`, for a closure that awaits something.
    @_disfavoredOverload
    public nonisolated(nonsending) func receive(_ body: nonisolated(nonsending) ([UInt8]) async throws -> Void)
        async throws
    {
        try await receive(withPeer: { packet, _ in try await body(packet) })
    }

    /// Like `receive`, without copying the packets. Each one is valid only until `body` returns.
    public nonisolated(nonsending) func receiveBorrowed(_ body: (RawSpan) throws -> Void) async throws {
        try await receiveBatches { try handle($0, $1, &$2, body) }
    }

    @inline(always)
    private func handle(
        _ batch: InboundPackets, _ progress: BatchProgress, _ started: inout Int, _ body: (RawSpan) throws -> Void
    ) rethrows {
        try batch.forEach { packet in
            guard !progress.isCancelled, !phase.isOverdue else { return false }
            started &+= 1
            try body(packet)
            progress.handled = started
            return true
        }
    }

    /// Like `receive`, with the connection of each packet, which names the sender and can answer.
    public nonisolated(nonsending) func receive(
        withPeer body: nonisolated(nonsending) ([UInt8], PacketConnection) async throws -> Void
    ) async throws {
        try await receiveBatches { [phase] batch, progress, started in
            var packet: [UInt8] = []
            while started < batch.count, !progress.isCancelled, !phase.isOverdue {
                batch.withPacket(at: started) { bytes, _ in packet.assign(bytes) }
                started += 1
                try await body(packet, batch.connection)
                progress.handled = started
            }
        }
    }

    /// Handles the packets of a batch. It counts in its last argument those that the consumer has got.
    private typealias BatchHandler =
        nonisolated(nonsending) (InboundPackets, BatchProgress, inout Int) async throws ->
        Void

    private nonisolated(nonsending) func receiveBatches(_ handle: BatchHandler) async throws {
        guard phase.beginReceiving() else {
            throw TransportError(.closed, "cannot receive on \(endpoint): the listener is closed")
        }
        var unhandled = 0
        defer { noteUnread(unhandled + (phase.endReceiving() ? packets.unacknowledgedPackets : 0)) }
        let progress = BatchProgress()
        try await withTaskCancellationHandler {
            try await deliver(to: handle, progress, unhandled: &unhandled)
        } onCancel: {
            progress.cancel()
        }
        let left = unhandled + packets.unacknowledgedPackets
        if left > 0, !Task.isCancelled {
            let fault = "the listener on \(endpoint) has closed before its consumer had handled \(left) packets"
            throw TransportError(
                .packetsLost, "\(fault); raise its drainTimeout, or let the senders use 'acknowledged'")
        }
        // A group takes a service that ends before its turn for a failed one. This task may be outside of the group.
        if phase.isShutDown { _ = try? await within(.seconds(1)) { try await gracefulShutdown() } }
    }

    /// - Parameter unhandled: gets the number of packets that the last batch has lost.
    private nonisolated(nonsending) func deliver(
        to handle: BatchHandler, _ progress: BatchProgress, unhandled: inout Int
    ) async throws {
        async let running: Void = serveUntilShutdown()
        while !phase.isOverdue, let batch = await packets.next() {
            var started = 0
            progress.handled = 0
            if batch.count > 1 { batch.receipt?.follow(progress) }
            defer {
                batch.acknowledge(first: progress.handled, ending: progress)
                if batch.receipt?.stream.isAcknowledged != true { unhandled = batch.count - started }
            }
            try await handle(batch, progress, &started)
        }
        try await running
    }

    private func noteUnread(_ count: Int) {
        guard count > 0 else { return }
        counters.add(.packetsLost, count, reason: "unread")
        logger.warning("the consumer has ended before its last packets", metadata: ["lost": "\(count)"])
    }

    /// Accepts packets until the listener is closed. A `ServiceGroup` can call this, and another service `receive`.
    public func run() async throws {
        try await serveUntilShutdown()
        // A group takes a service that ends before its turn for a failed one.
        if phase.isShutDown { try? await gracefulShutdown() }
    }

    private func serveUntilShutdown() async throws {
        try await withGracefulShutdownHandler(operation: serve) {
            phase.noteShutdown()
            close()
        }
    }

    /// Like ``run()``, but a graceful shutdown has no effect.
    package func serve() async throws {
        defer { if ownsInbox { packets.finish() } }
        try await socket.serve()
    }

    /// Stops listening. `receive` still delivers what senders have written, for at most ``Configuration/drainTimeout``.
    /// It then returns, or throws if packets are left that no sender will repeat.
    public func close() {
        phase.noteClosing()
        socket.close()
    }
}

protocol ListeningSocket: Sendable {
    var packets: PacketInbox { get }
    var counters: TransportCounters { get }
    var localAddress: SocketAddress { get }

    func serve() async throws
    func close()
}

extension TCPServer: ListeningSocket {}

extension UDPTransport: ListeningSocket {}
