public import BINWire
public import Logging
public import NIOCore
public import NIOPosix
public import ServiceLifecycle
import Synchronization

/// A connection to a peer, and a queue of packets to send. After a failure, the client connects again.
///
/// ``events`` reports each queued packet that was not sent. Packets that the operating system has accepted can still be
/// lost with the connection: see ``ClientEvent/disconnected(_:writtenThrough:confirmedThrough:)``. With
/// ``Configuration/acknowledged``, the client keeps each packet until the peer's consumer has handled it.
public final class TCPClient: Service {
    /// The policy for a full queue or pacing window.
    public enum Overflow: Hashable, Sendable {
        /// Callers wait while the queue is full. `window` also limits the number of unconfirmed packets.
        case wait(window: Int? = nil)
        /// The oldest queued packet is dropped and reported.
        case dropOldest

        var window: Int? { if case .wait(let window) = self { window } else { nil } }
    }

    public struct Configuration: Sendable {
        /// The framing of the peer: 2.2, or 2.3 for all later releases.
        public var framing = Framing.v2_3
        /// Nil sends the packets as they are.
        public var compression: PacketCompression?
        /// Whether compression waits for ``TCPClient/peerAccepts(envelopesWith:)`` on each connection.
        package var negotiatesCompression = false
        /// The local address, with port 0. Use the IP address of this node's listener, because peers check the source
        /// address (TR-4).
        public var localAddress: SocketAddress?
        /// The maximum number of queued bytes, not counting writes in progress (up to 256 KiB).
        public var queuedBytes = 1 << 20
        public var queuedPackets = 65536
        /// What happens when the queue is full.
        public var overflow = Overflow.wait()
        /// Whether to keep each packet until the peer acknowledges it, and to repeat it after a broken connection
        /// (Spec/extensions/ack.md). The peer must have that extension, which OpenSIPS lacks. Up to 4 MiB of written
        /// packets are kept. The acknowledgements take the place of ``writeTimeout``.
        public var acknowledged: Bool {
            get { mode == .acknowledged }
            set { mode = newValue ? .acknowledged : .reportingLosses }
        }
        package var mode = DeliveryMode.reportingLosses
        /// Whether to go on after the first connection has ended or has failed. Otherwise, ``TCPClient/run()`` throws why.
        var reconnects = true
        public var backoff = Backoff()
        public var connectTimeout: Duration = .seconds(5)
        /// How long the peer may leave data unread before the connection is closed. Nil waits for as long as the peer's
        /// host answers, because TCP cannot tell a slow reader from one that has stopped.
        public var writeTimeout: Duration?
        /// The time without progress after which a graceful shutdown stops connecting, sending the queue and waiting for the peer.
        public var drainTimeout: Duration = .seconds(2)
        /// Limits on what the peer sends. By default there is no idle timeout.
        public var limits: TransportLimits
        public var logger = Logger(label: "bin.tcp.client")
        /// The clock for the waits between attempts to connect.
        package var clock: any Clock<Duration> = ContinuousClock()
        /// The random source for the waits between attempts to connect.
        package var random: any RandomNumberGenerator & Sendable = SystemRandomNumberGenerator()
        #if TLS
            /// The certificates for `bins:`.
            public var tls: TLSOptions?
        #endif

        public init() {
            limits = TransportLimits()
            limits.idleTimeout = nil
        }
    }

    public let endpoint: BINEndpoint
    /// The packets received from the peer.
    public let packets: PacketInbox
    /// The events of this client: connections, lost packets and requests for confirmations.
    public let events = ClientEvents()
    public let counters: TransportCounters
    let configuration: Configuration
    let outbox: Outbox
    private let ownsInbox: Bool
    private let eventLoopGroup: any EventLoopGroup
    private let connector: Connector
    /// Set when no further packets are accepted.
    private let stop = StopSignal()
    /// Set when no further packets are sent.
    private let end = StopSignal()
    private let isRunning = Atomic(false)
    /// The first break of a connection that may have lost packets.
    let firstLoss = Mutex<TransportError?>(nil)
    /// The reason why the latest attempt to connect has failed.
    let connectFailure = Mutex<TransportError?>(nil)
    /// The current connection, or the one being opened.
    private let current = Mutex<(channel: any Channel, closing: CloseReasonBox)?>(nil)

