import BINWire
import NIOCore
import Synchronization

/// The send queue of a ``TCPClient``, shared by its callers and the connection that writes the packets.
final class Outbox: Sendable {
    private struct Waiter {
        let id: UInt64
        let packets: [UInt8]
        let count: Int
        let continuation: CheckedContinuation<Result<UInt64, SendError>, Never>
    }

    private struct State {
        var queue: SendQueue
        var window: PacingWindow?
        var waiters = CircularBuffer<Waiter>()
        var nextWaiter: UInt64 = 0
        var wake: (@Sendable () -> Void)?
        var wakeIsUnderWay = false
        var stopped = false
        /// A loss that the next caller must learn of.
        var interruption: String?
        /// The time at which the peer last acknowledged bytes or packets.
        var lastProgress = NIODeadline.distantPast
        var lastWrite: NIODeadline?
        /// Whether the queue must be written without waiting for further packets.
        var isUrgent = false
        var envelopes: EnvelopePermission
    }

    private let framing: Framing
    private let maximumLength: Int
    private let dropsOldest: Bool
    private let resends: Bool
    private let keepsQueue: Bool
    private let isPaced: Bool
    /// The time for which packets wait to be compressed together.
    private let delay: TimeAmount
    private let events: ClientEvents
    private let counters: TransportCounters
    private let state: Mutex<State>
    private let deliveries = DeliveryWaiters()
    let isAcknowledged: Bool

    init(_ configuration: TCPClient.Configuration, events: ClientEvents, counters: TransportCounters) {
        framing = configuration.framing
        maximumLength = configuration.limits.maximumPacketLength
        isAcknowledged = configuration.acknowledged
        resends = configuration.resendsUncertain || isAcknowledged
        keepsQueue = configuration.keepsQueue || isAcknowledged
        delay = TimeAmount(max(.zero, configuration.compression?.delay ?? .zero))
        self.events = events
        self.counters = counters
        let queue = SendQueue(
            framing: configuration.framing, maximumBytes: configuration.queuedBytes,
            maximumPackets: Swift.max(1, configuration.queuedPackets), keepsWritten: isAcknowledged)
        var window: PacingWindow?
        switch configuration.overflow {
        case .wait(let limit):
            dropsOldest = false
            window = limit.map(PacingWindow.init(limit:))
        case .dropOldest:
            dropsOldest = true
        }
        isPaced = window != nil
        state = Mutex(State(queue: queue, window: window, envelopes: EnvelopePermission(configuration)))
    }

    var queued: (packets: Int, bytes: Int) { state.withLock { ($0.queue.packets, $0.queue.bytes) } }
    var writtenThrough: UInt64 { state.withLock { $0.queue.writtenThrough } }
    var isEmpty: Bool { state.withLock { $0.queue.isEmpty } }
    var isStopped: Bool { state.withLock { $0.stopped } }
    var lastNumber: UInt64 { state.withLock { $0.queue.lastNumber } }
    var confirmedThrough: UInt64 { state.withLock { Self.confirmed($0) } }
    var awaitsConfirmation: Bool { state.withLock { $0.queue.begunThrough > $0.queue.confirmedThrough } }
    var lastProgress: NIODeadline { state.withLock { $0.lastProgress } }

    private static func confirmed(_ state: State) -> UInt64 {
        max(state.queue.confirmedThrough, state.window?.confirmed ?? 0)
    }

    // MARK: Callers

    /// Returns the number of packets; always 1 with pacing, which admits them one by one.
    private func count(_ packets: RawSpan) throws(SendError) -> Int {
        if isAcknowledged { try PacketCheck.refuseEnvelopes(packets) }
        guard isPaced else { return try PacketCheck.count(packets, framing: framing, maximum: maximumLength) }
        try PacketCheck.check(packets, framing: framing, maximum: maximumLength)
        return 1
    }

    func offer(_ packets: RawSpan) throws(SendError) -> UInt64 {
        let count = try count(packets)
        let (admission, effects) = state.withLock { state in
            var effects = Effects()
            return (admit(packets, count, &state, &effects, unpaced: false), effects)
        }
        apply(effects)
        switch admission {
        case .queued(let number): return number
        case .refused(let error): throw error
        case .mustWait: throw .queueFull
        }
    }

