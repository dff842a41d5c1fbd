import Dispatch

/// Runs `body` on a thread that may block, so that it does not occupy Swift's concurrency pool.
package nonisolated(nonsending) func withBlockingThread<Value: Sendable, Failure>(
    _ body: () async throws(Failure) -> Value
) async throws(Failure) -> Value {
    guard !Current.isSimulated else { return try await body() }
    return try await QueueRuntime().run(body)
}

/// A runtime whose tasks and timers run on a dispatch queue.
final class QueueRuntime: Runtime, TaskExecutor {
    /// The timers of tasks on the concurrency pool.
    static let pool = QueueRuntime(queue: .global())

    /// Marks the queues that may block. An unstructured task inherits a runtime, but runs elsewhere.
    private static let blockingMark = DispatchSpecificKey<Bool>()

    private let queue: DispatchQueue

    private init(queue: DispatchQueue) { self.queue = queue }

    convenience init() {
        self.init(queue: DispatchQueue(label: "bin.blocking"))
        queue.setSpecific(key: Self.blockingMark, value: true)
    }

    var executor: (any TaskExecutor)? { self }
    var mayBlock: Bool { DispatchQueue.getSpecific(key: Self.blockingMark) != nil }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }

    func schedule(at deadline: TimePoint, _ fire: @escaping @Sendable () -> Void) -> @Sendable () -> Void {
        // Dispatch sources are thread-safe, but Linux does not declare them as sendable.
        nonisolated(unsafe) let timer = DispatchSource.makeTimerSource(queue: queue)
        timer.schedule(deadline: .now() + .nanoseconds(Int(clamping: deadline.remainingNanoseconds)))
        timer.setEventHandler(handler: fire)
        timer.activate()
        return { timer.cancel() }
    }
}
