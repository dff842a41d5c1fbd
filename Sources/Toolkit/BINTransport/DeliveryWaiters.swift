import Synchronization

/// The callers that wait until the peer has acknowledged a packet.
final class DeliveryWaiters: Sendable {
    private typealias Continuation = CheckedContinuation<SendError?, Never>

    private struct State {
        var delivered: UInt64 = 0
        var hasEnded = false
        var waiters: [UInt64: (number: UInt64, continuation: Continuation)] = [:]
        var lastID: UInt64 = 0
    }

    private let state = Mutex(State())

    nonisolated(nonsending) func wait(through number: UInt64) async throws(SendError) {
        let id = state.withLock { state in
            state.lastID += 1
            return state.lastID
        }
        let failure = await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: Continuation) in
                state.withLock { state in
                    if state.delivered >= number { return continuation.resume(returning: nil) }
                    if Task.isCancelled { return continuation.resume(returning: .cancelled) }
                    if state.hasEnded { return continuation.resume(returning: .closed) }
                    state.waiters[id] = (number, continuation)
                }
            }
        } onCancel: {
            state.withLock { $0.waiters.removeValue(forKey: id) }?.continuation.resume(returning: .cancelled)
        }
        if let failure { throw failure }
    }

    func deliver(through number: UInt64) {
        let served = state.withLock { state in
            state.delivered = max(state.delivered, number)
            let served = state.waiters.filter { $0.value.number <= number }
            for id in served.keys { state.waiters[id] = nil }
            return served
        }
        for waiter in served.values { waiter.continuation.resume(returning: nil) }
    }

    /// Fails the callers, because no further packet will be delivered.
    func finish() {
        let failed = state.withLock { state in
            state.hasEnded = true
            return exchange(&state.waiters, with: [:])
        }
        for waiter in failed.values { waiter.continuation.resume(returning: .closed) }
    }
}
