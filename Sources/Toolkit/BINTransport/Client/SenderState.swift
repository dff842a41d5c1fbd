import NIOCore

/// The state machine of a ``TCPClient``: its queue, its waiting callers, and what its connection has written.
///
/// It has no locks and reads no clock. Each event adds to ``Actions``, which the ``Outbox`` performs.
struct SenderState: Sendable {
    /// The number by which the outbox finds a waiting caller.
    typealias Caller = UInt64

    struct Actions {
        /// Whether the connection must ask for its next write.
        var wakesWriter = false
        /// The callers whose waiting has ended, each with the number of its last packet.
        var answers: [(caller: Caller, result: Result<UInt64, SendError>)] = []
        var events: [ClientEvent] = []
    }

    enum Phase {
        case open
        /// No further packets are accepted. The connection sends the queue, and then closes.
        case draining
        case ended
    }

    private enum Writer {
        /// The client is not connected, so new packets stay in the queue.
        case absent
        /// The connection waits for the next packet.
        case asleep
        /// The connection will ask for its next write by itself.
        case awake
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

    private struct WaitingSend {
        let caller: Caller
        let packets: [UInt8]
        let count: Int
    }

    private static let chunksPerWrite = 4
    /// The minimum size of an immediate write, in bytes. Smaller writes wait until `gatheringTime`, or the delay for
    /// compression, has passed since the last write, so that one system call sends many packets.
    private static let worthAWrite = 65536
    static let gatheringTime = TimeAmount.microseconds(50)

    private let mode: DeliveryMode
    private let dropsOldest: Bool
    private let compressionDelay: TimeAmount

    private(set) var phase = Phase.open
    private var writer = Writer.absent
    private(set) var queue: SendQueue
    private var window: PacingWindow?
    private var envelopes: EnvelopePermission
    private var waitingSends = CircularBuffer<WaitingSend>()
    /// The callers that wait for an acknowledgement, each with the number of its last packet.
    private var waitingDeliveries: [Caller: UInt64] = [:]
    /// A loss that the next caller must learn of.
    private var untoldLoss: TransportError?
    /// Whether the queue must be written without waiting for further packets.
    private var isUrgent = false
    private var lastWrite: NIODeadline?
    /// Whether the last write had one packet. The next single one then does not wait, because it may be an answer.
    private var wroteSingly = false
    /// The time at which the peer last acknowledged bytes or packets.
    var lastProgress = NIODeadline.distantPast

    init(_ configuration: TCPClient.Configuration) {
        mode = configuration.mode
        dropsOldest = configuration.overflow == .dropOldest
        compressionDelay = TimeAmount(max(.zero, configuration.compression?.delay ?? .zero))
        queue = SendQueue(
            framing: configuration.framing, maximumBytes: configuration.queuedBytes,
            maximumPackets: max(1, configuration.queuedPackets), keepsWritten: mode == .acknowledged)
        window = configuration.overflow.window.map(PacingWindow.init(limit:))
        envelopes = EnvelopePermission(configuration)
    }

    var confirmedThrough: UInt64 { max(queue.confirmedThrough, window?.confirmed ?? 0) }

    // MARK: Callers

    /// Queues `count` packets, and returns the number of the last one; nil if the caller must wait.
    /// - Parameter unpaced: whether to queue the packets even if the queue or the pacing window is full.
    mutating func offer(_ packets: RawSpan, count: Int, unpaced: Bool, _ actions: inout Actions)
        -> Result<UInt64, SendError>?
    {
        if let loss = untoldLoss.take() { return .failure(.failed(loss)) }
        guard phase == .open else { return .failure(.closed) }
        if dropsOldest {
            makeRoom(for: packets.byteCount, count: count, &actions)
        } else if !unpaced {
            guard waitingSends.isEmpty, hasRoom(for: packets.byteCount, count: count) else { return nil }
        }
        return .success(append(packets, count: count, &actions))
    }

    /// Queues one packet if ``offer(_:count:unpaced:_:)`` would do nothing else. Otherwise, changes nothing and returns false.
    @inline(always)
    mutating func queueAtOnce(_ packet: RawSpan, _ actions: inout Actions) -> Bool {
        guard case nil = untoldLoss, phase == .open, waitingSends.isEmpty, hasRoom(for: packet.byteCount, count: 1)
        else {
            return false
        }
        _ = append(packet, count: 1, &actions)
        return true
    }

