import BINAnalysis
import LibC

/// The priority of a line in the journal of systemd.
enum JournalPriority: Int {
    case critical = 2, error, warning, notice

    init(_ severity: Finding.Severity) {
        self = severity == .critical ? .critical : severity == .warning ? .warning : .notice
    }

    /// Reads the first word of a sentence such as "warning: …"; nil for plain information.
    init?(of sentence: String) {
        let words: [(String, JournalPriority)] = [
            ("critical: ", .critical), ("error: ", .error), ("warning: ", .warning),
        ]
        guard let priority = words.first(where: { sentence.hasPrefix($0.0) })?.1 else { return nil }
        self = priority
    }

    /// The descriptors that lead to the journal. Child processes inherit the variable, so the stream itself is compared.
    private static let streams: [CInt] = [1, 2].filter { descriptor in
        var status = stat()
        return fstat(descriptor, &status) == 0
            && environmentVariable("JOURNAL_STREAM") == "\(status.st_dev):\(status.st_ino)"
    }

    /// Returns the beginning of a line that gives it this priority; empty unless the descriptor leads to the journal.
    func prefix(on descriptor: CInt) -> String { Self.streams.contains(descriptor) ? "<\(rawValue)>" : "" }

    /// Gives each line of a text this priority.
    func marking(_ text: String, on descriptor: CInt) -> String {
        text.split(separator: "\n", omittingEmptySubsequences: false).map {
            $0.isEmpty ? "" : prefix(on: descriptor) + $0
        }
        .joined(separator: "\n")
    }
}
