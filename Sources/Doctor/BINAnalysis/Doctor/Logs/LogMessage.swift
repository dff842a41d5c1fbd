/// A kind of message in the log of a server, and what it means.
///
/// The tables are in the files beside this one, by subject. The first entry that fits a line counts. If several lines
/// tell of one cause, the earliest entry gives the finding, so specific entries come before general ones.
package struct LogMessage: Sendable {
    /// A trouble that several messages tell of.
    enum Topic: Sendable {
        case link, connection, flapping, disabled, sync, layout, record, socket
        case crash, start, sharedMemory, privateMemory, workers, address, database, descriptors

        /// Whether all messages of the topic about one node are one finding.
        var isOneCause: Bool { self != .sync && self != .record && self != .connection }
    }

    /// The part that a message has in the report of a failed connection: see ``ConnectionReport``.
    enum Part: Equatable, Sendable {
        /// The reason of the failure. BIN and SIP share the code that logs it.
        case reason
        /// The result for a link between nodes.
        case link
        /// The result for SIP or another protocol.
        case other
    }

    private let origins: LogOrigins
    private let patterns: [LogPattern]
    /// The rule that explains the cause; nil for a routine message.
    package let rule: DiagnosticRule?
    let severity: Finding.Severity
    let topic: Topic?
    /// The topics that can cause this message. Near one of their messages, it is only further evidence.
    let causes: Set<Topic>
    /// The topics whose trouble is over with this message.
    let ends: Set<Topic>
    let part: Part?
    /// The number of lines from which on the message is a fault.
    let threshold: Int
    /// The event as sentences. `NODE` stands for the node that the line names, and `DETAIL` for its detail. Text in
    /// braces is left out without a detail.
    private let meaning: String
    let effect: String
    let nextStep: String
    /// For a reason: the rule and the next step, if the connection is a link between nodes.
    let onLink: (rule: DiagnosticRule, nextStep: String)?

    /// - Parameters:
    ///   - origins: the places that log the message, as for ``LogOrigins``.
    ///   - texts: patterns as for ``LogPattern``, separated by `|`; empty for all warnings and errors of those places.
    ///     A pattern may begin with a gap only if no phone can put text into a message of those places.
    init(
        _ origins: String, _ texts: String, _ rule: DiagnosticRule?, _ severity: Finding.Severity, topic: Topic? = nil,
        after causes: Set<Topic> = [], ends: Set<Topic> = [], part: Part? = nil, threshold: Int = 1,
        _ meaning: String, effect: String = "", next: String = "Nothing is to be done.",
        onLink: (rule: DiagnosticRule, nextStep: String)? = nil
    ) {
        self.origins = LogOrigins(origins)
        patterns = texts.split(separator: "|").map { LogPattern($0) }
        self.rule = rule
        self.severity = severity
        self.topic = topic
        self.causes = causes
        self.ends = ends
        self.part = part
        self.threshold = threshold
        self.meaning = meaning
        self.effect = effect
        nextStep = next
        self.onLink = onLink
    }

    static let all: [LogMessage] = [
        routine, crashes, memory, starts, members, links, syncs, records, workers, sending, databases, reasons, results,
    ].flatMap(\.self)

    /// Returns the indices in ``all`` of the messages that a place can log.
    static func indices(of origin: String) -> [Int] {
        all.indices.filter {
            origin == LogLine.unknownOrigin ? all[$0].part != .reason : all[$0].origins.contains(origin)
        }
    }

    /// Compares the text of a line whose origin fits.
    func match(_ line: LogLine) -> LogPattern.Match? {
        let isBare = line.origin == LogLine.unknownOrigin
        guard !patterns.isEmpty else { return line.level >= .warning && !isBare ? LogPattern.Match() : nil }
        for pattern in patterns {
            if let match = pattern.match(line.text), !isBare || pattern.isDistinct { return match }
        }
        return nil
    }

    func meaning(_ match: LogPattern.Match) -> String {
        let parts = meaning.split(omittingEmptySubsequences: false) { $0 == "{" || $0 == "}" }
        return parts.enumerated().filter { $0.offset.isMultiple(of: 2) || match.detail != nil }.map(\.element).joined()
            .replacing("NODE", with: match.node.map { "node \($0)" } ?? "another node")
            .replacing("DETAIL", with: match.detail ?? "").capitalizedFirst
    }

    /// Returns what some lines of a log mean, and what to do; empty if they are no known message and no error.
    package static func explaining(_ lines: String) -> [(rule: String?, text: String)] {
        var review = LogReview(name: "the text")
        review.read(Array(lines.utf8))
        review.finish()
        return review.explanations
    }
}

// The phrases that several tables use.
extension LogMessage {
    static let lost = "Changes from that time may be missing on one side."
    static let apart = ObservedCluster.linkEffect
    static let look = "Run 'opensips-bin doctor' on that server: it shows whether this lasts, and why."
    static let compare = "Give the configuration files of the nodes to 'opensips-bin doctor'."
    static let releases = "Compare the releases with 'opensips-bin compat'."
    static let diff = "'opensips-bin doctor' on the server, without a log, shows what differs now."
    static let restartCost = ObservedCluster.unknownRestartLoss
    static let syncCost =
        "A sync of calls deletes those that its donor lacks, and the log does not show which node has more: "
        + "compare them first with 'opensips-bin diff'."
    static let memoryTopics: Set<Topic> = [.sharedMemory, .privateMemory]
}
