import BINFormats
import BINMember
import BINSources
import Synchronization

/// A progress bar on standard error, shown while large files or servers are read.
final class Progress: Sendable {
    private let smallest: UInt64
    private let isShown: Bool
    /// The percentage, or for a pipe the megabytes, on the screen.
    private let shown = Mutex<UInt64?>(nil)

    /// Creates a bar for files of at least `smallest` bytes. `besideOutput` shows it even if output goes to a terminal.
    init(smallest: UInt64 = 4 << 20, besideOutput: Bool = false) {
        self.smallest = smallest
        isShown = Terminal.standardErrorIsTerminal && (besideOutput || !Terminal.standardOutputIsTerminal)
    }

    deinit { finish() }

    /// Updates the bar for a file of which `bytes` of `total` have been read. `total` is nil if the size is unknown.
    func update(_ name: String, _ bytes: UInt64, _ total: UInt64?) {
        guard isShown, total ?? bytes >= smallest else { return }
        if let total, bytes >= total { return finish() }
        let step = total.map { UInt64(Double(bytes) / Double($0) * 100) } ?? bytes >> 20
        guard shown.withLock({ exchange(&$0, with: step) }) != step else { return }
        guard total != nil else { return Terminal.write("\r\(name) \(step) MB\u{1B}[K", to: 2) }
        let filled = Int(step) * 30 / 100
        let bar = String(repeating: "█", count: filled) + String(repeating: "░", count: 30 - filled)
        Terminal.write("\r\(name) \(bar) \(step)%\u{1B}[K", to: 2)
    }

    /// Runs a reading of live nodes, and shows how far it has come.
    /// - Parameter body: must call its argument before it prints anything.
    static func whileReading<Result>(_ name: String, _ body: (_ end: @escaping () -> Void) async throws -> Result)
        async rethrows
        -> Result
    {
        let (progress, hasEnded) = (Progress(besideOutput: true), SharedValue(false))
        func end() { hasEnded.act { if !exchange(&$0, with: true) { progress.finish() } } }
        defer { end() }
        return try await ReadProgress.watch(every: .seconds(2), during: { try await body(end) }) { text in
            hasEnded.act { if !$0 { progress.show("reading the \(name): \(text)") } }
        }
    }

    private func show(_ text: String) {
        guard isShown else { return }
        shown.withLock { $0 = 0 }
        Terminal.write("\r\(text)\u{1B}[K", to: 2)
    }

    func finish() {
        if shown.withLock({ $0.take() }) != nil { Terminal.write("\r\u{1B}[K", to: 2) }
    }
}