    nonisolated(nonsending) func send(_ packets: [UInt8], unpaced: Bool) async throws(SendError) -> UInt64 {
        let count = try count(packets.span.bytes)
        let (admission, id, effects) = state.withLock { state in
            var effects = Effects()
            let admission = admit(packets.span.bytes, count, &state, &effects, unpaced: unpaced)
            state.nextWaiter += 1
            return (admission, state.nextWaiter, effects)
        }
        apply(effects)
        switch admission {
        case .queued(let number): return number
        case .refused(let error): throw error
        case .mustWait: return try await wait(packets, count, id).get()
        }
    }

    private nonisolated(nonsending) func wait(
        _ packets: [UInt8], _ count: Int, _ id: UInt64
    ) async -> Result<UInt64, SendError> {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let (result, effects) = state.withLock { state -> (Result<UInt64, SendError>?, Effects) in
                    var effects = Effects()
                    if Task.isCancelled { return (.failure(.cancelled), effects) }
                    switch admit(packets.span.bytes, count, &state, &effects, unpaced: false) {
                    case .queued(let number): return (.success(number), effects)
                    case .refused(let error): return (.failure(error), effects)
                    case .mustWait:
                        state.waiters.append(Waiter(id: id, packets: packets, count: count, continuation: continuation))
                        return (nil, effects)
                    }
                }
                apply(effects)
                if let result { continuation.resume(returning: result) }
            }
        } onCancel: {
            let waiter = state.withLock { state -> Waiter? in
                guard let index = state.waiters.firstIndex(where: { $0.id == id }) else { return nil }
                return state.waiters.remove(at: index)
            }
            waiter?.continuation.resume(returning: .failure(.cancelled))
        }
    }

    func confirm(through number: UInt64) {
        let effects = state.withLock { state in
            var effects = Effects()
            state.window?.confirm(through: number)
            serveWaiters(&state, &effects)
            return effects
        }
        apply(effects)
    }

    /// Sends the queue without the delay for compression, and waits until the peer has acknowledged a packet.
    nonisolated(nonsending) func waitForDelivery(through number: UInt64) async throws(SendError) {
        guard isAcknowledged else { throw .failed("waiting for a delivery needs the option 'acknowledged'") }
        state.withLock { state -> (@Sendable () -> Void)? in
            guard state.queue.packets > 0, !exchange(&state.isUrgent, with: true) else { return nil }
            return state.wake
        }?()
        try await deliveries.wait(through: number)
    }

    /// Makes the waiting callers throw, or else the next caller.
    func interrupt(because loss: String) {
        let waiters = state.withLock { state in
            if state.waiters.isEmpty { state.interruption = loss }
            return exchange(&state.waiters, with: [])
        }
        for waiter in waiters { waiter.continuation.resume(returning: .failure(.failed(loss))) }
    }

    func changePermission(_ change: (inout EnvelopePermission) -> Void) {
        state.withLock { state in
            let wasGranted = state.envelopes.isGranted
            change(&state.envelopes)
            return wasGranted && !state.envelopes.isGranted ? state.wake : nil
        }?()
    }

    // MARK: Called with the lock held

    /// Actions to perform after the lock is released.
    private struct Effects {
        var wake: (@Sendable () -> Void)?
        var served: [(Waiter, Result<UInt64, SendError>)] = []
        var dropped: ClosedRange<UInt64>?
        var confirmationWanted: UInt64?
    }

    private enum Admission {
        /// The packets are queued. The last one has this number.
        case queued(UInt64)
        case mustWait
        case refused(SendError)
    }

    /// Queues packets unless the caller must wait.
    private func admit(
        _ packets: RawSpan, _ count: Int, _ state: inout State, _ effects: inout Effects, unpaced: Bool
    ) -> Admission {
        if let loss = state.interruption.take() { return .refused(.failed(loss)) }
        if state.stopped { return .refused(.closed) }
        if dropsOldest {
            while !state.queue.hasRoom(for: packets.byteCount, count: count), let number = state.queue.dropOldest() {
                effects.dropped = (effects.dropped?.lowerBound ?? number)...number
            }
        } else if !unpaced {
            guard state.waiters.isEmpty, mayQueue(packets.byteCount, count, state) else { return .mustWait }
        }
        return .queued(append(packets, count, &state, &effects))
    }

    private func mayQueue(_ length: Int, _ count: Int, _ state: State) -> Bool {
        state.queue.hasRoom(for: length, count: count) && state.window?.isOpen != false
    }

    private func append(
        _ packets: RawSpan, _ count: Int, _ state: inout State, _ effects: inout Effects
    ) -> UInt64 {
        let number = state.queue.append(packets, count: count)
        if state.window?.admit(number) == true { effects.confirmationWanted = number }
        // The delay for compression must neither limit the rate, nor hold back a PING.
        if state.envelopes.isGranted, !state.isUrgent,
            state.queue.bytes >= Self.worthAWrite || !state.queue.isHalfEmpty || effects.confirmationWanted != nil
                || PacketCompressor.isUrgent(packets)
        {
            (state.isUrgent, state.wakeIsUnderWay) = (true, false)
        }
        // If a write is in progress, its end triggers the next one.
        if !state.wakeIsUnderWay, state.queue.isIdle, let wake = state.wake {
            state.wakeIsUnderWay = true
            effects.wake = wake
        }
        return number
    }

    private func serveWaiters(_ state: inout State, _ effects: inout Effects) {
        while let waiter = state.waiters.first, mayQueue(waiter.packets.count, waiter.count, state) {
            state.waiters.removeFirst()
            effects.served.append((waiter, .success(append(waiter.packets.span.bytes, waiter.count, &state, &effects))))
        }
    }

    private func apply(_ effects: Effects) {
        effects.wake?()
        if let dropped = effects.dropped { report([dropped], .dropped) }
        if let number = effects.confirmationWanted { events.post(.confirmationWanted(through: number)) }
        for (waiter, result) in effects.served { waiter.continuation.resume(returning: result) }
    }

    private func report(_ ranges: [ClosedRange<UInt64>], _ reason: PacketLossReason) {
        for range in ranges {
            counters.add(.packetsLost, range.count, reason: reason.rawValue)
            events.post(.lost(range, reason))
        }
    }

    // MARK: The connection

    func attach(wake: @escaping @Sendable () -> Void) { state.withLock { $0.wake = wake } }

    func noteProgress() { state.withLock { $0.lastProgress = .now() } }

    /// Takes an ACK. Returns false if its number has fallen, or covers a packet that was never sent (AK-7).
    /// - Parameter resumes: whether this is the first ACK of a connection. Sending then resumes after `number`.
    func acknowledge(through number: UInt64, resumes: Bool) -> Bool {
        let effects = state.withLock { state -> Effects? in
            guard (state.queue.confirmedThrough...state.queue.begunThrough).contains(number) else { return nil }
            var effects = Effects()
            if number > state.queue.confirmedThrough { state.lastProgress = .now() }
            state.queue.confirm(through: number)
            state.window?.confirm(through: number)
            if resumes { state.queue.dropConfirmed() }
            if state.queue.isHalfEmpty || isPaced { serveWaiters(&state, &effects) }
            return effects
        }
        guard let effects else { return false }
        apply(effects)
        deliveries.deliver(through: number)
        return true
    }

    enum NextWrite {
        case chunks([ByteBuffer], EnvelopePermission)
        /// Few bytes are queued. The caller must try again at this time, unless it is woken earlier.
        case later(NIODeadline)
        /// The queue is empty, or too many packets are unconfirmed. The next packet or ACK wakes the caller.
        case nothing
        /// The queue is empty, and accepts no further packets.
        case end
    }

    /// The maximum number of chunks per write.
    private static let chunksPerWrite = 4
    /// The minimum size of an immediate write, in bytes. Smaller writes wait until `gatheringTime`, or the delay for
    /// compression, has passed since the last write, so that one system call sends many packets.
    private static let worthAWrite = 65536
    static let gatheringTime = TimeAmount.microseconds(50)

    /// Returns the next chunks to write.
    ///
    /// Senders take the lock for each packet, so the connection takes it only once per write.
    /// - Parameter written: the part of the last write that the operating system has accepted.
    func beginWrite(after written: (chunks: Int, bytes: Int), at now: NIODeadline) -> NextWrite {
        let (next, packets, effects) = state.withLock { state -> (NextWrite, Int, Effects) in
            var effects = Effects()
            let ended = endWrites(written.chunks, &state)
            state.wakeIsUnderWay = state.queue.packets > 0
            if state.stopped, state.queue.isEmpty { return (.end, ended, effects) }
            guard state.queue.hasWritablePackets else { return (.nothing, ended, effects) }
            let due = state.lastWrite.map { $0 + (state.envelopes.isGranted ? delay : Self.gatheringTime) } ?? now
            guard now >= due || state.queue.bytes >= Self.worthAWrite || state.isUrgent || state.stopped else {
                return (.later(due), ended, effects)
            }
            var chunks: [ByteBuffer] = []
            while chunks.count < Self.chunksPerWrite, let chunk = state.queue.beginWrite() { chunks.append(chunk) }
            (state.lastWrite, state.isUrgent) = (now, state.isUrgent && state.queue.packets > 0)
            // Waiting callers continue only when the queue is half empty, so that each can queue many packets before it
            // waits again.
            if state.queue.isHalfEmpty { serveWaiters(&state, &effects) }
            return (.chunks(chunks, state.envelopes), ended, effects)
        }
        count(packets: packets, bytes: written.bytes)
        apply(effects)
        return next
    }

    /// Call this if the operating system has accepted chunks, and no further write begins.
    func endWrites(_ written: (chunks: Int, bytes: Int)) {
        count(packets: state.withLock { endWrites(written.chunks, &$0) }, bytes: written.bytes)
    }

    /// Returns the number of packets in the chunks.
    private func endWrites(_ chunks: Int, _ state: inout State) -> Int {
        (0..<chunks).reduce(0) { sum, _ in sum + state.queue.endWrite().packets }
    }

    private func count(packets: Int, bytes: Int) {
        guard packets > 0 else { return }
        counters.add(.packetsSent, packets)
        counters.add(.bytesSent, bytes)
    }

    /// Prepares for the next connection after an attempt to connect failed.
    func detached() {
        state.withLock { state in
            state.wake = nil
            state.wakeIsUnderWay = false
            state.queue.putBack()
        }
        if !keepsQueue { dropQueue() }
    }

    private func dropQueue() {
        report(state.withLock { $0.queue.removeAll() }, .disconnected)
        confirm(through: 0)
    }

    func disconnected(_ reason: CloseReason) {
        let (uncertain, written, confirmed) = state.withLock { state in
            let uncertain = resends ? nil : state.queue.giveUpWriting()
            state.queue.putBack()
            state.wake = nil
            state.wakeIsUnderWay = false
            state.envelopes.connectionEnded()
            let written = state.queue.writtenThrough
            let confirmed = Self.confirmed(state)
            // The peer will not confirm packets of the old connection, so they no longer count as unconfirmed.
            if !isAcknowledged { state.window?.confirm(through: written) }
            return (uncertain, written, confirmed)
        }
        events.post(.disconnected(reason, writtenThrough: written, confirmedThrough: confirmed))
        if let uncertain { report([uncertain], .uncertain) }
        if keepsQueue { confirm(through: 0) } else { dropQueue() }
    }

    // MARK: Shutdown

    /// Refuses further packets. The connection sends the queue, and then closes.
    func stop() {
        let (waiters, wake) = state.withLock { state in
            state.stopped = true
            return (exchange(&state.waiters, with: []), state.wake)
        }
        for waiter in waiters { waiter.continuation.resume(returning: .failure(.closed)) }
        wake?()
    }

    /// Drops the queued packets, and returns their number.
    func finish() -> Int {
        stop()
        let lost = state.withLock { $0.queue.removeAll() }
        deliveries.finish()
        report(lost, .shutdown)
        return lost.reduce(0) { $0 + $1.count }
    }
}
