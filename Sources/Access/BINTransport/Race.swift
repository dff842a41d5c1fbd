/// Runs tasks at the same time, and returns the result or error of the one that ends first. The others are cancelled.
package func race<Result: Sendable>(_ tasks: [@Sendable () async throws -> Result]) async throws -> Result {
    try await withThrowingTaskGroup(of: Result.self) { group in
        for task in tasks { group.addTask(operation: task) }
        defer { group.cancelAll() }
        guard let result = try await group.next() else { throw CancellationError() }
        return result
    }
}
