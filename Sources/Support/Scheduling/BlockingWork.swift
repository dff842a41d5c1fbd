import Dispatch
import Synchronization

/// Work that blocks, on a thread of its own. A pool would let one slow server delay the requests to all others.
package final class BlockingWork: Sendable {
    private let cancelled = Atomic(false)

    /// Whether the task that waits for the work was cancelled. Long work checks this regularly.
    package var isCancelled: Bool { cancelled.load(ordering: .relaxed) }

    /// Runs `body`, and waits for its end even if the task is cancelled.
    package static func run<Value: Sendable, Failure>(
        _ body: @escaping @Sendable (BlockingWork) throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        let work = BlockingWork()
        let result: Result<Value, Failure> = await withTaskCancellationHandler {
            if Current.runtime?.mayBlock == true { return Result { () throws(Failure) in try body(work) } }
            return await withCheckedContinuation { continuation in
                DispatchQueue(label: "bin.blocking").async {
                    continuation.resume(returning: Result { () throws(Failure) in try body(work) })
                }
            }
        } onCancel: {
            work.cancelled.store(true, ordering: .relaxed)
        }
        return try result.get()
    }
}
