import BINCapture
import Scheduling
import Synchronization

/// The answers about the latest moments. The page asks several questions about each moment, some at the same time.
final class RecentAnswers<Answer: Sendable>: Sendable {
    private let answers = Mutex<[(time: CaptureTime, task: Task<Answer, any Error>)]>([])

    private static var limit: Int { 4 }

    /// Returns the answer for a time. Calls with the same time share one run of `find`.
    func answer(
        at time: CaptureTime, _ find: @escaping @Sendable (CaptureTime) async throws -> Answer
    ) async throws -> Answer {
        let task = answers.withLock { answers in
            if let known = answers.first(where: { $0.time == time }) { return known.task }
            let task = Task(executorPreference: Current.executor) { try await find(time) }
            if answers.count == RecentAnswers.limit { answers.removeFirst() }
            answers.append((time, task))
            return task
        }
        return try await task.value
    }
}
