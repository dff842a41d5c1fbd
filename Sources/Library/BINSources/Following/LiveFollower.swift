package import BINMember
package import BINReplica
import Scheduling
import Synchronization

/// A `Follower` that one source feeds and several tasks read. The source never waits for a reader.
package final class LiveFollower: Sendable {
    private typealias Waiter = (reader: Int, continuation: CheckedContinuation<ChangeQueue.Batch?, Never>)

    private struct State {
        var follower: Follower
        var waiters: [Waiter] = []
        var isEnded = false
    }

    let reads: SharedValue<[Follower.Kind: ReadHistory]>
    let ticks = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    /// Is called after changes, and with each tick.
    package let onProgress = SharedValue<(@Sendable () -> Void)?>(nil)
    private let state: Mutex<State>
    private let start = TimePoint.now

    /// - Parameter offers: the kinds that other nodes may sync from this copy.
    package init(_ follower: Follower, offers: [Follower.Kind: CopyOffer] = [:]) {
        state = Mutex(State(follower: follower))
        reads = SharedValue(offers.mapValues { ReadHistory(offer: $0) })
    }

    var uptime: Duration { .now - start }

    package var isEnded: Bool { state.withLock { $0.isEnded } }

    /// Uses the follower, and wakes the readers that have changes afterwards.
    @discardableResult
    package func act<Result: Sendable>(_ body: (inout Follower) -> Result) -> Result {
        var ready: [(waiter: Waiter, batch: ChangeQueue.Batch)] = []
        let result = state.withLock { state in
            state.follower.checkForPause(at: uptime)
            let result = body(&state.follower)
            for index in state.waiters.indices.reversed() {
                guard let batch = state.follower.take(for: state.waiters[index].reader) else { continue }
                ready.append((state.waiters.remove(at: index), batch))
            }
            return result
        }
        for (waiter, batch) in ready { waiter.continuation.resume(returning: batch) }
        return result
    }

    /// Uses the follower without waking readers, which costs more than a packet. ``wakeReaders()`` must follow.
    func actQuietly(_ body: (inout Follower) -> Void) { state.withLock { body(&$0.follower) } }

    func wakeReaders() {
        act { _ in }
        onProgress.act { $0 }?()
    }

    /// Tells the follower the time.
    package func tick() {
        act { $0.advance(to: ReplicaTime(milliseconds: NodeClock.unixMilliseconds), uptime: uptime) }
        onProgress.act { $0 }?()
    }

    /// Waits for the next changes of a reader. Returns nil after ``end()``, or if the task is cancelled.
    package func next(for reader: Int) async -> ChangeQueue.Batch? {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let answer = state.withLock { state -> ChangeQueue.Batch?? in
                    if state.isEnded || Task.isCancelled { return .some(nil) }
                    state.follower.checkForPause(at: uptime)
                    if let batch = state.follower.take(for: reader) { return batch }
                    state.waiters.append((reader, continuation))
                    return .none
                }
                if let answer { continuation.resume(returning: answer) }
            }
        } onCancel: {
            dismiss { $0 == reader }
        }
    }

    package func end() {
        state.withLock { $0.isEnded = true }
        ticks.continuation.finish()
        dismiss { _ in true }
    }

    private func dismiss(_ isMeant: (Int) -> Bool) {
        let dismissed = state.withLock { state in
            defer { state.waiters.removeAll { isMeant($0.reader) } }
            return state.waiters.filter { isMeant($0.reader) }
        }
        for waiter in dismissed { waiter.continuation.resume(returning: nil) }
    }
}
