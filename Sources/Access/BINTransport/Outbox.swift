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
        var drain: (@Sendable (Duration?) -> Void)?
        var wakeIsUnderWay = false
        var stopped = false
        var drainTimeout: Duration??
    }

    private let framing: Framing
    private let maximumLength: Int
    private let dropsOldest: Bool
    private let resends: Bool
    private let keepsQueue: Bool
    private let isPaced: Bool
    private let events: ClientEvents
    private let counters: TransportCounters
    private let state: Mutex<State>

    init(_ configuration: TCPClient.Configuration, events: ClientEvents, counters: TransportCounters) {
        framing = configuration.framing
        maximumLength = configuration.limits.maximumPacketLength
        resends = configuration.resendsUncertain
        keepsQueue = configuration.keepsQueue
        self.events = events
        self.counters = counters
        let queue = SendQueue(
            framing: configuration.framing, maximumBytes: configuration.queuedBytes,
            maximumPackets: Swift.max(1, configuration.queuedPackets))
        var window: PacingWindow?
        switch configuration.overflow {
        case .wait(let limit):
            dropsOldest = false
            window = limit.map(PacingWindow.init(limit:))
        case .dropOldest:
            dropsOldest = true
        }
        isPaced = window != nil
        state = Mutex(State(queue: queue, window: window))
    }

    var queued: (packets: Int, bytes: Int) { state.withLock { ($0.queue.packets, $0.queue.bytes) } }
    var writtenThrough: UInt64 { state.withLock { $0.queue.writtenThrough } }
    var isEmpty: Bool { state.withLock { $0.queue.isEmpty } }
    var isWriting: Bool { state.withLock { !$0.queue.isIdle } }

    // MARK: Callers

    /// Returns the number of packets; always 1 with pacing, which admits them one by one.
    private func count(_ packets: RawSpan) throws(SendError) -> Int {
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
        case .closed: throw .closed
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
        case .closed: throw .closed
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
                    case .closed: return (.failure(.closed), effects)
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
        case closed
    }

    /// Queues packets unless the caller must wait.
    private func admit(
        _ packets: RawSpan, _ count: Int, _ state: inout State, _ effects: inout Effects, unpaced: Bool
    ) -> Admission {
        if state.stopped { return .closed }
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

    func attach(wake: @escaping @Sendable () -> Void, drain: @escaping @Sendable (Duration?) -> Void) {
        let drainTimeout = state.withLock { state in
            state.wake = wake
            state.drain = drain
            return state.drainTimeout
        }
        if let drainTimeout { drain(drainTimeout) }
    }

    enum NextWrite {
        case chunks([ByteBuffer])
        /// Fewer bytes are queued than requested. The caller must try again later.
        case later
        /// The queue is empty. The next packet wakes the caller.
        case nothing
    }

    /// The maximum number of chunks per write.
    private static let chunksPerWrite = 4

    /// Returns the next chunks to write if at least `bytes` bytes are queued.
    ///
    /// Senders take the lock for each packet, so the connection takes it only once per write.
    /// - Parameter written: the number of chunks of the last write, all of which the operating system has accepted.
    func beginWrite(after written: Int, atLeast bytes: Int) -> NextWrite {
        let (next, ended, effects) = state.withLock { state -> (NextWrite, (packets: Int, bytes: Int), Effects) in
            var effects = Effects()
            let ended = endWrites(written, &state)
            state.wakeIsUnderWay = state.queue.packets > 0
            guard state.queue.packets > 0 else { return (.nothing, ended, effects) }
            guard state.queue.bytes >= bytes else { return (.later, ended, effects) }
            var chunks: [ByteBuffer] = []
            while chunks.count < Self.chunksPerWrite, let chunk = state.queue.beginWrite() { chunks.append(chunk) }
            // Waiting callers continue only when the queue is half empty, so that each can queue many packets before it
            // waits again.
            if state.queue.isHalfEmpty { serveWaiters(&state, &effects) }
            return (.chunks(chunks), ended, effects)
        }
        count(ended)
        apply(effects)
        return next
    }

    /// Call this if the operating system has accepted chunks, and no further write begins.
    func endWrites(_ chunks: Int) {
        count(state.withLock { endWrites(chunks, &$0) })
    }

    private func endWrites(_ chunks: Int, _ state: inout State) -> (packets: Int, bytes: Int) {
        var written = (packets: 0, bytes: 0)
        for _ in 0..<chunks {
            let (packets, bytes) = state.queue.endWrite()
            written.packets += packets
            written.bytes += bytes
        }
        return written
    }

    private func count(_ written: (packets: Int, bytes: Int)) {
        guard written.packets > 0 else { return }
        counters.add(.packetsSent, written.packets)
        counters.add(.bytesSent, written.bytes)
    }

    /// Prepares for the next connection after an attempt to connect failed.
    func detached() {
        state.withLock { state in
            state.wake = nil
            state.drain = nil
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
            state.drain = nil
            state.wakeIsUnderWay = false
            let written = state.queue.writtenThrough
            let confirmed = state.window?.confirmed ?? 0
            // The peer will not confirm packets of the old connection, so they no longer count as unconfirmed.
            state.window?.confirm(through: written)
            return (uncertain, written, confirmed)
        }
        events.post(.disconnected(reason, writtenThrough: written, confirmedThrough: confirmed))
        if let uncertain { report([uncertain], .uncertain) }
        if keepsQueue { confirm(through: 0) } else { dropQueue() }
    }

    // MARK: Shutdown

    /// Refuses further packets, sends the queue for at most `timeout`, then closes the connection. Nil closes it at
    /// once.
    func stop(draining timeout: Duration?) {
        let (waiters, drain) = state.withLock { state in
            state.stopped = true
            state.drainTimeout = .some(timeout)
            let waiters = Array(state.waiters)
            state.waiters.removeAll()
            return (waiters, state.drain)
        }
        for waiter in waiters { waiter.continuation.resume(returning: .failure(.closed)) }
        drain?(timeout)
    }

    func finish() {
        stop(draining: nil)
        report(state.withLock { $0.queue.removeAll() }, .shutdown)
    }
}
