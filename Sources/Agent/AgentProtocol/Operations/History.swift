import BINFormats
import Phrases

/// The findings, events, repairs and planned work that one agent has seen, limited by age and number (AG-28).
///
/// Its file has a header line, and one line per version of an entry. The last version counts.
package struct History: Sendable {
    package enum Change: Equatable, Sendable {
        case began(HistoryEntry)
        /// The severity has risen.
        case worsened(HistoryEntry)
        /// The finding has turned out to have another cause.
        case renamed(HistoryEntry)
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
    /// The latest owner of each tag.
    package var owners: [String: Int32] = [:]
    /// The latest time at which this run has seen each tag with an owner.
    private var ownerSightings: [String: Int64] = [:]
    private let start: Int64

    package static let limit = (entries: 5000, seconds: Int64(30 * 86_400), fileBytes: 16 << 20, tags: 1024)
    /// The seconds in which a restarted agent finds again what was open before.
    private static let restartTime: Int64 = 60
    /// The seconds after which the file learns that an entry is still open.
    private static let heartbeat: Int64 = 300
    /// The seconds in which a tag passes from one owner to the next.
    private static let takeoverTime: Int64 = 30
    /// The seconds by which an agent may learn late that a drain has begun, or that a server has started.
    private static let drainMargin: Int64 = 5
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

    /// Returns the periods in which each node was drained.
    package func drains(at now: Int64) -> [Int32: [ClosedRange<Int64>]] {
        var periods: [Int32: [ClosedRange<Int64>]] = [:]
        for entry in entries where entry.kind == .planned && entry.rule == nil {
            guard let node = entry.node else { continue }
            let end = entry.isOpen ? max(now, entry.to) : entry.to
            periods[node, default: []].append(entry.from - Self.drainMargin...end + Self.drainMargin)
        }
        return periods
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
            let alike = rest.filter { $0.kind == former.kind }
            if let latest = alike.first(where: { $0.subject == former.subject })
                ?? alike.first(where: { $0.key == former.key || $0.key == former.subject })
            {
                rest.removeAll { $0.kind == latest.kind && $0.subject == latest.subject }
                entries[index].to = max(former.to, latest.to)
                entries[index].node = latest.node
                if latest.subject != former.subject {
                    rename(at: index, as: latest)
                    changes.append(.renamed(entries[index]))
                    continue
                }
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

    private mutating func rename(at index: Int, as cause: HistoryEntry) {
        savedEnds[Identity(entries[index])] = nil
        entries[index].subject = cause.subject
        entries[index].summary = cause.summary
        entries[index].rule = cause.rule
        // A lower severity could keep its end from being notified.
        if cause.rank > entries[index].rank { entries[index].severity = cause.severity }
        // An appended line would not replace those with the former subject.
        savedLines = nil
    }

    /// Notes the owner of a tag. Returns the former owner if this is a takeover to record.
    ///
    /// An agent that was away or cut off does not know when the tag has moved, so it leaves that to the new owner.
    /// - Parameter isOwn: whether the owner is the node of this agent.
    package mutating func note(owner: Int32, of tag: String, isOwn: Bool, at now: Int64) -> Int32? {
        guard owners.count < Self.limit.tags || owners[tag] != nil else { return nil }
        let isWitnessed = ownerSightings.updateValue(now, forKey: tag).map { now - $0 <= Self.takeoverTime } == true
        return owners.updateValue(owner, forKey: tag).flatMap { $0 != owner && (isOwn || isWitnessed) ? $0 : nil }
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

    /// Adds an entry, or a later version of one.
    package mutating func add(_ entry: HistoryEntry) {
        let identity = Identity(entry)
        unsaved.insert(identity)
        if let index = entries.lastIndex(where: { $0.from == entry.from && Identity($0) == identity }) {
            entries[index] = entry
        } else {
            entries.insert(entry, at: entries.lastIndex { $0.from <= entry.from }.map { $0 + 1 } ?? 0)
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
