package import BINFormats
import ManagementProtocol

/// A period or a moment in the history of a cluster. Times are seconds since 1970.
package struct HistoryEntry: Equatable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case finding, silenced, takeover, repairs
        /// A drain, a silence or a pause.
        case planned
    }

    /// Something that has happened once. The name is the ``rule`` of its entry.
    ///
    /// Restarts and downtimes have the kind of a finding or of planned work, because former agents refuse further kinds.
    package enum Event: String, Sendable { case takeover, restart, downtime }

    package private(set) var kind: Kind
    /// The name by which all agents know the same thing: a rule with its place, a tag, or the subject of an order.
    package var subject: String
    /// The subject with which the entry began. The notifications about a finding keep it when its cause shows.
    package let key: String
    package var from: Int64
    package var to: Int64
    package var isOpen = false
    package var summary: String
    package var rule: String?
    package var severity: String?
    /// The node that is concerned. For a takeover, it is the new owner.
    package var node: Int32?
    /// The number of repairs, by reason.
    package var counts: [String: Int64] = [:]
    /// The agents that have recorded the entry. Their own files leave this out.
    package var seenBy: Set<Int32> = []

    private static let textLimit = 400

    package init(
        _ kind: Kind, _ subject: String, at time: Int64, summary: String, node: Int32? = nil, key: String? = nil
    ) {
        self.kind = kind
        self.key = (key ?? subject).prefix(bytes: Self.textLimit)
        self.subject = subject.prefix(bytes: Self.textLimit)
        self.summary = summary.prefix(bytes: Self.textLimit)
        self.node = node
        from = time
        to = time
    }

    /// - Parameter part: the part of the node that the event concerns, such as `server`.
    init(_ event: Event, of part: String, _ node: Int32, at time: Int64, summary: String) {
        self.init(.finding, "\(event) \(part) \(node)", at: time, summary: summary, node: node)
        rule = event.rawValue
        severity = "warning"
    }

    /// - Parameter reason: why the former owner has lost the tag, as a phrase after "because".
    package init(takeoverOf tag: String, by owner: Int32, from former: Int32, at time: Int64, because reason: String?) {
        let cause = reason.map { ", because \($0)" } ?? ""
        let summary = "Node \(owner) has taken the tag \(tag) from node \(former)\(cause)."
        self.init(.takeover, tag, at: time, summary: summary, node: owner)
        rule = Event.takeover.rawValue
        severity = "warning"
    }

    package init(_ order: PlannedWork.Order, at time: Int64) {
        let phrase = order.phrase
        self.init(
            .planned, order.statement, at: time, summary: phrase.prefix(1).uppercased() + phrase.dropFirst() + ".")
        if case .drain(let node) = order.subject { self.node = node }
    }

    package var event: Event? { kind == .takeover ? .takeover : rule.flatMap(Event.init) }

    /// An event that an operator has caused does not count as a fault.
    package mutating func markAsPlanned() {
        if kind == .finding { kind = .planned }
        severity = "notice"
    }

    /// Returns a duration in a unit that suits it, such as `5 min`.
    package static func text(ofSeconds seconds: Int64) -> String {
        seconds < 120 ? "\(seconds) s" : seconds < 7200 ? "\(seconds / 60) min" : "\(seconds / 3600) h"
    }

    /// The position of the severity, from 0 for none.
    package var rank: Int { ["notice", "warning", "critical"].firstIndex { $0 == severity }.map { $0 + 1 } ?? 0 }

    package var json: JSONValue {
        [
            "kind": .string(kind.rawValue), "subject": .string(subject), "from": .of(from), "to": .of(to),
            "open": .bool(isOpen), "summary": .string(summary), "rule": rule.map { .string($0) } ?? .null,
            "severity": severity.map { .string($0) } ?? .null, "node": node.map { .of($0) } ?? .null,
            "counts": .object(counts.sorted { $0.key < $1.key }.map { ($0, .of($1)) }),
            "seenBy": .array(seenBy.sorted().map { .of($0) }), "key": .string(key),
        ]
    }

    package init?(_ object: JSONValue) {
        guard let kind = Kind(rawValue: object.text(of: "kind")), let from = object["from"]?.unixTime,
            let to = object["to"]?.unixTime
        else { return nil }
        self.init(
            kind, object.text(of: "subject"), at: from, summary: object.text(of: "summary"),
            node: object["node"]?.int32,
            key: object["key"]?.string
        )
        self.to = max(from, to)
        isOpen = object["open"] == .bool(true)
        rule = object["rule"]?.string?.prefix(bytes: 40)
        severity = object["severity"]?.string?.prefix(bytes: 40)
        seenBy = Set((object["seenBy"]?.array ?? []).prefix(256).compactMap(\.int32))
        guard case .object(let members)? = object["counts"] else { return }
        for (reason, count) in members.prefix(32) { counts[reason.prefix(bytes: 40)] = count.unixTime }
    }
}

