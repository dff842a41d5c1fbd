import Dispatch
import Scheduling
import Synchronization

/// Reads a ``PacketSupply`` ahead on a thread of its own, so that a silent input blocks no task.
///
/// A read cannot be cancelled, so the thread can outlive this object. The thread then ends after its next read.
final class SupplyReader {
    /// A packet or an error of the supply; nil at its end.
    typealias Item = Result<OutgoingPacket?, any Error>

    private final class Buffer: Sendable {
        struct State {
            var items: [Item] = []
            var bytes = 0
            var isFull: Bool { bytes >= 1 << 20 }
            var isAbandoned = false
        }

        let state = Mutex(State())
        let filled = Alarm()
        let emptied = DispatchSemaphore(value: 0)

        /// Returns false if nothing reads the buffer any more.
        func add(_ item: Item) -> Bool {
            let size = 100 + ((try? item.get())?.bytes.count ?? 0)
            let (isFirst, isFull, isAbandoned) = state.withLock { state in
                state.items.append(item)
                state.bytes += size
                return (state.items.count == 1, state.isFull, state.isAbandoned)
            }
            if isFirst { filled.ring() }
            if isFull, !isAbandoned { emptied.wait() }
            return !isAbandoned
        }
    }

    private let buffer = Buffer()
    private var items: ArraySlice<Item> = []
    /// The earliest time for the next look at the buffer. Waking up for each packet would cost more than sending it.
    private var nextLook = TimePoint.now

    init(_ supply: sending any PacketSupply) {
        let unread = Mutex<(any PacketSupply)?>(supply)
        DispatchQueue(label: "bin.supply").async { [buffer] in
            guard var supply = unread.withLock({ $0.take() }) else { return }
            while true {
                let item = Result { try supply.next() }
                guard buffer.add(item), item.hasSuccessor else { return }
            }
        }
    }

    deinit {
        buffer.state.withLock { $0.isAbandoned = true }
        buffer.emptied.signal()
    }

    /// Whether ``next()`` may have to wait.
    var isDrained: Bool { items.isEmpty }

    /// Throws `CancellationError` if the task is cancelled while it waits.
    nonisolated(nonsending) func next() async throws -> Item {
        while true {
            if let item = items.popFirst() { return item }
            try await Task.wait(until: nextLook)
            let taken = buffer.state.withLock { exchange(&$0, with: Buffer.State()) }
            if taken.isFull { buffer.emptied.signal() }
            items = taken.items[...]
            if items.isEmpty {
                try await buffer.filled.wait()
            } else {
                nextLook = .now + .milliseconds(taken.isFull ? 0 : 1)
            }
        }
    }
}

extension Result<OutgoingPacket?, any Error> {
    fileprivate var hasSuccessor: Bool {
        switch self {
        case .success(let packet): packet != nil
        case .failure(let error): error is UnusablePacket
        }
    }
}
