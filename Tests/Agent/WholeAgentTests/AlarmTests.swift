import Scheduling
import SimulatedHosts
import Testing

@Suite(.timeLimit(.minutes(30))) struct AlarmTests {
    private let alarm = Alarm()

    /// Returns the whole seconds of a wait that has a deadline after a minute.
    private func sleep() async throws -> Int {
        let start = TimePoint.now
        try await alarm.wait(until: start + .seconds(60))
        return Int((.now - start) / .seconds(1))
    }

    @Test func `rings before a wait end that wait, and no other`() async throws {
        try await SimulatedSite.run { _ in
            alarm.ring()
            alarm.ring()
            let waits = [try await sleep(), try await sleep()]
            #expect(waits == [0, 60])
        }
    }

    @Test func `the earliest time counts, also if it is set during a wait`() async throws {
        try await SimulatedSite.run { _ in
            async let first = sleep()
            try await Task.wait(for: .seconds(1))
            for delay in [30, 9, 20] { alarm.ring(at: .now + .seconds(delay)) }
            let waits = [try await first, try await sleep()]
            #expect(waits == [10, 60])
        }
    }

    @Test func `cancelling ends a wait without a deadline`() async throws {
        try await SimulatedSite.run { _ in
            await withTaskGroup { tasks in
                tasks.addTask { await #expect(throws: CancellationError.self) { try await alarm.wait() } }
                try? await Task.wait(for: .seconds(1))
                tasks.cancelAll()
            }
        }
    }
}