    /// Queues packets as soon as they fit, and then answers the caller.
    mutating func send(_ packets: [UInt8], count: Int, for caller: Caller, _ actions: inout Actions) {
        if let result = offer(packets.span.bytes, count: count, unpaced: false, &actions) {
            actions.answers.append((caller, result))
        } else {
            waitingSends.append(WaitingSend(caller: caller, packets: packets, count: count))
        }
    }

    /// Sends the queue without the delay for compression, and answers the caller when the peer has acknowledged a packet.
    mutating func awaitDelivery(through number: UInt64, for caller: Caller, _ actions: inout Actions) {
        if queue.packets > 0, !isUrgent {
            isUrgent = true
            actions.wakesWriter = true
        }
        if number <= queue.confirmedThrough {
            actions.answers.append((caller, .success(number)))
        } else if phase == .ended {
            actions.answers.append((caller, .failure(.closed)))
        } else {
            waitingDeliveries[caller] = number
        }
    }

    /// Answers a caller that still waits. Its packets are not queued.
    mutating func cancel(_ caller: Caller, _ actions: inout Actions) {
        if let index = waitingSends.firstIndex(where: { $0.caller == caller }) {
            waitingSends.remove(at: index)
        } else if waitingDeliveries.removeValue(forKey: caller) == nil {
            return
        }
        actions.answers.append((caller, .failure(.cancelled)))
        // The packets of the next caller may be smaller.
        serveWaitingSends(&actions)
    }

    /// Makes room in the pacing window.
    mutating func confirm(through number: UInt64, _ actions: inout Actions) {
        window?.confirm(through: number)
        serveWaitingSends(&actions)
    }

    mutating func changePermission(_ change: (inout EnvelopePermission) -> Void, _ actions: inout Actions) {
        let wasGranted = envelopes.isGranted
        change(&envelopes)
        if wasGranted, !envelopes.isGranted { actions.wakesWriter = true }
    }

    private func hasRoom(for length: Int, count: Int) -> Bool {
        let isWindowOpen = window?.isOpen ?? true
        return isWindowOpen && queue.hasRoom(for: length, count: count)
    }

    private mutating func makeRoom(for length: Int, count: Int, _ actions: inout Actions) {
        var dropped: ClosedRange<UInt64>?
        while !queue.hasRoom(for: length, count: count), let number = queue.dropOldest() {
            dropped = (dropped?.lowerBound ?? number)...number
        }
        if let dropped { actions.events.append(.lost(dropped, .dropped)) }
    }

    private mutating func append(_ packets: RawSpan, count: Int, _ actions: inout Actions) -> UInt64 {
        let number = queue.append(packets, count: count)
        let wantsConfirmation = window?.admit(number) ?? false
        if wantsConfirmation { actions.events.append(.confirmationWanted(through: number)) }
        // The delay for compression must neither limit the rate, nor hold back a PING.
        if envelopes.isGranted, !isUrgent {
            let isLarge = queue.bytes >= Self.worthAWrite || !queue.isHalfEmpty
            isUrgent = isLarge || wantsConfirmation || PacketCompressor.isUrgent(packets)
            if isUrgent, writer == .awake { writer = .asleep }
        }
        // If a write is in progress, its end triggers the next one.
        if writer == .asleep, queue.isIdle {
            writer = .awake
            actions.wakesWriter = true
        }
        return number
    }

    private mutating func serveWaitingSends(_ actions: inout Actions) {
        while let next = waitingSends.first, hasRoom(for: next.packets.count, count: next.count) {
            waitingSends.removeFirst()
            let number = append(next.packets.span.bytes, count: next.count, &actions)
            actions.answers.append((next.caller, .success(number)))
        }
    }

    private mutating func failWaitingSends(with error: SendError, _ actions: inout Actions) {
        while let next = waitingSends.popFirst() { actions.answers.append((next.caller, .failure(error))) }
    }

    // MARK: The connection

    mutating func connected() { writer = .asleep }

    /// Notes that the operating system has accepted the oldest chunks. Returns the number of their packets.
    mutating func endWrites(_ chunks: Int) -> Int {
        var packets = 0
        for _ in 0..<chunks { packets += queue.endWrite().packets }
        return packets
    }

