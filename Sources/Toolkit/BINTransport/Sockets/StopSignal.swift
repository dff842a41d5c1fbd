import Synchronization

/// A flag that is set once. Setting it ends the current call of ``sleep(for:clock:)``, and later calls return at once.
final class StopSignal: Sendable {
    private struct State {
        var isSet = false
        var pause: Task<Void, Never>?
    }

    private let state = Mutex(State())

    var isSet: Bool { state.withLock { $0.isSet } }

    func set() {
        let pause = state.withLock { state in
            state.isSet = true
            return state.pause
        }
        pause?.cancel()
    }

    /// Sleeps until the time is over, the signal is set or the task is cancelled. Only one task may sleep at a time.
    func sleep(for duration: Duration, clock: any Clock<Duration>) async {
        let pause = Task { _ = try? await clock.sleep(for: duration) }
        let isSet = state.withLock { state in
            state.pause = pause
            return state.isSet
        }
        if isSet { pause.cancel() }
        await withTaskCancellationHandler {
            await pause.value
        } onCancel: {
            pause.cancel()
        }
    }
}