    /// Creates a client, which connects when ``run()`` is called.
    /// - Parameters:
    ///   - endpoint: the endpoint of the peer: `bin:`, or `bins:` if the configuration has certificates.
    ///   - inbox: an existing inbox for received packets; nil creates a new one.
    public init(
        _ endpoint: BINEndpoint, configuration: Configuration = Configuration(), inbox: PacketInbox? = nil,
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) throws {
        guard endpoint.transport != .udp else { throw TransportError.wrongTransport(endpoint) }
        guard configuration.framing != .v2_1 else { throw TransportError.wrongFraming }
        if configuration.acknowledged, configuration.framing != .v2_3 || configuration.overflow == .dropOldest {
            throw TransportError(
                .invalidConfiguration,
                "acknowledged delivery needs the framing of 2.3, and a queue that drops no packet")
        }
        self.endpoint = endpoint
        self.configuration = configuration
        self.packets = inbox ?? PacketInbox()
        self.ownsInbox = inbox == nil
        self.eventLoopGroup = eventLoopGroup
        self.counters = TransportCounters(
            transport: endpoint.transport == .bins ? "tls" : "tcp",
            peer: configuration.mode == .perConnection ? "" : endpoint.hostAndPort)
        self.outbox = Outbox(configuration, events: events, counters: counters)
        self.connector = try Connector(
            to: endpoint, configuration, outbox: outbox, inbox: packets, events: events, counters: counters)
    }

    private var logger: Logger { connector.logger }

    /// Queues one packet or, without pacing, several that follow each other. If the queue is full, waits or drops the oldest
    /// packets, as ``Configuration/overflow`` says.
    /// - Parameter unpaced: whether to queue the packet at once, even if the queue or the pacing window is full and
    ///   other callers wait. Use this for PINGs that request a confirmation.
    /// - Returns: the number of the last packet, counted from 1.
    @discardableResult
    public nonisolated(nonsending) func send(
        _ packets: [UInt8], unpaced: Bool = false
    ) async throws(SendError) -> UInt64 {
        try await outbox.send(packets, unpaced: unpaced)
    }

    /// Queues one packet or, without pacing, several that follow each other: either all or none. Does not wait.
    ///
    /// One call for many packets is much faster than one call for each.
    /// - Throws: ``SendError/queueFull`` if ``send(_:unpaced:)`` would have to wait.
    @discardableResult
    public func offer(_ packets: RawSpan) throws(SendError) -> UInt64 {
        try outbox.offer(packets)
    }

    /// Call this when the peer has confirmed all packets up to `number`. This makes room in the pacing window.
    /// With ``Configuration/acknowledged``, the peer does that itself, and the call has no effect.
    public func confirm(through number: UInt64) {
        if !configuration.acknowledged { outbox.handle { $0.confirm(through: number, &$1) } }
    }

    /// Every packet up to this number is confirmed: by the peer's acknowledgements, or by ``confirm(through:)``.
    public var confirmedThrough: UInt64 { outbox.read { $0.confirmedThrough } }

    /// Waits until the peer's consumer has handled the packets. This needs ``Configuration/acknowledged``.
    /// - Parameter number: the number of the last packet to wait for; nil for all that are queued.
    /// - Throws: ``SendError/closed`` if the client ends before that.
    public nonisolated(nonsending) func waitForDelivery(through number: UInt64? = nil) async throws(SendError) {
        try await outbox.waitForDelivery(through: number ?? outbox.read { $0.queue.lastNumber })
    }

    /// The number of packets in the queue, and their size.
    public var queued: (packets: Int, bytes: Int) { outbox.read { ($0.queue.packets, $0.queue.bytes) } }

    /// Every packet up to this number was accepted by the operating system or reported as lost.
    package var writtenThrough: UInt64 { outbox.read { $0.queue.writtenThrough } }

    /// Connects, sends and receives until the task is cancelled. A graceful shutdown first sends the queue, and waits
    /// until the peer has closed its half of the connection, or has acknowledged all packets. See ``Configuration/drainTimeout``.
    /// - Throws: ``SendError/failed(_:)`` if a shutdown could not deliver all packets. Cancellation discards them without an error.
    public func run() async throws {
        try await withGracefulShutdownHandler(operation: serve, onGracefulShutdown: shutdown)
    }

