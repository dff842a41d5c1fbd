/// The lines of a log, grouped by their cause, in bounded memory.
struct LogGroups: Sendable {
    /// The lines of one kind, with the latest of the highest level as their example.
    struct Sample: Sendable {
        var count = 1
        let firstLine: Int
        var line: LogLine

        init(_ line: LogLine) {
            firstLine = line.number
            self.line = line
        }

        mutating func add(_ line: LogLine) {
            count += 1
            if line.level >= self.line.level, line.number > self.line.number { self.line = line }
        }
    }

    /// The lines of one message about one node, and those that follow from them.
    struct Group: Sendable {
        var entry: LogEntry
        var reason: LogEntry?
        var sample: Sample
        var consequences: [Sample] = []

        var message: LogMessage { entry.message }
        var node: Int32? { entry.match.node }
        var lastLine: Int { entry.line.number }

        mutating func add(consequence line: LogLine) {
            if let index = consequences.firstIndex(where: { $0.line.origin == line.origin }) {
                consequences[index].add(line)
            } else if consequences.count < 8 {
                consequences.append(Sample(line))
            }
        }
    }

    private struct Key: Hashable {
        let message: Int
        let reason: Int?
        var subject: String?
    }

    private struct Ending: Hashable {
        let topic: LogMessage.Topic
        let subject: String?
    }

    /// The number of lines over which a cause explains other messages. Other processes write in between.
    static let reach = 20
    /// The number of groups from which on nodes and functions are no longer told apart.
    private static let limit = 512

    private var groups: [Key: Group] = [:]
    /// The unrecognised warnings and errors, by origin.
    private(set) var unknown: [String: Sample] = [:]
    private var latest: [LogMessage.Topic: (key: Key, line: LogLine)] = [:]
    /// The last line that has ended each trouble.
    private var endings: [Ending: Int] = [:]

    var all: [Group] {
        groups.values.sorted { ($0.sample.firstLine, $0.entry.index) < ($1.sample.firstLine, $1.entry.index) }
    }

    /// Returns the node or the capability that a line is about.
    private static func subject(of entry: LogEntry) -> String? {
        let isOfSync = entry.message.topic == .sync || entry.message.ends.contains(.sync)
        return isOfSync ? entry.match.detail : entry.match.node.map { "\($0)" }
    }

    /// Returns whether a later message says that the trouble has ended.
    func isOver(_ group: Group) -> Bool {
        group.message.topic.flatMap { endings[Ending(topic: $0, subject: Self.subject(of: group.entry))] } ?? 0
            > group.lastLine
    }

    mutating func add(_ entry: LogEntry, reason: LogEntry? = nil) {
        let message = entry.message
        let subject = Self.subject(of: entry)
        for topic in message.ends {
            // A link comes up once after each start. That does not count as flapping.
            if topic == .flapping { groups = groups.filter { $0.value.message.topic != topic } }
            let ending = Ending(topic: topic, subject: subject)
            if endings[ending] != nil || endings.count < Self.limit { endings[ending] = entry.line.number }
            // Any link or sync ends the trouble that names none. A disabling without a node is that of the server.
            if topic != .disabled { endings[Ending(topic: topic, subject: nil)] = entry.line.number }
        }
        guard message.rule != nil else { return }
        if reason == nil, attach(entry.line, to: message.causes, inSameProcess: false) { return }
        var key = Key(message: entry.index, reason: reason?.index, subject: subject)
        if groups[key] == nil, groups.count >= Self.limit { key.subject = nil }
        var group = groups.removeValue(forKey: key)
        group?.sample.add(entry.line)
        // The report of a connection can end long after its lines.
        if group?.lastLine ?? 0 < entry.line.number {
            group?.entry = entry
            group?.reason = reason
        }
        groups[key] = group ?? Group(entry: entry, reason: reason, sample: Sample(entry.line))
        if let topic = message.topic { latest[topic] = (key, entry.line) }
    }

    /// Adds an unrecognised warning or error.
    mutating func add(unknown line: LogLine) {
        // After a syntax error, the server prints lines of its configuration, which can have secrets.
        if line.origin == LogLine.script, latest[.start].map({ line.number - $0.line.number <= Self.reach }) == true {
            return
        }
        // Each caller reports a failed allocation, or a failed start, in its own words.
        if attach(line, to: LogMessage.memoryTopics.union([.start, .address]), inSameProcess: true) { return }
        let origin = unknown[line.origin] != nil || unknown.count < Self.limit ? line.origin : "other functions"
        if unknown[origin]?.add(line) == nil { unknown[origin] = Sample(line) }
    }

    /// Makes a line evidence of the nearest cause, and returns whether there is one.
    private mutating func attach(_ line: LogLine, to topics: Set<LogMessage.Topic>, inSameProcess: Bool) -> Bool {
        let near = topics.compactMap { latest[$0] }.filter { _, cause in
            abs(line.number - cause.number) <= (inSameProcess ? 6 : Self.reach)
                && (!inSameProcess || cause.process == line.process)
        }
        guard let key = near.max(by: { $0.line.number < $1.line.number })?.key else { return false }
        return groups[key]?.add(consequence: line) != nil
    }
}
