import Synchronization
import UnixSignals

/// Handles SIGINT (Ctrl-C) and SIGTERM for commands that finish their work before they end.
enum Interruption {
    private static let hasArrived = Atomic(false)

    /// Whether a signal has arrived since ``watch(stop:)`` was called.
    static var isRequested: Bool { hasArrived.load(ordering: .relaxed) }

    static func watch(stop: @escaping @Sendable () -> Void = {}) {
        Task.detached {
            for await _ in await UnixSignalsSequence(trapping: .sigint, .sigterm) {
                hasArrived.store(true, ordering: .relaxed)
                stop()
            }
        }
    }
}

struct Interrupted: Error, CustomStringConvertible {
    var description: String { "interrupted" }
}

/// Runs `task`. On SIGINT or SIGTERM, cancels it. Throws ``Interrupted`` unless the cancelled task still returns a result.
func interruptible<Result: Sendable>(_ task: @escaping @Sendable () async throws -> Result) async throws -> Result {
    let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
    return try await withThrowingTaskGroup(of: Result?.self) { group in
        group.addTask { try await task() }
        group.addTask {
            for await _ in signals { break }
            return nil
        }
        defer { group.cancelAll() }
        if let first = try await group.next(), let result = first { return result }
        group.cancelAll()
        guard let last = try? await group.next(), let result = last else { throw Interrupted() }
        return result
    }
}
