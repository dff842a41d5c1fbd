public import BINWire
public import Logging
public import NIOCore

/// Sends packets to one address, over UDP, TCP or TLS.
///
/// ```swift
/// try await PacketSender(to: "tcp:127.0.0.1:5555", compression: .deflate).withConnection { connection in
///     try await connection.send(packet)
/// }
/// ```
///
/// For a service that outlives its receiver, use ``TCPClient`` or ``UDPTransport``.
public struct PacketSender: Sendable {
    /// The way to the receiver. It is valid inside ``PacketSender/withConnection(_:)``.
    public struct Connection: Sendable {
        fileprivate let outlet: any PacketOutlet
        /// The queue of a TCP or TLS connection; nil for other outlets.
        fileprivate let outbox: Outbox?
        /// The packets that the receiver sends back with ``PacketConnection/send(_:)``.
        public let replies: Replies

        /// The replies in batches, and without a limit on the time for which they are left unread.
        package var inbox: PacketInbox {
            outlet.repliesInbox.addReaders(1)
            return outlet.repliesInbox
        }

        /// Queues a packet. Waits while the queue is full.
        /// - Throws: ``SendError/failed(_:)`` once after each broken connection that may have lost earlier packets. This
        ///   packet is then not queued. If the caller goes on, the sender connects again.
        @inlinable @inline(always)
        public nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError) {
            if !queueAtOnce(packet) { try await sendWaiting(packet) }
        }

        /// Queues packets in order, which is faster than one call for each. After an error, the earlier ones are queued.
        public nonisolated(nonsending) func send(_ packets: [[UInt8]]) async throws(SendError) {
            var next = 0
            while next < packets.count {
                let queued = outbox?.queueAtOnce(packets, from: next) ?? 0
                if queued == 0 { try await outlet.send(packets[next]) }
                next += max(1, queued)
            }
        }

        /// Returns false, having done nothing, unless the packet can be queued without waiting and without an error.
        @usableFromInline
        package func queueAtOnce(_ packet: RawSpan) -> Bool { outbox?.queueAtOnce(packet) ?? false }

        @usableFromInline
        func queueAtOnce(_ packet: [UInt8]) -> Bool { queueAtOnce(packet.span.bytes) }

        @usableFromInline
        package nonisolated(nonsending) func sendWaiting(_ packet: [UInt8]) async throws(SendError) {
            try await outlet.send(packet)
        }

        /// Waits until the consumer has handled all packets so far. This needs ``PacketSender/acknowledged``.
        public nonisolated(nonsending) func waitForDelivery() async throws(SendError) {
            try await outlet.waitForDelivery()
        }

        /// The number of packets that the consumer has handled; 0 without ``PacketSender/acknowledged``.
        public var deliveredCount: Int { outlet.deliveredCount }

        public var counters: TransportCounters { outlet.counters }
    }

    public var target: BINEndpoint
    /// Nil sends the packets as they are.
    public var compression: PacketCompression?
    /// Whether a packet counts as delivered only after the consumer has handled it. The sender then repeats the rest after
    /// a broken connection. This needs TCP or TLS, and a receiver with the extension, such as ``PacketListener``.
    public var acknowledged = false
    public var framing = Framing.v2_3
    /// The local address to send from; nil to let the system choose.
    public var source: SocketAddress?
    /// The time after which the sender stops trying to open its first connection.
    public var connectTimeout: Duration = .milliseconds(2500)
    /// The maximum time for replacing a broken connection. At the end, the maximum time without progress of the receiver,
    /// and in a graceful shutdown the maximum time altogether.
    public var drainTimeout: Duration = .seconds(30)
    /// How long the receiver may leave data unread before the connection counts as broken. Nil waits for as long as its
    /// host answers. It has no effect with ``acknowledged``.
    public var writeTimeout: Duration?
    /// Called with each event of a TCP or TLS connection, such as its end.
    public var onEvent: (@Sendable (ClientEvent) -> Void)?
    public var logger = Logger(label: "bin.sender")
    #if TLS
        /// The certificates for `tls:`.
        public var tls: TLSOptions?
    #endif
    /// If set, the sender ends with its first connection, which may be silent for this long.
    package var singleConnection: Duration?
    private var memory: MemorySocket?

    public init(to target: BINEndpoint, compression: PacketCompression? = nil) {
        self.target = target
        self.compression = compression
        logger.logLevel = .warning
    }

    /// - Parameter address: a text such as `udp:10.0.0.7:5555`, `tcp:[::1]:5555` or `tls:example.org:5556`.
    public init(to address: String, compression: PacketCompression? = nil) throws(BINEndpoint.ParsingError) {
        self.init(to: try BINEndpoint(parsing: address), compression: compression)
    }

    /// Creates a sender for a listener of this process, such as one from ``PacketListener/inMemory(configuration:)``.
    public init(to listener: PacketListener) {
        self.init(to: listener.endpoint)
        memory = listener.socket as? MemorySocket
    }

    /// Runs `body`, and returns its result when the consumer has handled all packets. Over UDP, it returns when they have left.
    ///
    /// A graceful shutdown leaves the connection open until `body` has ended.
    /// - Throws: ``SendError/failed(_:)`` if packets were not sent, or if the connection broke; otherwise the error of `body`.
    @discardableResult
    public nonisolated(nonsending) func withConnection<Value>(
        _ body: nonisolated(nonsending) (Connection) async throws -> Value
    ) async throws -> Value {
        let outlet = try await outlet()
        let connection = Connection(
            outlet: outlet, outbox: (outlet as? StreamOutlet)?.outbox, replies: Replies(outlet.repliesInbox))
        var result = Result<Value, any Error>.failure(SendError.closed)
        let report = await outlet.run {
            do { result = .success(try await body(connection)) } catch { result = .failure(error) }
        }
        try Task.checkCancellation()
        guard let reason = report.failure else { return try result.get() }
        // The report has the reason why the connection is closed.
        if case .failure(let error) = result, error as? SendError != .closed { throw error }
        throw SendError.failed(reason)
    }

    package func outlet(_ control: OutletControl = OutletControl()) async throws -> any PacketOutlet {
        let outlet = try await openOutlet(control)
        outlet.repliesInbox.addReaders(0)
        return outlet
    }

    private func openOutlet(_ control: OutletControl) async throws -> any PacketOutlet {
        do {
            if let memory { return MemoryOutlet(self, to: memory) }
            guard target.transport == .udp else { return try StreamOutlet(self, control) }
            guard !acknowledged else { throw DatagramOutlet.cannotAcknowledge }
            return try await DatagramOutlet(self)
        } catch {
            throw SendError.failed(TransportError(error))
        }
    }
}

/// The socket of a ``PacketSender``.
package protocol PacketOutlet: Sendable {
    /// Calls `feed`, and then sends the remaining packets and closes the socket.
    nonisolated(nonsending) func run(_ feed: nonisolated(nonsending) () async -> Void) async -> OutletReport

    nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError)

    nonisolated(nonsending) func waitForDelivery() async throws(SendError)

    var deliveredCount: Int { get }
    var counters: TransportCounters { get }
    var repliesInbox: PacketInbox { get }
}

/// The means by which a command and its outlet end each other.
package struct OutletControl: Sendable {
    /// Returns whether to give up after the next failed attempt to connect.
    package var isStopped: @Sendable () -> Bool = { false }
    /// Called when the outlet has given up, or may have lost packets.
    package var onFailure: @Sendable () -> Void = {}

    package init() {}
}

package struct OutletReport: Sendable {
    package var sent = 0
    package var lost = 0
    /// The first reason why packets may be lost.
    package var failure: TransportError?
}
