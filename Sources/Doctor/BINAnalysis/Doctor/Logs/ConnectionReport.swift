/// The consecutive lines in which one process reports one failed connection.
///
/// Each layer logs a line, from the socket up to the module. Only the lower ones know the reason, and only the upper
/// ones know whether the connection was a link between nodes or carried SIP.
struct ConnectionReport: Sendable {
    private(set) var entries: [LogEntry] = []

    private static let linkModules = LogOrigins("proto_bin*:*")
    private static let brokenLink = LogMessage.all.count - LogMessage.results.count

    private var result: LogEntry? { best { $0 != .reason } }
    private var reason: LogEntry? { best { $0 == .reason } }

    private func best(_ fits: (LogMessage.Part?) -> Bool) -> LogEntry? {
        entries.filter { fits($0.message.part) }.min { $0.index < $1.index }
    }

    /// Adds a line, unless it begins another report.
    mutating func add(_ entry: LogEntry) -> Bool {
        if let last = entries.last {
            let repeats = entries.contains { $0.line.origin == entry.line.origin && $0.line.text == entry.line.text }
            guard !repeats, entries.count < 16, entry.line.number - last.line.number <= LogGroups.reach,
                last.message.part == .reason || last.message.part == entry.message.part, last.match.node == nil
            else { return false }
        }
        entries.append(entry)
        return true
    }

    /// The address of a node that the report names.
    var linkAddress: String? { entries.first { $0.message.part == .link && $0.match.detail != nil }?.match.detail }

    /// Returns the line that gives the finding, and the line with its reason.
    /// - Parameter linkAddresses: the addresses that other reports have shown to be those of nodes.
    func conclusion(linkAddresses: Set<String>) -> (entry: LogEntry, reason: LogEntry?)? {
        if let result { return (result, reason) }
        guard let reason else { return nil }
        let isLink = entries.contains { entry in
            Self.linkModules.contains(entry.line.origin)
                || entry.match.detail.map {
                    linkAddresses.contains($0) || $0.hasSuffix(":\(ObservedCluster.usualPort)")
                }
                    == true
        }
        return isLink ? (LogEntry(line: reason.line, index: Self.brokenLink, match: .init()), reason) : (reason, nil)
    }
}

/// A line that is a known message.
struct LogEntry: Sendable {
    let line: LogLine
    /// The position of the message in ``LogMessage/all``.
    let index: Int
    let match: LogPattern.Match

    var message: LogMessage { LogMessage.all[index] }
    var meaning: String { message.meaning(match) }
}
