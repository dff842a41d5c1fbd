public import BINWire
public import NIOCore
import Synchronization

/// A connection on which packets arrive and answers are sent. A UDP socket has one for each peer.
public final class PacketConnection: Sendable {
    /// An ID that is unique in this process.
    public let id: UInt64
    public let transport: BINEndpoint.Transport
    /// The address of the peer. Its port is that of the peer's listener only if this side opened the connection.
    public let remoteAddress: SocketAddress
    public let localAddress: SocketAddress
    /// The nodes whose packets the peer may send: those that its certificate names (GS-45). A DNS name such as
    /// `node-3.sip.example.com` names node 3.
    ///
    /// Nil allows all nodes. It is nil if certificates are not checked, or if a pinned certificate names no node.
    public var certifiedNodes: Set<Int32>? { certified.withLock { $0 } }
    private let certified = Mutex<Set<Int32>?>(nil)
    /// The number of packets that an acknowledged sender had delivered to an earlier listener, such as one before a restart.
    ///
    /// A consumer that needs the whole stream has missed them. To keep a state, use a replicated table instead.
    public var missedCount: Int { missed.load(ordering: .relaxed) }
    let missed = Atomic(0)
    private let wasClosed = Atomic(false)
    /// The host of the peer (``IPAddress/hostPrefix``).
    let host: IPAddress
    /// The ID under which the inbox counts unread bytes. All peers of a UDP socket share one ID.
    let accountID: UInt64
    private let answer: @Sendable ([UInt8]) async throws(SendError) -> Void
    private let shut: @Sendable () -> Void
    /// Nil for UDP, and in memory.
    private let stream: (any Channel)?

    private static let lastID = Atomic<UInt64>(0)

    package init(
        transport: BINEndpoint.Transport, remote: SocketAddress, local: SocketAddress, accountID: UInt64? = nil,
        stream: (any Channel)? = nil,
        answer: @escaping @Sendable ([UInt8]) async throws(SendError) -> Void,
        close: @escaping @Sendable () -> Void = {}
    ) {
        self.id = Self.lastID.wrappingAdd(1, ordering: .relaxed).newValue
        self.accountID = accountID ?? id
        self.transport = transport
        self.remoteAddress = remote
        self.host = IPAddress(remote).hostPrefix
        self.localAddress = local
        self.answer = answer
        self.shut = close
        self.stream = stream
    }

    func certify(_ nodes: Set<Int32>?) { certified.withLock { $0 = nodes } }

    /// The address of the peer, as text for logs.
    public var peer: String { remoteAddress.logName }

    /// Sends one packet to the peer. Returns when the packet is queued or, for UDP, when the operating system has
    /// accepted it.
    ///
    /// An accepted connection never waits: it refuses the packet if ``TransportLimits/unsentBytes`` would be exceeded.
    public func send(_ packet: [UInt8]) async throws(SendError) {
        try await answer(packet)
    }

    /// Sends whole packets, and waits until the system has accepted them. Closing the connection ends the wait.
    package func write(_ packets: [UInt8]) async throws {
        guard let stream else { return try await answer(packets) }
        try await stream.writeAndFlush(ByteBuffer(bytes: packets)).get()
    }

    package var isOpen: Bool { stream?.isActive ?? !wasClosed.load(ordering: .relaxed) }

    /// Closes the connection without sending its waiting answers.
    package func abort() { if let stream { stream.close(promise: nil) } else { close() } }

    /// Gives the connection a ``ReceiveBuffer`` if the system allows it, or resets the buffer.
    package func setBuffer(isLarge: Bool) async {
        if let stream { await ReceiveBuffer.set(isLarge: isLarge, for: stream) }
    }

    /// Closes the connection. A ``TCPClient`` then reconnects. UDP ignores the call.
    public func close() {
        wasClosed.store(true, ordering: .relaxed)
        shut()
    }
}

extension SocketAddress {
    /// The address and port as text, with brackets around IPv6 addresses.
    package var logName: String { ipAddress == nil ? description : IPEndpoint(self).description }
}
