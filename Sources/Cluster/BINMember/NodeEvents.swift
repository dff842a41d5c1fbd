public import BINCluster
public import BINMessages
import Synchronization

public struct NodeEvent: Hashable, Sendable {
    /// When the event happened, by the clocks of this node.
    public var time: Instant
    public var event: ClusterEvent
}

/// Distributes events to any number of readers. A reader with 4096 unread events misses new ones.
package final class NodeEvents<Event: Sendable>: Sendable {
    private struct State {
        var readers: [Int: AsyncStream<Event>.Continuation] = [:]
        var nextID = 0
        var missed = 0
        var finished = false
    }

    private let state = Mutex(State())
    private static var limit: Int { 4096 }

    package init() {}

    package var hasReaders: Bool { state.withLock { !$0.readers.isEmpty } }

    package var missed: Int { state.withLock { $0.missed } }

    package func stream() -> AsyncStream<Event> {
        let (stream, continuation) = AsyncStream.makeStream(
            of: Event.self, bufferingPolicy: .bufferingOldest(Self.limit))
        let id = state.withLock { state -> Int? in
            guard !state.finished else { return nil }
            state.nextID += 1
            state.readers[state.nextID] = continuation
            return state.nextID
        }
        guard let id else {
            continuation.finish()
            return stream
        }
        continuation.onTermination = { [weak self] _ in self?.state.withLock { $0.readers[id] = nil } }
        return stream
    }

    package func post(_ event: Event) {
        // Yielding under the lock could deadlock with a reader that is being cancelled.
        let readers = state.withLock { Array($0.readers.values) }
        var missed = 0
        for reader in readers {
            if case .dropped = reader.yield(event) { missed += 1 }
        }
        if missed > 0 { state.withLock { $0.missed += missed } }
    }

    package func finish() {
        let readers = state.withLock { state in
            state.finished = true
            return Array(exchange(&state.readers, with: [:]).values)
        }
        for reader in readers { reader.finish() }
    }
}
