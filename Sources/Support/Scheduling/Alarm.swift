import Synchronization

/// Lets one task sleep until something has happened, or until a deadline. Any thread may ring it.
///
/// A ring that finds no sleeper ends the next wait, so a task can look at its state first, and then wait without missing a change.
package final class Alarm: Sendable {
    private struct Sleeper {
        let continuation: CheckedContinuation<Void, Never>
        let runtime: any Runtime
        var timer: (deadline: TimePoint, cancel: @Sendable () -> Void)?
    }

    private struct State {
        var hasRung = false
        /// The earliest time of ``ring(at:)`` that has not come yet.
        var setFor: TimePoint?
        var sleeper: Sleeper?
    }

    private let state = Mutex(State())

    package init() {}

    package func ring() { wake(remembers: true) }

    /// Rings at a time, unless the alarm is already set for an earlier one.
    package func ring(at deadline: TimePoint) {
        state.withLock { state in
            guard deadline < state.setFor ?? deadline + .seconds(1) else { return }
            state.setFor = deadline
            startTimer(&state, at: deadline)
        }
    }

    /// Returns when the alarm rings, or at the deadline. Throws `CancellationError` if the task is cancelled.
    package nonisolated(nonsending) func wait(until deadline: TimePoint? = nil) async throws {
        let runtime = Current.runtime ?? QueueRuntime.pool
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isOver = state.withLock { state in
                    guard !state.hasRung, !Task.isCancelled else { return true }
                    state.sleeper = Sleeper(continuation: continuation, runtime: runtime)
                    if let earliest = [deadline, state.setFor].compactMap(\.self).min() {
                        startTimer(&state, at: earliest)
                    }
                    return false
                }
                if isOver { continuation.resume() }
            }
        } onCancel: {
            wake(remembers: false)
        }
        let now = runtime.now
        state.withLock { state in
            state.hasRung = false
            if let time = state.setFor, time <= now { state.setFor = nil }
        }
        try Task.checkCancellation()
    }

    private func startTimer(_ state: inout State, at deadline: TimePoint) {
        guard let sleeper = state.sleeper, sleeper.timer.map({ deadline < $0.deadline }) ?? true else { return }
        sleeper.timer?.cancel()
        state.sleeper?.timer = (deadline, sleeper.runtime.schedule(at: deadline) { self.fire(deadline) })
    }

    /// A timer can fire while it is being cancelled, and must not end a later wait then.
    private func fire(_ deadline: TimePoint) {
        let sleeper = state.withLock { $0.sleeper?.timer?.deadline == deadline ? $0.sleeper.take() : nil }
        sleeper?.timer?.cancel()
        sleeper?.continuation.resume()
    }

    private func wake(remembers: Bool) {
        let sleeper = state.withLock { state in
            state.hasRung = state.hasRung || remembers
            return state.sleeper.take()
        }
        sleeper?.timer?.cancel()
        sleeper?.continuation.resume()
    }
}
