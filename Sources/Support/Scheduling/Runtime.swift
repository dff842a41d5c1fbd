/// The clocks, the timers and the thread that a task uses. Tests replace them, so that whole programs run in virtual time.
///
/// A runtime can also be a `Network` and a `LocalMachine`. It then provides the sockets and the server of its tasks.
package protocol Runtime: AnyObject, Sendable {
    var now: TimePoint { get }
    /// The time on the wall clock.
    var unixNanoseconds: Int64 { get }
    /// The executor of the tasks; nil for Swift's concurrency pool.
    var executor: (any TaskExecutor)? { get }
    /// Whether the calling thread may block.
    var mayBlock: Bool { get }
    /// Whether time is virtual. It would pass while work runs on another thread, so no task may start one.
    var isSimulated: Bool { get }

    /// Calls `fire` at a deadline, and returns a function that cancels the call.
    func schedule(at deadline: TimePoint, _ fire: @escaping @Sendable () -> Void) -> @Sendable () -> Void
}

extension Runtime {
    package var now: TimePoint { .system }
    package var unixNanoseconds: Int64 { systemUnixNanoseconds }
    package var isSimulated: Bool { false }

    /// Runs `body` and its child tasks with this runtime.
    package nonisolated(nonsending) func run<Value: Sendable, Failure>(
        _ body: () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        let result: Result<Value, Failure> = await Current.$runtime.withValue(self) {
            await withTaskExecutorPreference(executor) {
                do throws(Failure) { return .success(try await body()) } catch { return .failure(error) }
            }
        }
        return try result.get()
    }
}

/// The surroundings of the running task.
package enum Current {
    /// Nil for the clocks of the system and Swift's concurrency pool.
    @TaskLocal package static var runtime: (any Runtime)?

    package static var unixNanoseconds: Int64 { runtime?.unixNanoseconds ?? systemUnixNanoseconds }
    package static var isSimulated: Bool { runtime?.isSimulated == true }

    /// The executor for an unstructured task, which inherits the runtime, but not the executor of its creator.
    package static var executor: (any TaskExecutor)? { runtime?.executor }
}

extension Task<Never, Never> {
    /// Sleeps by the clock of the current runtime. Throws `CancellationError` if the task is cancelled.
    package static func wait(until deadline: TimePoint) async throws {
        guard Current.runtime != nil else { return try await sleep(for: deadline - .system, tolerance: .zero) }
        try await Alarm().wait(until: deadline)
    }

    package static func wait(for duration: Duration) async throws { try await wait(until: .now + duration) }
}
