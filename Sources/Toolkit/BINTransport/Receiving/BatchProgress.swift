import Synchronization

/// How far one call of `receive` has come in its batch. The consumer notes that after each packet, so it takes no lock.
final class BatchProgress: Sendable {
    private let count = Atomic(0)
    private let cancelled = Atomic(false)

    /// The number of packets that the consumer has handled.
    var handled: Int {
        get { count.load(ordering: .acquiring) }
        set { count.store(newValue, ordering: .releasing) }
    }

    /// Whether the consumer's task is cancelled. Asking the task would cost as much as handling a packet.
    var isCancelled: Bool { cancelled.load(ordering: .relaxed) }

    func cancel() { cancelled.store(true, ordering: .relaxed) }
}
