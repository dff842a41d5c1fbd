import BINMember
package import BINReplica
package import Scheduling
import Synchronization

/// A `Follower` that one source feeds and several tasks read. The source never waits for a reader.
package final class LiveFollower: Sendable {
    private typealias Waiter = (reader: Int, continuation: CheckedContinuation<ChangeQueue.Batch?, Never>)

    private struct State {
        var follower: Follower
        var waiters: [Waiter] = []
        /// The alarms that ring while a reader has changes.
        var alarms: [Int: Alarm] = [:]
        var isEnded = false
    }

    let reads: SharedValue<[Follower.Kind: ReadHistory]>
    let ticks = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    /// Why the copy of any followed kind may be wrong, as of the latest tick.
    package let latestGap = Published<ClusterGap?>(nil)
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
        var alarms: [Alarm] = []
        let result = state.withLock { state in
            state.follower.checkForPause(at: uptime)
            let result = body(&state.follower)
            for (reader, alarm) in state.alarms where state.follower.hasChanges(for: reader) { alarms.append(alarm) }
            for index in state.waiters.indices.reversed() {
                guard let batch = state.follower.take(for: state.waiters[index].reader) else { continue }
                ready.append((state.waiters.remove(at: index), batch))
            }
            return result
        }
        for (waiter, batch) in ready { waiter.continuation.resume(returning: batch) }
        for alarm in alarms { alarm.ring() }
        return result
    }

    /// Uses the follower without waking readers, which costs more than a packet. ``wakeReaders()`` must follow.
    func actQuietly(_ body: (inout Follower) -> Void) { state.withLock { body(&$0.follower) } }

    func wakeReaders() { act { _ in } }

    /// Rings an alarm whenever a reader has changes, and at the end. Passing nil stops that.
    package func wake(_ alarm: Alarm?, for reader: Int) {
        state.withLock { $0.alarms[reader] = alarm }
        alarm?.ring()
    }

    /// Tells the follower the time.
    package func tick() {
        let gap = act { follower in
            follower.advance(to: ReplicaTime(milliseconds: NodeClock.unixMilliseconds), uptime: uptime)
            return follower.gap(in: follower.followed)
        }
        latestGap.update { $0 = gap }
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
        let alarms = state.withLock { state in
            state.isEnded = true
            return Array(state.alarms.values)
        }
        for alarm in alarms { alarm.ring() }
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
