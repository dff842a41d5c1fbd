import BINMember
import Phrases
import Scheduling

/// Counts what sources read for a task, so that people can see a long reading advance.
package final class ReadProgress: Sendable {
    @TaskLocal package static var current: ReadProgress?

    private let counts = SharedValue((records: 0, bytes: 0))

    package func add(records: Int = 0, bytes: Int = 0) { counts.act { $0 = ($0.records + records, $0.bytes + bytes) } }

    /// Runs `body`, and reports at intervals what it has read.
    /// - Parameter report: gets a phrase such as `96 MB after 12 s`.
    package static func watch<Result>(
        every pause: Duration, during body: () async throws -> Result, report: @escaping @Sendable (String) -> Void
    ) async rethrows -> Result {
        let progress = ReadProgress()
        async let _ = progress.tell(every: pause, report)
        return try await $current.withValue(progress, operation: body)
    }

    private func tell(every pause: Duration, _ report: (String) -> Void) async {
        let start = TimePoint.now
        while (try? await Task.wait(for: pause)) != nil {
            let (records, bytes) = counts.act { $0 }
            let size = bytes < 1_000_000 ? "\(bytes / 1000) KB" : "\(bytes / 1_000_000) MB"
            let amount = records > 0 ? records.counted("record") : bytes > 0 ? size : "no answer"
            report("\(amount) after \((TimePoint.now - start).components.seconds) s")
        }
    }
}
