import BINMember
import BINReplica
import Scheduling

/// The batches on their way from a producer to one loop. The producer learns when the loop has ended.
final class Feed<Batch: Sendable>: Sendable {
    /// The end of a feed that the producer holds. It does not keep the feed alive.
    struct Inlet: Sendable {
        fileprivate let batches: AsyncStream<Result<Batch, ClusterError>>.Continuation
        fileprivate let waiting = SharedValue(0)

        /// The number of batches that the loop has not taken.
        var backlog: Int { waiting.act { $0 } }

        func put(_ batch: Batch) {
            waiting.act { $0 += 1 }
            batches.yield(.success(batch))
        }

        /// Waits while the loop is behind. A cancellation loses no batch.
        func makeRoom() async throws {
            var pause = Duration.milliseconds(1)
            while backlog >= 16 {
                try await Task.wait(for: pause)
                pause = min(pause * 2, .milliseconds(100))
            }
        }

        func end(with failure: ClusterError? = nil) {
            if let failure { batches.yield(.failure(failure)) }
            batches.finish()
        }

        func onEnd(_ action: @escaping @Sendable () -> Void) { batches.onTermination = { _ in action() } }
    }

    let inlet: Inlet
    private let batches: AsyncStream<Result<Batch, ClusterError>>

    init() {
        let (stream, continuation) = AsyncStream.makeStream(of: Result<Batch, ClusterError>.self)
        (batches, inlet) = (stream, Inlet(batches: continuation))
    }

    convenience init(failing failure: ClusterError) {
        self.init()
        inlet.end(with: failure)
    }

    deinit { inlet.end() }

    /// Returns the next batch; nil at the end, or if the task is cancelled.
    func next() async throws(ClusterError) -> Batch? {
        var iterator = batches.makeAsyncIterator()
        defer { inlet.waiting.act { $0 -= 1 } }
        return try await iterator.next()?.get()
    }
}

extension Feed: BatchReader where Batch == ChangeQueue.Batch {}
