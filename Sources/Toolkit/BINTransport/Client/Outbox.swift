import BINWire
import NIOCore
import Synchronization

/// Shares a ``SenderState`` between the callers of a ``TCPClient`` and its connection, and performs its actions.
final class Outbox: Sendable {
    private typealias Answer = Result<UInt64, SendError>

    private struct Shared {
        var sender: SenderState
        var callers: [SenderState.Caller: CheckedContinuation<Answer, Never>] = [:]
        /// Makes the present connection ask for its next write.
        var wake: (@Sendable () -> Void)?
    }

    private let framing: Framing
    private let maximumLength: Int
    private let isPaced: Bool
    private let isAcknowledged: Bool
    private let events: ClientEvents
    private let counters: TransportCounters
    private let shared: Mutex<Shared>
    private let lastCaller = Atomic<SenderState.Caller>(0)

    init(_ configuration: TCPClient.Configuration, events: ClientEvents, counters: TransportCounters) {
        framing = configuration.framing
        maximumLength = configuration.limits.maximumPacketLength
        isPaced = configuration.overflow.window != nil
        isAcknowledged = configuration.acknowledged
        self.events = events
        self.counters = counters
        shared = Mutex(Shared(sender: SenderState(configuration)))
    }

    func read<Value: Sendable>(_ body: (borrowing SenderState) -> Value) -> Value {
        shared.withLock { body($0.sender) }
    }

    /// Passes an event to the state, and performs its actions after the lock is released.
    @discardableResult
    @inline(__always)
    func handle<Value: Sendable>(_ event: (inout SenderState, inout SenderState.Actions) -> Value) -> Value {
        var actions = SenderState.Actions()
        let value = shared.withLock { event(&$0.sender, &actions) }
        if actions.wakesWriter || !actions.events.isEmpty || !actions.answers.isEmpty { perform(actions) }
        return value
    }

    private func perform(_ actions: SenderState.Actions) {
        if actions.wakesWriter { shared.withLock { $0.wake }?() }
        for event in actions.events {
            if case .lost(let range, let reason) = event {
                counters.add(.packetsLost, range.count, reason: reason.rawValue)
            }
            events.post(event)
        }
        for (caller, answer) in actions.answers {
            shared.withLock { $0.callers.removeValue(forKey: caller) }?.resume(returning: answer)
        }
    }

    // MARK: Callers

    /// Returns the number of packets; always 1 with pacing, which admits them one by one.
    private func count(_ packets: RawSpan) throws(SendError) -> Int {
        if isAcknowledged { try PacketCheck.refuseEnvelopes(packets) }
        guard isPaced else { return try PacketCheck.count(packets, framing: framing, maximum: maximumLength) }
        try PacketCheck.check(packets, framing: framing, maximum: maximumLength)
        return 1
    }

    /// Returns whether `bytes` are exactly one packet that needs no unpacking.
    @inline(always)
    private func isOrdinary(_ bytes: RawSpan) -> Bool {
        guard framing == .v2_3,
            let header = try? PacketHeader(parsing: bytes, framing: .v2_3, maximumLength: maximumLength)
        else { return false }
        return header.length == bytes.byteCount && !(isAcknowledged && Envelope.isEnvelope(header, bytes))
    }

    /// Returns false, having done nothing, unless a packet can be queued without waiting and without an error.
    func queueAtOnce(_ packet: RawSpan) -> Bool { isOrdinary(packet) && handle { $0.queueAtOnce(packet, &$1) } }

    /// Queues the next packets like that, and returns their number. It holds the lock for about one chunk.
    func queueAtOnce(_ packets: [[UInt8]], from first: Int) -> Int {
        handle { sender, actions in
            var (next, size) = (first, 0)
            while next < packets.count, size < 65536 {
                let packet = packets[next]
                guard isOrdinary(packet.span.bytes), sender.queueAtOnce(packet.span.bytes, &actions) else { break }
                size += packet.count
                next += 1
            }
            return next - first
        }
    }

    func offer(_ packets: RawSpan) throws(SendError) -> UInt64 {
        let count = try count(packets)
        guard let answer = handle({ $0.offer(packets, count: count, unpaced: false, &$1) }) else { throw .queueFull }
        return try answer.get()
    }

    nonisolated(nonsending) func send(_ packets: [UInt8], unpaced: Bool) async throws(SendError) -> UInt64 {
        let count = try count(packets.span.bytes)
        if let answer = handle({ $0.offer(packets.span.bytes, count: count, unpaced: unpaced, &$1) }) {
            return try answer.get()
        }
        return try await wait { $0.send(packets, count: count, for: $1, &$2) }.get()
    }

    nonisolated(nonsending) func waitForDelivery(through number: UInt64) async throws(SendError) {
        guard isAcknowledged else {
            throw .failed(
                TransportError(.invalidConfiguration, "waiting for a delivery needs the option 'acknowledged'"))
        }
        _ = try await wait { $0.awaitDelivery(through: number, for: $1, &$2) }.get()
    }

    /// Passes a request to the state, and waits for its answer.
    private nonisolated(nonsending) func wait(
        for request: (inout SenderState, SenderState.Caller, inout SenderState.Actions) -> Void
    ) async -> Answer {
        let caller = lastCaller.wrappingAdd(1, ordering: .relaxed).newValue
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                shared.withLock { $0.callers[caller] = continuation }
                handle { sender, actions in
                    request(&sender, caller, &actions)
                    // The handler below may have run before the request.
                    if Task.isCancelled { sender.cancel(caller, &actions) }
                }
            }
        } onCancel: {
            handle { $0.cancel(caller, &$1) }
        }
    }

    // MARK: The connection

    func attach(wake: @escaping @Sendable () -> Void) {
        shared.withLock { shared in
            shared.wake = wake
            shared.sender.connected()
        }
    }

    /// Forgets the connection, which would otherwise stay in memory. An event must then tell the state how it has ended.
    func detach() { shared.withLock { $0.wake = nil } }

    /// Returns the next chunks to write.
    ///
    /// Senders take the lock for each packet, so the connection takes it only once per write.
    /// - Parameter written: the part of the last write that the operating system has accepted.
    func beginWrite(after written: (chunks: Int, bytes: Int), at now: NIODeadline) -> SenderState.NextWrite {
        let (packets, next) = handle { sender, actions in
            (sender.endWrites(written.chunks), sender.beginWrite(at: now, &actions))
        }
        count(packets: packets, bytes: written.bytes)
        return next
    }

    /// Call this if the operating system has accepted chunks, and no further write begins.
    func endWrites(_ written: (chunks: Int, bytes: Int)) {
        count(packets: handle { sender, _ in sender.endWrites(written.chunks) }, bytes: written.bytes)
    }

    private func count(packets: Int, bytes: Int) {
        guard packets > 0 else { return }
        counters.add(.packetsSent, packets)
        counters.add(.bytesSent, bytes)
    }
}
