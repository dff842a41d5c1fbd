package import NIOPosix
import Scheduling

extension NIOThreadPool {
    /// Runs blocking or long work on this pool. In a simulation it runs at once, and takes no time.
    package func offload<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
        guard Current.isSimulated else { return try await runIfActive(body) }
        try Task.checkCancellation()
        return try body()
    }
}
