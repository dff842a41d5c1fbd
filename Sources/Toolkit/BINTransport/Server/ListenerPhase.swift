import NIOCore
import Synchronization

/// The calls of `receive` that a ``PacketListener`` has, and the time that closing leaves them.
final class ListenerPhase: Sendable {
    private let drainTimeout: TimeAmount
    /// The number of running calls; nil after the last one has ended.
    private let calls = Mutex<Int?>(0)
    /// The uptime in nanoseconds at which the consumer must stop; the maximum while the listener is open.
    private let deadline = Atomic(UInt64.max)
    private let shutdown = Atomic(false)

    init(drainTimeout: Duration) { self.drainTimeout = TimeAmount(drainTimeout) }

    /// Whether a graceful shutdown has closed the listener.
    var isShutDown: Bool { shutdown.load(ordering: .acquiring) }

    var isOverdue: Bool {
        let end = deadline.load(ordering: .relaxed)
        return end != .max && NIODeadline.now().uptimeNanoseconds >= end
    }

    private var endOfDraining: UInt64 { (NIODeadline.now() + drainTimeout).uptimeNanoseconds }

    func noteShutdown() { shutdown.store(true, ordering: .releasing) }

    func noteClosing() { _ = deadline.compareExchange(expected: .max, desired: endOfDraining, ordering: .relaxed) }

    /// Returns false if the listener has ended.
    func beginReceiving() -> Bool {
        calls.withLock { calls in
            // A consumer that starts after `close()` gets the full timeout.
            if calls == 0, deadline.load(ordering: .relaxed) != .max {
                deadline.store(endOfDraining, ordering: .relaxed)
            }
            calls? += 1
            return calls != nil
        }
    }

    /// Returns whether this was the last call.
    func endReceiving() -> Bool {
        calls.withLock { calls in
            calls = calls == 1 ? nil : calls.map { $0 - 1 }
            return calls == nil
        }
    }
}
