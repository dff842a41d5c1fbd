import BINWire
import Synchronization

/// The packets of one sender on their way to a consumer. An acknowledged stream outlives its connections.
final class ReceivedStream: Sendable {
    /// A request to the latest connection of the stream.
    enum Request: Sendable { case acknowledge, close }

    private struct State {
        var position = StreamPosition()
        var connection: (id: UInt64, tell: @Sendable (Request) -> Void)?
        /// The number of packets that an earlier listener has got.
        var missed: UInt64 = 0
        /// The batches that consumers are handling.
        var running: [(progress: BatchProgress, first: UInt64, generation: Int)] = []

        /// Finishes the packets that consumers have handled so far.
        mutating func catchUp() {
            for (progress, first, generation) in running where generation == position.generation {
                let handled = progress.handled
                if handled > 0 { position.finish(through: first + UInt64(handled) - 1) }
            }
        }
    }

    /// Whether the sender has asked for acknowledgements.
    let isAcknowledged: Bool
    /// The host under which the inbox queues the packets. It never changes, because another queue could reorder them.
    let host: IPAddress
    private let state = Mutex(State())

    init(isAcknowledged: Bool, host: IPAddress) { (self.isAcknowledged, self.host) = (isAcknowledged, host) }

    var progress: (queued: UInt64, delivered: UInt64) {
        state.withLock { state in
            state.catchUp()
            return (state.position.queued, state.position.delivered)
        }
    }

    /// Gives the stream to a new connection, and closes the former one. Returns the number of the last delivered packet.
    func attach(_ id: UInt64, confirmed: UInt64, tell: @escaping @Sendable (Request) -> Void) -> UInt64 {
        let (former, delivered) = state.withLock { state in
            state.catchUp()
            state.missed += confirmed - min(confirmed, state.position.queued)
            state.position.skip(through: confirmed)
            return (exchange(&state.connection, with: (id, tell)), state.position.delivered)
        }
        former?.tell(.close)
        return delivered
    }

    func detach(_ id: UInt64) { state.withLock { if $0.connection?.id == id { $0.connection = nil } } }

    var isAttached: Bool { state.withLock { $0.connection != nil } }

    var missed: Int { Int(clamping: state.withLock { $0.missed }) }

    /// The place of one batch in its stream.
    struct Receipt: Sendable {
        let stream: ReceivedStream
        /// The numbers of the packets, with those in envelopes.
        var numbers: Range<UInt64>
        /// The number of packets before `numbers` that the batch has, but that the consumer has already got.
        private(set) var repeated = 0
        private var generation = 0

        init(_ stream: ReceivedStream, numbers: Range<UInt64>) { (self.stream, self.numbers) = (stream, numbers) }

        /// Returns false if the batch has no packet for the consumer.
        mutating func admit() -> Bool {
            let (new, present) = stream.state.withLock { ($0.position.admit(numbers), $0.position.generation) }
            guard let new else { return false }
            repeated = Int(new.lowerBound - numbers.lowerBound)
            numbers = new
            generation = present
            return true
        }

        var isWithdrawn: Bool { stream.state.withLock { $0.position.generation != generation } }

        /// Lets the stream read the progress of a consumer in this batch, until ``finish(first:ending:)``.
        func follow(_ progress: BatchProgress) {
            stream.state.withLock { $0.running.append((progress, numbers.lowerBound, generation)) }
        }

        /// Finishes the first packets of the batch. The end of a batch is acknowledged at once.
        func finish(first count: Int, ending progress: BatchProgress? = nil) {
            stream.state.withLock { state -> (@Sendable (Request) -> Void)? in
                if let progress { state.running.removeAll { $0.progress === progress } }
                guard count > 0, state.position.generation == generation else { return nil }
                state.position.finish(through: numbers.lowerBound + UInt64(count) - 1)
                return count == numbers.count ? state.connection?.tell : nil
            }?(.acknowledge)
        }

        /// Withdraws the batch and all later ones, and closes the connection (AK-14).
        func withdraw() {
            stream.state.withLock { state in
                state.catchUp()
                state.position.withdraw(from: numbers.lowerBound)
                return state.connection?.tell
            }?(.close)
        }
    }
}
