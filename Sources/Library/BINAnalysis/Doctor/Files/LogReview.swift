package import BINCapture
import BINWire

/// Collects the messages about replication in one log of a server, in bounded memory.
///
/// It reads the lines of standard error, syslog and the journal, also as JSON, and lines that were copied from them.
package struct LogReview: Sendable {
    private struct Key: Hashable {
        let message: Int
        let node: Int32?
    }

    private struct Seen {
        var count = 1
        let firstLine: Int
        var lastLine: Int
        var text: String
        /// Whether a later message says that the trouble has ended.
        var isOver = false
    }

    package let name: String
    package private(set) var lines = 0
    /// Whether any line comes from OpenSIPS.
    package private(set) var isOfServer = false
    private var seen: [Key: Seen] = [:]
    private var line: [UInt8] = []
    private var followsReturn = false

    /// The number of bytes of a line that are read. The journal puts many fields before its message.
    private static let lineLimit = 8192
    /// The name of the program counts only as syslog and the journal write it, because many other texts mention it.
    private static let serverMarks = [
        "opensips[", "opensips:", "opensips.service", "opensips\"", ":core:", ":tm:", ":usrloc:", ":dialog:",
        ":clusterer:",
    ].compactMap(SearchedText.init)
    private static let debugMarks = ["DBG:", "\"DBG\""].compactMap(SearchedText.init)
    /// Each message has one of these, so that other lines cost little.
    private static let hints = [
        "node", "sync", "cluster", "repl", "bin", "mem", "usrloc", "dialog", "profile", "local", "packet", "chunks",
        "attempts", "cancel", "version", "too old", "[server=", "module", "source",
    ]
    .compactMap(SearchedText.init)

    package init(name: String) { self.name = name }

    /// Reads the next bytes. Zeros are left out, so that UTF-16 reads as ASCII does.
    package mutating func read(_ bytes: [UInt8]) {
        for byte in bytes where byte != 0 {
            let isSecondHalf = exchange(&followsReturn, with: byte == 13) && byte == 10
            if byte == 10 || byte == 13 {
                if !isSecondHalf { endLine() }
            } else if line.count < Self.lineLimit {
                line.append(byte)
            }
        }
    }

    package mutating func finish() { if !line.isEmpty { endLine() } }

    private mutating func endLine() {
        defer { line.removeAll(keepingCapacity: true) }
        lines += 1
        // A line that was copied from a web page has spaces that do not break.
        if line.contains(0xA0) { line.replace([0xC2, 0xA0], with: [32]) }
        func has(_ marks: [SearchedText]) -> Bool { marks.contains { $0.isFound(in: line.span.bytes) } }
        let isMarked = has(Self.serverMarks) || line.starts(with: "-- No entries".utf8)
        isOfServer = isOfServer || isMarked
        guard has(Self.hints), !has(Self.debugMarks), let index = LogMessage.index(for: line) else { return }
        let (message, text) = (LogMessage.all[index], String(decoding: line, as: UTF8.self))
        // Other programs write to the same log. A line with a process id has the name of its program, or a level of OpenSIPS.
        guard isMarked || !text.contains("]: ") || Self.start(of: text) != nil else { return }
        isOfServer = true
        let node = message.node(in: text)
        guard message.rule != nil else {
            for key in seen.keys
            where message.topic != nil && LogMessage.all[key.message].topic == message.topic && key.node ?? node == node
            {
                seen[key]?.isOver = true
            }
            return
        }
        let key = Key(message: index, node: node)
        guard seen[key] != nil || seen.count < ClusterObserver.limit else { return }
        let count = seen[key]?.count ?? 0
        seen[key] = Seen(
            count: count + 1, firstLine: seen[key]?.firstLine ?? lines, lastLine: lines, text: Self.quotation(text))
    }

    /// Returns the position of the level, after which the server's own text begins.
    private static func start(of line: String) -> String.Index? {
        ["ERROR:", "WARNING:", "CRITICAL:", "NOTICE:", "INFO:"].compactMap { line.firstRange(of: $0)?.lowerBound }.min()
    }

    /// Returns a line, or only the message of a long one, without the login of any URL in it.
    private static func quotation(_ line: String) -> String {
        let start =
            !line.hasPrefix("{") && line.utf8.count < 300
            ? line.startIndex : start(of: line) ?? line.firstRange(of: "\"message\"")?.lowerBound ?? line.startIndex
        let words = line[start...].prefix(400).split(whereSeparator: \.isWhitespace).map { word in
            word.firstRange(of: "://").map { word[..<$0.upperBound] + "…" } ?? word
        }
        return String(words.joined(separator: " ").prefix(300))
    }

    /// Returns one finding for each meaning and node. All messages about the link to one node are one finding.
    package func findings(at time: CaptureTime) -> [Finding] {
        func isLink(_ key: Key) -> Bool { LogMessage.all[key.message].topic == .link }
        // A message that names no node follows from those that do.
        let named = Set(seen.filter { isLink($0.key) && $0.key.node != nil }.values.map(\.isOver))
        let shown = seen.filter { !isLink($0.key) || $0.key.node != nil || !named.contains($0.value.isOver) }
            .sorted {
                ($0.value.isOver ? 1 : 0, $0.key.message, $0.value.firstLine) < (
                    $1.value.isOver ? 1 : 0, $1.key.message, $1.value.firstLine
                )
            }
        let groups = Dictionary(grouping: shown) {
            isLink($0.key) ? "\($0.key.node ?? 0)" : LogMessage.all[$0.key.message].meaning(for: $0.key.node)
        }
        return groups.values.sorted { $0[0].value.firstLine < $1[0].value.firstLine }.prefix(64).map { group in
            let (key, isOver) = (group[0].key, group[0].value.isOver)
            let message = LogMessage.all[key.message]
            let meaning = message.meaning(for: key.node)
            let ending = message.topic == .link ? "The link has come up since." : "A later sync has ended."
            let remains =
                message.topic == .link
                ? "Changes from that time may be missing on one side." : "None, if that sync had the same data."
            return Finding(
                message.rule ?? "", isOver ? .notice : message.severity, Finding.Place(node: key.node), since: nil,
                summary: isOver ? "\(meaning) \(ending)" : meaning, effect: isOver ? remains : message.effect,
                evidence: group.prefix(3).map { _, seen in
                    let more = seen.count > 1 ? " (\(seen.count) times since line \(seen.firstLine))" : ""
                    return Finding.Evidence(untimed: "\(name), line \(seen.lastLine): \(seen.text)\(more)", at: time)
                }, remedy: isOver ? "'opensips-bin diff' shows what differs now." : message.nextStep)
        }
    }
}