    /// Like ``run()``, but a graceful shutdown has no effect.
    func serve() async throws {
        let sampling = sampleBacklog()
        defer { sampling?.cancel() }
        isRunning.store(true, ordering: .sequentiallyConsistent)
        if stop.isSet { limitDraining() }
        let (failure, loss) = await withTaskCancellationHandler {
            await keepConnected()
        } onCancel: {
            abort()
        }
        let unsent = outbox.handle { $0.finish(&$1) }
        events.finish()
        if ownsInbox { packets.finish() }
        guard !Task.isCancelled else { return }
        if !configuration.reconnects, let failure { throw SendError.failed(failure) }
        if unsent > 0 {
            let fate = configuration.acknowledged ? "were not acknowledged" : "stayed in the queue"
            let reason = failure ?? TransportError(.packetsLost, "the peer did not take them in time")
            throw SendError.failed(reason.prefixed("\(unsent) of the packets for \(endpoint) \(fate)"))
        }
        if let loss { throw SendError.failed(loss) }
    }

    /// Records the gauges each second. Members have metrics of their own.
    private func sampleBacklog() -> RepeatedTask? {
        guard configuration.mode != .perConnection else { return nil }
        let gauges = BacklogGauges(.sender, peer: endpoint.hostAndPort)
        return eventLoopGroup.any().scheduleRepeatedTask(initialDelay: .zero, delay: .seconds(1)) { [outbox] _ in
            let (queued, finished) = outbox.read { ($0.queue.lastNumber, $0.queue.finishedThrough) }
            gauges.record(queued: queued, finished: finished)
        }
    }

    /// Refuses further packets. ``run()`` sends the queue, connecting first if necessary, and then ends. Wait for it.
    public func shutdown() {
        // A stopped outbox ends the connection at once. That end must not look like a break, which leads to a new connection.
        stop.set()
        outbox.handle { $0.stop(&$1) }
        if isRunning.load(ordering: .sequentiallyConsistent) { limitDraining() }
    }

    private var lastProgress: NIODeadline { outbox.read { $0.lastProgress } }

    private func limitDraining(from start: NIODeadline = .now()) {
        eventLoopGroup.any().scheduleTask(deadline: start + TimeAmount(configuration.drainTimeout)) { [weak self] in
            guard let self, !end.isSet else { return }
            let progress = lastProgress
            if configuration.mode != .perConnection, progress > start { limitDraining(from: progress) } else { abort() }
        }
    }

    /// Ends ``run()`` without sending the queue.
    func abort() {
        end.set()
        stop.set()
        if let (channel, closing) = current.withLock({ $0 }) {
            closing.set(.shutdown)
            channel.close(promise: nil)
        }
        outbox.handle { $0.stop(&$1) }
    }

    /// Says whether the peer of the present connection accepts envelopes.
    /// - Parameter routing: the trailer of the envelopes; nil if the peer accepts none.
    package func peerAccepts(envelopesWith routing: Routing?) {
        outbox.handle { $0.changePermission({ $0.negotiated(routing) }, &$1) }
    }

    /// Call this for each disconnection, after forgetting whether the peer accepts envelopes.
    package func acknowledgeBreak() { outbox.handle { $0.changePermission({ $0.acknowledgeBreak() }, &$1) } }

    package var isConnected: Bool { current.withLock { $0?.channel.isActive == true } }

    /// Returns the state of the connection, and replaces one that is stalled.
    package func renewIfStalled() async -> TCPPath {
        guard let channel = current.withLock({ $0?.channel }) else { return .unknown }
        let path = await TCPPath(of: channel)
        if path == .stalled { try? await channel.eventLoop.submit { channel.reset() }.get() }
        return path
    }

    private var hasWork: Bool { !end.isSet && !(stop.isSet && outbox.read { $0.queue.isEmpty }) }