    mutating func beginWrite(at now: NIODeadline, _ actions: inout Actions) -> NextWrite {
        if writer != .absent { writer = queue.packets > 0 ? .awake : .asleep }
        if phase != .open, queue.isEmpty { return .end }
        guard queue.hasWritablePackets else { return .nothing }
        let pause = envelopes.isGranted ? compressionDelay : Self.gatheringTime
        let due = lastWrite.map { $0 + pause } ?? now
        let mayWait = phase == .open && !isUrgent && queue.bytes < Self.worthAWrite
        let isSingle = queue.packets == 1
        let isDialogue = isSingle && wroteSingly && !envelopes.isGranted
        if mayWait, !isDialogue, now < due { return .later(due) }
        wroteSingly = isSingle
        var chunks: [ByteBuffer] = []
        while chunks.count < Self.chunksPerWrite, let chunk = queue.beginWrite() { chunks.append(chunk) }
        lastWrite = now
        if queue.packets == 0 { isUrgent = false }
        // Waiting callers continue only when the queue is half empty, so that each can queue many packets before it
        // waits again.
        if queue.isHalfEmpty { serveWaitingSends(&actions) }
        return .chunks(chunks, envelopes)
    }

    /// Takes an ACK. Returns false if its number has fallen, or covers a packet that was never sent (AK-7).
    /// - Parameter resumes: whether this is the first ACK of a connection. Sending then resumes after `number`.
    mutating func acknowledge(through number: UInt64, resumes: Bool, at now: NIODeadline, _ actions: inout Actions)
        -> Bool
    {
        guard (queue.confirmedThrough...queue.begunThrough).contains(number) else { return false }
        if number > queue.confirmedThrough { lastProgress = now }
        queue.confirm(through: number)
        window?.confirm(through: number)
        if resumes { queue.dropConfirmed() }
        if queue.isHalfEmpty || window != nil { serveWaitingSends(&actions) }
        for (caller, awaited) in waitingDeliveries where awaited <= number {
            waitingDeliveries[caller] = nil
            actions.answers.append((caller, .success(awaited)))
        }
        return true
    }

    /// Prepares for the next connection after an attempt has failed.
    mutating func connectFailed(_ actions: inout Actions) {
        writer = .absent
        queue.putBack()
        guard mode == .perConnection else { return }
        dropQueue(because: .disconnected, &actions)
        serveWaitingSends(&actions)
    }

    /// - Parameter loss: set if packets that the system had accepted may not have arrived.
    mutating func disconnected(_ reason: CloseReason, loss: TransportError?, _ actions: inout Actions) {
        if let loss, mode == .failingAtLoss {
            if waitingSends.isEmpty { untoldLoss = loss }
            failWaitingSends(with: .failed(loss), &actions)
        }
        // Without acknowledgements, a repeated packet could arrive twice, and after later ones.
        let uncertain = mode == .acknowledged ? nil : queue.giveUpWriting()
        queue.putBack()
        writer = .absent
        envelopes.connectionEnded()
        actions.events.append(
            .disconnected(reason, writtenThrough: queue.writtenThrough, confirmedThrough: confirmedThrough))
        // The peer will not confirm packets of the old connection, so they no longer count as unconfirmed.
        if mode != .acknowledged { window?.confirm(through: queue.writtenThrough) }
        if let uncertain { actions.events.append(.lost(uncertain, .uncertain)) }
        if mode == .perConnection { dropQueue(because: .disconnected, &actions) }
        serveWaitingSends(&actions)
    }

    @discardableResult
    private mutating func dropQueue(because reason: PacketLossReason, _ actions: inout Actions) -> Int {
        let lost = queue.removeAll()
        actions.events += lost.map { .lost($0, reason) }
        return lost.reduce(0) { $0 + $1.count }
    }

    // MARK: Shutdown

    /// Refuses further packets.
    mutating func stop(_ actions: inout Actions) {
        if phase == .open { phase = .draining }
        failWaitingSends(with: .closed, &actions)
        actions.wakesWriter = true
    }

    /// Drops the queued packets, and returns their number.
    mutating func finish(_ actions: inout Actions) -> Int {
        stop(&actions)
        phase = .ended
        for caller in exchange(&waitingDeliveries, with: [:]).keys {
            actions.answers.append((caller, .failure(.closed)))
        }
        return dropQueue(because: .shutdown, &actions)
    }
}
