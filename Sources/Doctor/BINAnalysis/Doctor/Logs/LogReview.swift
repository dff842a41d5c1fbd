import BINMessages

/// Explains one log of a server, in bounded memory.
///
/// It reads the lines of standard error, syslog, the journal and containers, also as JSON, and lines that were copied
/// from them. ``LogReader`` finds the messages, ``LogMessage`` knows their meaning, and ``LogGroups`` joins those of one cause.
package struct LogReview: Sendable {
    package let name: String
    /// The number of unrecognised warnings that are not about replication.
    private(set) var otherWarnings = 0
    /// Whether the log has lines of level INFO, without which it does not show that a trouble has ended.
    private(set) var showsEndings = false
    private(set) var groups = LogGroups()
    /// The last line that is a known message and no fault.
    private(set) var lastRoutine: LogEntry?
    /// The last line that begins a start of the server, and the last one that only a running server writes.
    private(set) var lastStart = 0
    private(set) var lastSignOfRunning = 0
    /// The release of the latest start.
    private(set) var release: Release?
    /// The modules that have written a line.
    private(set) var modules: Set<String> = []
    private var hasKnownText = false
    private var reader = LogReader()
    /// The failed connections that a process may still be reporting, by its id.
    private var reports: [Int?: ConnectionReport] = [:]
    private var linkAddresses: Set<String> = []
    /// The messages that each origin can log, so that a line is compared with few patterns.
    private var candidates: [String: [Int]] = [:]

    package init(name: String) { self.name = name }

    package var lines: Int { reader.lines }
    /// Whether any line comes from OpenSIPS.
    package var isOfServer: Bool { reader.hasServer || hasKnownText }
    /// Whether any line comes from this toolkit.
    package var isOfAgent: Bool { reader.hasAgent }

    package mutating func read(_ bytes: [UInt8]) { for line in reader.read(bytes) { add(line) } }

    package mutating func finish() {
        for line in reader.finish() { add(line) }
        closeReports()
    }

    private static let runningOrigins = LogOrigins(
        "clusterer:bin_rcv_* clusterer:handle_* clusterer:do_action_* clusterer:*_timer")

    /// Notes what a line tells about the server itself.
    private mutating func noteServer(in line: LogLine) {
        if modules.count < 256 { modules.insert(String(line.origin.prefix { $0 != ":" })) }
        if line.origin == "core:main", line.text.starts(with: "version: opensips ".utf8) {
            let words = String(decoding: line.text.prefix(60), as: UTF8.self).split(separator: " ")
            release = words.dropFirst(2).first.flatMap { Release($0.prefix { $0 != "-" }) }
            lastStart = line.number
        } else if line.origin == "clusterer:mod_init", line.level == .info {
            lastStart = line.number
        } else if line.origin == "core:daemonize"
            ? line.text.suffix(6).elementsEqual("with 0".utf8)
            : line.origin.hasPrefix("clusterer:") && Self.runningOrigins.contains(line.origin)
        {
            lastSignOfRunning = line.number
        }
    }

    private mutating func add(_ line: LogLine) {
        noteServer(in: line)
        if line.level == .info, line.origin.hasPrefix("clusterer:") || line.origin.hasPrefix("core:sig") {
            showsEndings = true
        }
        guard let entry = entry(for: line) else {
            guard line.level >= .warning, line.origin != LogLine.unknownOrigin else { return }
            closeReport(of: line.process)
            guard line.level >= .error || UnknownErrors.kind(of: line.origin) == .replication else {
                return otherWarnings += 1
            }
            return groups.add(unknown: line)
        }
        if line.origin == LogLine.unknownOrigin { hasKnownText = true }
        guard entry.message.part != nil else {
            // Another process than the reporting one closes a failed connection.
            if entry.message.causes.contains(.connection) { closeReports() } else { closeReport(of: line.process) }
            if entry.message.rule == nil { lastRoutine = entry }
            return groups.add(entry)
        }
        if reports.count >= 256 { closeReports() }
        if !reports[line.process, default: ConnectionReport()].add(entry) {
            closeReport(of: line.process)
            _ = reports[line.process, default: ConnectionReport()].add(entry)
        }
        // A line that names its node is the last one. A result without a reason may follow from a line just before.
        if entry.match.node != nil || entry.message.part == .other && reports[line.process]?.entries.count == 1 {
            closeReport(of: line.process)
        }
    }

    private mutating func entry(for line: LogLine) -> LogEntry? {
        let indices = candidates[line.origin] ?? LogMessage.indices(of: line.origin)
        if candidates.count < ClusterObserver.limit { candidates[line.origin] = indices }
        for index in indices {
            if let match = LogMessage.all[index].match(line) { return LogEntry(line: line, index: index, match: match) }
        }
        return nil
    }

    private mutating func closeReports() {
        for (process, _) in reports.sorted(by: { $0.value.entries[0].line.number < $1.value.entries[0].line.number }) {
            closeReport(of: process)
        }
    }

    private mutating func closeReport(of process: Int?) {
        guard let report = reports.removeValue(forKey: process) else { return }
        if let address = report.linkAddress, linkAddresses.count < ClusterObserver.limit {
            linkAddresses.insert(address)
        }
        if let (entry, reason) = report.conclusion(linkAddresses: linkAddresses) { groups.add(entry, reason: reason) }
    }
}
