package import BINWire
import NIOCore
import Synchronization

/// A queue of received packets, as an `AsyncSequence` of batches. Transports may share one inbox.
///
/// Reading from the sockets pauses while ``TransportLimits/unreadBytes`` or ``maximumUnreadBytes`` is exceeded. Batches
/// of one host keep their order, and hosts take turns. If several tasks iterate, each batch goes to one of them.
public final class PacketInbox: AsyncSequence, Sendable {
    public typealias Element = InboundPackets
    public typealias Failure = Never

    private struct Source {
        var unreadBytes = 0
        var unreadPackets = 0
        /// Nil if only the limit of the whole inbox applies.
        var limits: TransportLimits?
        let resume: @Sendable () -> Void

        var isFull: Bool { limits.map { unreadBytes > $0.unreadBytes || unreadPackets > $0.unreadPackets } ?? false }
    }

    private struct Waiter {
        let id: UInt64
        let continuation: CheckedContinuation<InboundPackets?, Never>
    }

    private struct State {
        var batches = UnreadBatches()
        var waiters = CircularBuffer<Waiter>()
        var sources: [UInt64: Source] = [:]
        var paused: Set<UInt64> = []
        var unreadBytes = 0
        var nextWaiter: UInt64 = 0
        var finished = false
        /// The time from which connections may let packets gather.
        var gathersFrom = NIODeadline.distantFuture
        /// The number of readers; nil unless reading is optional.
        var readers: Int?
        var hasOverflowed = false
    }

    /// The maximum memory of unread batches from all connections, in bytes.
    public let maximumUnreadBytes: Int
    /// Whether a batch counts as handled when its consumer asks for the next one.
    private let acknowledgesByItself: Bool
    private let state = Mutex(State())

    public convenience init(maximumUnreadBytes: Int = 64 << 20) {
        self.init(maximumUnreadBytes: maximumUnreadBytes, acknowledgesByItself: false)
    }

    init(maximumUnreadBytes: Int = 64 << 20, acknowledgesByItself: Bool) {
        self.maximumUnreadBytes = maximumUnreadBytes
        self.acknowledgesByItself = acknowledgesByItself
    }

    /// Adds a number to the readers of an inbox that need not be read. Without readers, such an inbox ends when it is full.
    func addReaders(_ count: Int) {
        let isBlocking = state.withLock { state in
            state.readers = (state.readers ?? 0) + count
            if state.readers == 0, !state.paused.isEmpty { state.hasOverflowed = true }
            return state.hasOverflowed
        }
        if isBlocking { finish() }
    }

    /// Whether the inbox has ended because it was full and had no reader.
    var hasOverflowed: Bool { state.withLock { $0.hasOverflowed } }

    /// The memory of unread batches, in bytes.
    package var unreadBytes: Int { state.withLock { $0.unreadBytes } }

    /// Whether a source must wait before it adds a batch.
    var isFull: Bool { state.withLock { !$0.finished && $0.unreadBytes > maximumUnreadBytes } }

    /// The number of unread packets whose senders will not repeat them.
    var unacknowledgedPackets: Int { state.withLock { $0.batches.unacknowledgedPackets } }

    /// Ends the sequence after the queued batches. Transports do this only for inboxes that they created.
    package func finish() {
        wakeConsumers()
        let (waiters, resumed) = state.withLock { state in
            state.finished = true
            let waiters = Array(state.waiters)
            state.waiters.removeAll()
            let resumed = state.paused.compactMap { state.sources[$0]?.resume }
            state.paused.removeAll()
            return (waiters, resumed)
        }
        for waiter in waiters { waiter.continuation.resume(returning: nil) }
        for resume in resumed { resume() }
    }

    /// Lets busy connections delay their packets by some milliseconds, which saves processor time.
    /// - Parameter delay: the time for which they must not, because answers are awaited.
    package func allowGathering(after delay: Duration = .zero) {
        state.withLock { $0.gathersFrom = .now() + TimeAmount(delay) }
    }

    func gathers(at now: NIODeadline) -> Bool { state.withLock { $0.gathersFrom <= now } }

    func register(_ id: UInt64, limits: TransportLimits, resume: @escaping @Sendable () -> Void) {
        state.withLock { $0.sources[id] = Source(limits: limits, resume: resume) }
    }

    /// Lets a source read until the whole inbox is full.
    func removeLimits(of id: UInt64) {
        state.withLock { state -> (@Sendable () -> Void)? in
            state.sources[id]?.limits = nil
            guard state.unreadBytes <= maximumUnreadBytes, state.paused.remove(id) != nil else { return nil }
            return state.sources[id]?.resume
        }?()
    }

    func unregister(_ id: UInt64) {
        state.withLock {
            $0.sources[id] = nil
            $0.paused.remove(id)
        }
    }

    /// Adds packets that follow each other, and wakes a consumer. A simulated network uses this in the place of a socket.
    package func deliver(_ packets: [UInt8], framing: Framing, from connection: PacketConnection) {
        deliver(packets, framing: framing, from: connection, receipt: nil)
    }

    func deliver(
        _ packets: [UInt8], framing: Framing, from connection: PacketConnection, receipt: ReceivedStream.Receipt?
    ) {
        var splitter = StreamSplitter(framing: framing)
        var entries: [InboundPackets.Entry] = []
        var position = 0
        while let frame = try? splitter.next(in: packets.span.bytes, at: &position), let start = frame.chunkOffset {
            entries.append(InboundPackets.Entry(header: frame.header, start: start))
        }
        guard !entries.isEmpty else { return }
        var batch = InboundPackets(connection: connection, buffer: ByteBuffer(bytes: packets), entries: entries)
        batch.receipt = receipt
        _ = deliver(batch)
        wakeConsumers()
    }

