import BINFormats
import BINWire

/// The findings, takeovers, repairs and planned work that one agent has seen, limited by age and number (AG-28).
///
/// Its file has a header line, and one line per version of an entry. The last version counts.
package struct History: Sendable {
    package enum Change: Equatable, Sendable {
        case began(HistoryEntry)
        /// The severity has risen.
        case worsened(HistoryEntry)
        case ended(HistoryEntry)
    }

    /// The bytes that bring a file up to date.
    package enum Write: Equatable, Sendable {
        case append([UInt8])
        case replace([UInt8])
    }

    private struct Identity: Hashable {
        let kind: HistoryEntry.Kind
        let subject: String
        let from: Int64

        init(_ entry: HistoryEntry) { (kind, subject, from) = (entry.kind, entry.subject, entry.from) }
    }

    /// The entries in the order of their beginnings.
    package private(set) var entries: [HistoryEntry] = []
    private var unsaved: Set<Identity> = []
    /// The number of lines in the file; nil if it must be written anew.
    private var savedLines: Int?
    /// The ends that the file has of the open entries.
    private var savedEnds: [Identity: Int64] = [:]
    private var owners: [String: Int32] = [:]
    private let start: Int64

    package static let limit = (entries: 5000, seconds: Int64(30 * 86_400), fileBytes: 16 << 20)
    /// The seconds in which a restarted agent finds again what was open before.
    private static let restartTime: Int64 = 60
    /// The seconds after which the file learns that an entry is still open.
    private static let heartbeat: Int64 = 300
    private static let format = "opensips-bin history"

    package init(startedAt time: Int64) { start = time }

    /// Reads a file. Returns false if some lines are damaged; the others count.
    package mutating func read(_ bytes: [UInt8]) throws(StoredFault) -> Bool {
        var lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        // A crash can cut the last line off.
        lines.removeLast()
        _ = try JSONValue(Array(lines.first ?? []), format: Self.format, version: 1)
        let found = lines.dropFirst().compactMap { (try? JSONParser.parse(Array($0))).flatMap(HistoryEntry.init) }
        entries = Dictionary(found.map { (Identity($0), $0) }) { $1 }.values.sorted {
            ($0.from, $0.subject, $0.kind.rawValue) < ($1.from, $1.subject, $1.kind.rawValue)
        }
        for entry in entries where entry.kind == .takeover { owners[entry.subject] = entry.node }
        prune(at: start)
        return found.count == lines.count - 1
    }

    /// The entries, of which only those are open that this run of the agent has seen.
    package var confirmed: [HistoryEntry] {
        entries.map { entry in
            var entry = entry
            entry.isOpen = entry.isOpen && entry.to >= start
            return entry
        }
    }

    // MARK: Events

    /// Takes all findings and orders of the present, and returns how they differ from the earlier ones.
    /// - Parameters:
    ///   - present: entries whose `to` is the time at which they were last seen.
    ///   - isComplete: whether the agent has checked everything, so that it will find nothing again from before its start.
    package mutating func note(_ present: [HistoryEntry], isComplete: Bool = false, at now: Int64) -> [Change] {
        var changes: [Change] = []
        var rest = present
        for index in entries.indices where entries[index].isOpen {
            let former = entries[index]
            let identity = Identity(former)
            if let place = rest.firstIndex(where: { $0.kind == former.kind && $0.subject == former.subject }) {
                let latest = rest[place]
                rest.removeAll { $0.kind == former.kind && $0.subject == former.subject }
                entries[index].to = max(former.to, latest.to)
                if latest.rank >= former.rank {
                    entries[index].summary = latest.summary
                    entries[index].severity = latest.severity
                    entries[index].rule = latest.rule
                }
                if latest.rank > former.rank { changes.append(.worsened(entries[index])) }
                if latest.rank > former.rank || now - savedEnds[identity, default: 0] >= Self.heartbeat {
                    unsaved.insert(identity)
                }
            } else if isComplete || former.to >= start || former.kind == .planned
                || !(0..<Self.restartTime).contains(now - start)
            {
                entries[index].isOpen = false
                unsaved.insert(identity)
                changes.append(.ended(entries[index]))
            }
        }
        var begun: Set<Identity> = []
        for var entry in rest where begun.insert(Identity(entry)).inserted {
            entry.isOpen = true
            add(entry)
            changes.append(.began(entry))
        }
        prune(at: now)
        return changes
    }

    /// Records a takeover if a tag had another owner before.
    /// - Parameter reason: returns why a former owner has lost the tag, as a phrase after "because".
    package mutating func note(owner: Int32, of tag: String, at now: Int64, reason: (Int32) -> String?) {
        guard owners.count < 1024 || owners[tag] != nil, let former = owners.updateValue(owner, forKey: tag),
            former != owner
        else { return }
        let cause = reason(former).map { ", because \($0)" } ?? ""
        let summary = "Node \(owner) has taken the tag \(tag) from node \(former)\(cause)."
        add(HistoryEntry(.takeover, tag, at: now, summary: summary, node: owner))
    }

    /// Adds repairs to the sum of the latest ones, unless a minute has passed since.
    package mutating func note(repairs: [String: Int64], on node: Int32, areWritten: Bool, at now: Int64) {
        guard !repairs.isEmpty else { return }
        let subject = "\(node) \(areWritten ? "written" : "reported")"
        // A sum covers at most an hour, so that lasting repairs still show when they were made.
        var entry =
            entries.last { $0.kind == .repairs && $0.subject == subject && now - $0.to <= 60 && now - $0.from < 3600 }
            ?? HistoryEntry(.repairs, subject, at: now, summary: "", node: node)
        entry.to = max(entry.to, now)
        entry.counts.merge(repairs, uniquingKeysWith: +)
        let parts = entry.counts.sorted { $0.key < $1.key }.map { "\($1) \($0)" }.joined(separator: ", ")
        let total = Int(clamping: entry.counts.values.reduce(Int64(0), +)).counted("record")
        entry.summary = "The agent of node \(node) \(areWritten ? "has repaired" : "would repair") \(total): \(parts)."
        add(entry)
    }

    private mutating func add(_ entry: HistoryEntry) {
        let identity = Identity(entry)
        unsaved.insert(identity)
        if let index = entries.lastIndex(where: { $0.from == entry.from && Identity($0) == identity }) {
            entries[index] = entry
        } else {
            entries.append(entry)
        }
    }

    private mutating func prune(at now: Int64) {
        var surplus = entries.count - Self.limit.entries
        guard surplus > 0 || entries.first.map({ now - $0.from > Self.limit.seconds }) == true else { return }
        let count = entries.count
        entries.removeAll { entry in
            guard !entry.isOpen, surplus > 0 || now - entry.to > Self.limit.seconds else { return false }
            surplus -= 1
            return true
        }
        if surplus > 0 { entries.removeFirst(surplus) }
        // Old entries leave the file, too. Those beyond the limit leave it when it has grown.
        if entries.count < min(count, Self.limit.entries) { savedLines = nil }
    }

    // MARK: The file

    /// Returns what the file lacks; nil if it is up to date. Call ``noteFailedWrite()`` if it cannot be written.
    /// - Parameter isLast: whether the agent stops, so that the file needs the present ends of all open entries.
    package mutating func takeWrite(isLast: Bool = false) -> Write? {
        if isLast { unsaved.formUnion(entries.filter(\.isOpen).map(Identity.init)) }
        guard !unsaved.isEmpty || savedLines == nil else { return nil }
        func text(_ entries: [HistoryEntry]) -> [UInt8] { Array(entries.map { $0.json.text + "\n" }.joined().utf8) }
        let changed = entries.filter { unsaved.contains(Identity($0)) }
        unsaved = []
        for entry in changed { savedEnds[Identity(entry)] = entry.isOpen ? entry.to : nil }
        if let lines = savedLines, lines + changed.count <= entries.count + 1000 {
            savedLines = lines + changed.count
            return .append(text(changed))
        }
        savedLines = entries.count
        let header: JSONValue = ["format": .string(Self.format), "version": 1]
        return .replace(Array((header.text + "\n").utf8) + text(entries))
    }

    package mutating func noteFailedWrite() { savedLines = nil }
}
