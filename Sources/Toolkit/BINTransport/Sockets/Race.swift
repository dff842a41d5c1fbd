import Scheduling

/// Runs tasks at the same time, and returns the result or error of the one that ends first. The others are cancelled.
package func race<Result: Sendable>(_ tasks: [@Sendable () async throws -> Result]) async throws -> Result {
    try await withThrowingTaskGroup(of: Result.self) { group in
        for task in tasks { group.addTask(operation: task) }
        defer { group.cancelAll() }
        guard let result = try await group.next() else { throw CancellationError() }
        return result
    }
}

/// Returns the result of `work`; nil if it takes longer than `limit`, which cancels it.
@discardableResult
package func within<Result: Sendable>(_ limit: Duration, _ work: @escaping @Sendable () async throws -> Result)
    async throws -> Result?
{
    try await race([
        { try await work() },
        {
            try await Task.wait(for: limit)
            return nil
        },
    ])
}

/// Returns the result of `work`. Cancels it and throws `late` if it takes longer than `limit`.
package func within<Result: Sendable>(
    _ limit: Duration, orThrow late: any Error, _ work: @escaping @Sendable () async throws -> Result
) async throws -> Result {
    guard let result = try await within(limit, work) else { throw late }
    return result
}