    /// Adds a batch. Call ``wakeConsumers()`` after the last batch of a read.
    /// - Returns: false if the source must stop reading until its `resume` function is called.
    func deliver(_ batch: InboundPackets) -> Bool {
        let id = batch.connection.accountID
        return state.withLock { state in
            // Two connections of a stream can deliver at once. Admitting under this lock keeps the order.
            var batch = batch
            if state.finished || batch.receipt?.admit() == false { return true }
            let footprint = batch.footprint
            state.batches.append(batch)
            state.unreadBytes += footprint
            var over = state.unreadBytes > maximumUnreadBytes
            if let index = state.sources.index(forKey: id) {
                state.sources.values[index].unreadBytes += footprint
                state.sources.values[index].unreadPackets += batch.count
                over = over || state.sources.values[index].isFull
            }
            if over, state.readers == 0 {
                state.hasOverflowed = true
                state.finished = true
                return true
            }
            if over { state.paused.insert(id) }
            return !over
        }
    }

    /// Passes queued batches to waiting consumers. Waking a consumer costs as much as reading a hundred packets, so
    /// sources call this once for all batches that they read together.
    func wakeConsumers() {
        while let (waiter, batch, resumed) = state.withLock({
            state -> (Waiter, InboundPackets, [@Sendable () -> Void])? in
            guard !state.waiters.isEmpty, let (batch, resumed) = Self.take(&state, maximum: maximumUnreadBytes) else {
                return nil
            }
            return (state.waiters.removeFirst(), batch, resumed)
        }) {
            for resume in resumed { resume() }
            waiter.continuation.resume(returning: batch)
        }
    }

    /// Removes and returns the next batch, together with the `resume` functions of paused sources that may continue.
    private static func take(_ state: inout State, maximum: Int) -> (InboundPackets, [@Sendable () -> Void])? {
        guard let batch = state.batches.popFirst() else { return nil }
        let footprint = batch.footprint
        let wasOver = state.unreadBytes > maximum
        state.unreadBytes -= footprint
        let id = batch.connection.accountID
        if let index = state.sources.index(forKey: id) {
            state.sources.values[index].unreadBytes -= footprint
            state.sources.values[index].unreadPackets -= batch.count
        }
        guard !state.paused.isEmpty, state.unreadBytes <= maximum else { return (batch, []) }
        var resumed: [@Sendable () -> Void] = []
        // Usually only the source of this batch can continue, because only its unread packets became fewer. If the
        // inbox as a whole was too full before, all paused sources may continue.
        for id in wasOver ? state.paused : state.paused.intersection([id]) {
            // Reading resumes as soon as there is room, so that the sender sees the progress of a slow consumer.
            guard let source = state.sources[id], !source.isFull else { continue }
            resumed.append(source.resume)
            state.paused.remove(id)
        }
        return (batch, resumed)
    }

    /// Returns the next batch, or nil if none is queued. Does not wait.
    package func poll() -> InboundPackets? {
        while let (batch, resumed) = state.withLock({ Self.take(&$0, maximum: maximumUnreadBytes) }) {
            for resume in resumed { resume() }
            if let unpacked = batch.unpacked { return unpacked }
        }
        return nil
    }

    nonisolated(nonsending) func next() async -> InboundPackets? {
        while !Task.isCancelled {
            if let batch = poll() { return batch }
            guard let batch = await waitForBatch() else { return nil }
            if let unpacked = batch.unpacked { return unpacked }
        }
        return nil
    }

    private nonisolated(nonsending) func waitForBatch() async -> InboundPackets? {
        let id = state.withLock { state in
            state.nextWaiter += 1
            return state.nextWaiter
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                enum Step {
                    case wait
                    case end
                    case batch(InboundPackets, [@Sendable () -> Void])
                }
                let step = state.withLock { state -> Step in
                    if let (batch, resumed) = Self.take(&state, maximum: maximumUnreadBytes) {
                        return .batch(batch, resumed)
                    }
                    if state.finished || Task.isCancelled { return .end }
                    state.waiters.append(Waiter(id: id, continuation: continuation))
                    return .wait
                }
                switch step {
                case .wait: break
                case .end: continuation.resume(returning: nil)
                case .batch(let batch, let resumed):
                    for resume in resumed { resume() }
                    continuation.resume(returning: batch)
                }
            }
        } onCancel: {
            let waiter = state.withLock { state -> Waiter? in
                guard let index = state.waiters.firstIndex(where: { $0.id == id }) else { return nil }
                return state.waiters.remove(at: index)
            }
            waiter?.continuation.resume(returning: nil)
        }
    }

    /// Iterates over the batches and ends after the inbox is finished or the task is cancelled.
    public struct AsyncIterator: AsyncIteratorProtocol {
        let inbox: PacketInbox
        var unacknowledged: ReceivedStream.Receipt?

        public nonisolated(nonsending) mutating func next() async -> InboundPackets? {
            // A cancelled consumer may have skipped the rest of its batch.
            if let receipt = unacknowledged.take(), !Task.isCancelled { receipt.finish(first: receipt.numbers.count) }
            let batch = await inbox.next()
            if inbox.acknowledgesByItself { unacknowledged = batch?.receipt }
            return batch
        }

        public mutating func next(isolation actor: isolated (any Actor)?) async -> InboundPackets? { await next() }
    }

    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(inbox: self) }
}