    /// - Returns: why the last attempt to connect failed, and why a connection broke during the shutdown.
    private func keepConnected() async -> (failure: TransportError?, loss: TransportError?) {
        var failure: TransportError?
        var loss: TransportError?
        var backoff = configuration.backoff
        var random = configuration.random
        func pause(_ time: Duration) async {
            guard hasWork else { return }
            // A shutdown ends the pause, and begins again with short ones, because little time is left.
            let wasStopped = stop.isSet
            await (wasStopped ? end : stop).sleep(for: time, clock: configuration.clock)
            if stop.isSet, !wasStopped { backoff.reset() }
        }
        // The local address of a connection whose reset may not have reached the peer.
        var abandoned: SocketAddress?
        while hasWork {
            let closing = CloseReasonBox()
            do {
                let channel = try await connector.connect(on: eventLoopGroup, from: abandoned, closing) { channel in
                    self.current.withLock { $0 = (channel, closing) }
                    if !self.hasWork { throw CancellationError() }
                }
                let (local, began) = (channel.localAddress, ContinuousClock.now)
                if !connector.awaitsOpening { connector.noteConnected(channel) }
                try? await channel.closeFuture.get()
                failure = try noteEnd(closing)
                guard configuration.reconnects else { return (failure ?? closing.end(of: endpoint), nil) }
                if stop.isSet { loss = loss ?? failure }
                let isAbandoned =
                    failure != nil && closing.value == .writeTimeout && configuration.mode != .perConnection
                abandoned = isAbandoned ? local : nil
                let hasDelivered = configuration.acknowledged && .now() - lastProgress < TimeAmount(.now - began)
                if hasDelivered || .now - began >= backoff.resetAfter { backoff.reset() }
                await pause(backoff.next(using: &random))
            } catch {
                noteFailedAttempt()
                let reason = TransportError(error)
                guard configuration.reconnects else { return (reason.prefixed("cannot connect to \(endpoint)"), nil) }
                // Only a peer that stays out of reach can still have the former connection.
                if reason.code != .unreachable { abandoned = nil }
                if reason.code == .acknowledgementsUnsupported { failure = reason }
                guard hasWork else { break }
                var wait = backoff.next(using: &random)
                // An attempt that has timed out was a pause itself.
                if case ChannelError.connectTimeout = error { wait = max(.zero, wait - configuration.connectTimeout) }
                failure = reason
                connectFailure.withLock { $0 = reason }
                if counters.add(.connectsFailed).isWorthALine {
                    logger.notice("cannot connect", metadata: ["reason": "\(reason)"])
                }
                events.post(.connectFailed(reason: reason.description, retryIn: wait))
                await pause(wait)
            }
        }
        return (failure, loss)
    }

    private func noteFailedAttempt() {
        outbox.detach()
        outbox.handle { $0.connectFailed(&$1) }
    }

    /// Reports the end of a connection. Returns an error if it may have lost packets.
    /// - Throws: an error if the connection has never been open, so that it counts as a failed attempt.
    private func noteEnd(_ closing: CloseReasonBox) throws(TransportError) -> TransportError? {
        if let failure = failureToOpen(closing) { throw failure }
        let reason = stop.isSet && closing.value == .peer ? .shutdown : closing.value
        let loss = closing.loss(to: endpoint)
        firstLoss.withLock { $0 = $0 ?? loss }
        outbox.detach()
        outbox.handle { $0.disconnected(reason, loss: loss, &$1) }
        if loss != nil, configuration.mode == .failingAtLoss, stop.isSet { abort() }
        counters.add(.connectionsClosed, reason: reason.rawValue)
        logger.info("disconnected", metadata: ["reason": "\(reason.rawValue)"])
        return loss
    }

    private func failureToOpen(_ closing: CloseReasonBox) -> TransportError? {
        guard connector.awaitsOpening, !closing.wasOpened.load(ordering: .relaxed), closing.value != .tls else {
            return nil
        }
        if let refusal = closing.error as? PeerRefusal {
            return TransportError(.connectionRefused, refusal.description)
        }
        guard !configuration.acknowledged else {
            return TransportError(.acknowledgementsUnsupported, closing.value.lackOfAcknowledgements)
        }
        let causes = "it may be restarting, have reached a limit of connections, or not speak TLS"
        return TransportError(.tlsFailed, "the peer has not finished the TLS handshake; \(causes)")
    }

    /// Uses a channel of the caller in the place of a socket, until it is closed. Fuzz targets call this instead of ``run()``.
    package func use(_ channel: any Channel) throws {
        let closing = CloseReasonBox()
        try connector.set(up: channel, closing)
        channel.closeFuture.whenComplete { _ in
            do { _ = try self.noteEnd(closing) } catch { self.noteFailedAttempt() }
        }
    }
}

extension CloseReason {
    /// The error to report if a connection ends for this reason before its first acknowledgement.
    fileprivate var lackOfAcknowledgements: String {
        switch self {
        case .writeTimeout, .shutdown:
            "the peer does not answer the request for acknowledgements; it may lack the extension"
        case .framing: "the peer's answer to the request for acknowledgements is invalid"
        default: "the peer has closed the connection instead of answering the request for acknowledgements"
        }
    }
}
