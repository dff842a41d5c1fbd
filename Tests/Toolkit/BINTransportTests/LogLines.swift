import Logging
import Synchronization
import TestSupport

/// The log output of a test: one line per message, with its metadata.
final class LogLines: Sendable {
    private let lines = Mutex<[String]>([])

    var logger: Logger {
        var logger = Logger(label: "test") { _ in Handler(lines: self) }
        logger.logLevel = .debug
        return logger
    }

    /// Returns whether a line contains all of these words. Waits for it, because a line may be written shortly after
    /// the event that the test has seen.
    func show(_ words: [String]) async -> Bool {
        await happens { lines.withLock { lines in lines.contains { line in words.allSatisfy { line.contains($0) } } } }
    }

    private struct Handler: LogHandler {
        let lines: LogLines
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.debug

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) {
            let merged = metadata.merging(event.metadata ?? [:]) { $1 }
            let words = merged.map { "\($0)=\($1)" }.sorted().joined(separator: " ")
            lines.lines.withLock { $0.append("\(event.message) \(words)") }
        }
    }
}
