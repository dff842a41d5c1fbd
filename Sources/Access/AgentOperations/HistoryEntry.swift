package import BINFormats
import ManagementProtocol

/// A period or a moment in the history of a cluster. Times are seconds since 1970.
package struct HistoryEntry: Equatable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case finding, silenced, takeover, repairs
        /// A drain, a silence or a pause.
        case planned
    }

    package let kind: Kind
    /// The name by which all agents know the same thing: a rule with its place, a tag, or the subject of an order.
    package let subject: String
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

    package init(_ kind: Kind, _ subject: String, at time: Int64, summary: String, node: Int32? = nil) {
        self.kind = kind
        self.subject = subject.prefix(bytes: Self.textLimit)
        self.summary = summary.prefix(bytes: Self.textLimit)
        self.node = node
        from = time
        to = time
    }

    /// The position of the severity, from 0 for none.
    package var rank: Int { ["notice", "warning", "critical"].firstIndex { $0 == severity }.map { $0 + 1 } ?? 0 }

    package var json: JSONValue {
        [
            "kind": .string(kind.rawValue), "subject": .string(subject), "from": .of(from), "to": .of(to),
            "open": .bool(isOpen), "summary": .string(summary), "rule": rule.map { .string($0) } ?? .null,
            "severity": severity.map { .string($0) } ?? .null, "node": node.map { .of($0) } ?? .null,
            "counts": .object(counts.sorted { $0.key < $1.key }.map { ($0, .of($1)) }),
            "seenBy": .array(seenBy.sorted().map { .of($0) }),
        ]
    }

    package init?(_ object: JSONValue) {
        guard let kind = Kind(rawValue: object.text(of: "kind")), let from = object["from"]?.unixTime,
            let to = object["to"]?.unixTime
        else { return nil }
        self.init(
            kind, object.text(of: "subject"), at: from, summary: object.text(of: "summary"), node: object["node"]?.int32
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
            if saysMore || entry.rank > result[index].rank {
                result[index].summary = entry.summary
                result[index].severity = entry.severity
                result[index].rule = entry.rule
            }
            result[index].seenBy.formUnion(entry.seenBy)
            guard entry.kind != .takeover else { continue }
            result[index].to = Swift.max(result[index].to, entry.to)
            result[index].isOpen = result[index].isOpen || entry.isOpen
        }
        return result
    }

    private static func isSame(_ entry: HistoryEntry, as earlier: HistoryEntry) -> Bool {
        switch entry.kind {
        // An agent that was away or cut off learns of a takeover later.
        case .takeover: entry.node == earlier.node
        case .repairs: false
        case .finding, .silenced, .planned: earlier.isOpen || entry.from - earlier.to <= tolerance
        }
    }
}
