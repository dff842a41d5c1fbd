import BINCapture
import BINFormats
import BINHealing
import BINReplica
import BINReports
import BINWire
import Metrics

/// The latest repairs of an agent, for its API, its metrics and its log.
struct RepairJournal: Sendable {
    private var latest: [JSONValue] = []
    /// The numbers of repairs that the log has not mentioned yet.
    private var untold: [Repair.Reason: Int] = [:]
    /// Whether the repairs reach the server.
    let writes: Bool

    private static let limit = 5000

    init(writes: Bool) { self.writes = writes }

    var json: JSONValue { .array(latest.suffix(Self.limit)) }

    mutating func note(_ repairs: [Repair], at time: CaptureTime) {
        for repair in repairs {
            let (action, contact) = (repair.isRemoval ? "remove" : "store", repair.contact)
            latest.append([
                "time": .seconds(time), "kind": .string(repair.kind.rawValue), "action": .string(action),
                "reason": .string(repair.reason.rawValue), "origin": repair.origin.map { .of($0) } ?? .null,
                "aor": contact.map { .string($0.aor) } ?? .null, "contact": contact.map { .string($0.uri) } ?? .null,
                "callid": .string(repair.callID), "written": .bool(writes),
            ])
            untold[repair.reason, default: 0] += 1
            let dimensions = [("kind", repair.kind.rawValue), ("action", action), ("reason", repair.reason.rawValue)]
            Counter(label: "bin_agent_repairs_total", dimensions: dimensions + [("written", "\(writes)")]).increment()
        }
        if latest.count > 2 * Self.limit { latest.removeFirst(latest.count - Self.limit) }
    }

    /// Returns one report of the repairs since the latest one; nil if there were none.
    mutating func summary() -> EventReport? {
        let counts = Repair.Reason.allCases.compactMap { reason in untold[reason].map { (reason.rawValue, $0) } }
        guard !counts.isEmpty else { return nil }
        untold = [:]
        let (total, parts) = (counts.reduce(0) { $0 + $1.1 }, counts.map { "\($1) \($0)" }.joined(separator: ", "))
        return EventReport(
            "\(writes ? "repaired" : "would repair") \(total.counted("record")): \(parts)", "repaired",
            [("written", .bool(writes)), ("reasons", .object(counts.map { ($0, .of($1)) }))])
    }
}