extension [HistoryEntry] {
    /// The seconds by which two agents may differ about the same event.
    private static let tolerance: Int64 = 10

    /// Joins the entries in which several agents tell of the same thing. The result is sorted by time.
    package var joined: [HistoryEntry] {
        var result: [HistoryEntry] = []
        var latest: [String: Int] = [:]
        for entry in sorted(by: { ($0.from, $0.subject, $0.summary) < ($1.from, $1.subject, $1.summary) }) {
            let key = "\(entry.kind) \(entry.subject)"
            guard let index = latest[key], Self.isSame(entry, as: result[index]) else {
                latest[key] = result.count
                result.append(entry)
                continue
            }
            let isNear = entry.from - result[index].to <= Self.tolerance
            // The former owner of a tag knows best why it has lost it.
            let saysMore = entry.kind == .takeover && isNear && entry.summary.count > result[index].summary.count
            if saysMore { result[index].summary = entry.summary }
            if entry.kind == .takeover {
                // An agent that learns of it late cannot tell whether it was planned.
                if entry.node.map(entry.seenBy.contains) == true { result[index].severity = entry.severity }
            } else if entry.rank > result[index].rank {
                result[index].summary = entry.summary
                result[index].severity = entry.severity
                result[index].rule = entry.rule
            }
            result[index].seenBy.formUnion(entry.seenBy)
            guard entry.kind != .takeover else { continue }
            result[index].to = Swift.max(result[index].to, entry.to)
            result[index].isOpen = result[index].isOpen || entry.isOpen
        }
        let outages = result.filter { $0.kind == .finding && $0.rule == "node-down" }
        return result.filter { !Self.isViewFromInside($0, of: outages) }
    }

    /// Returns whether an entry is only the view of a host that was cut off while the others have seen it down.
    private static func isViewFromInside(_ entry: HistoryEntry, of outages: [HistoryEntry]) -> Bool {
        guard entry.kind == .finding, entry.seenBy.count == 1, let node = entry.seenBy.first,
            entry.rule == "tag-active-nowhere" || entry.rule == "missing-link" && entry.node == node
        else { return false }
        // Each side notices the beginning and the end after its own timeouts.
        let margin = 3 * tolerance
        return outages.contains { outage in
            outage.node == node && entry.from >= outage.from - margin && !outage.seenBy.contains(node)
                && (outage.isOpen || !entry.isOpen && entry.to <= outage.to + margin)
        }
    }

    private static func isSame(_ entry: HistoryEntry, as earlier: HistoryEntry) -> Bool {
        switch entry.kind {
        // An agent that was away or cut off learns of a takeover later.
        case .takeover: entry.node == earlier.node
        case .repairs: false
        case .finding, .silenced, .planned:
            entry.event == nil && (earlier.isOpen || entry.from - earlier.to <= tolerance)
        }
    }
}
