import BINAnalysis
import BINCapture
import BINFormats
import BINHealing
import BINReplica
import BINServices
import Metrics
import Phrases

/// The latest repairs of an agent, for its API, its file, its metrics and its log.
struct RepairJournal: Sendable {
    /// A repair as JSON, with the names by which it is found.
    private struct Line {
        let aor: String?
        let callID: String?
        let text: String

        init(_ object: JSONValue) {
            aor = object["aor"]?.string
            callID = object["callid"]?.string
            text = object.text
        }
    }

    private struct Difference: Hashable {
        let subject: Repair.Subject
        let action: Repair.Action
    }

    private var latest: [Line] = []
    /// The number of the last lines that the file lacks.
    private var unsaved = 0
    /// The numbers of repairs that the log has not mentioned yet.
    private var untold: [Repair.Reason: Int] = [:]
    /// The same for the history, by the names of the reasons.
    private var unrecorded: [String: Int64] = [:]
    /// The repairs that were reported without being written. Each comparison finds them again.
    private var reported: [Difference: CaptureTime] = [:]
    /// Whether the repairs reach the server.
    var writes: Bool

    static let limit = 100_000
    /// The seconds after which a difference that lasts is reported again.
    static let reminder = 3600.0

    init(writes: Bool) { self.writes = writes }

    /// Replaces the repairs with those of the file.
    mutating func restore(_ lines: [String]) {
        latest = lines.compactMap { try? JSONParser.parse(Array($0.utf8)) }.map(Line.init)
        unsaved = 0
    }

    var unsavedLines: [String] { latest.suffix(unsaved).map(\.text) }

    mutating func noteSaved(_ count: Int) { unsaved = max(unsaved - count, 0) }

    /// Returns the condition that selects the records of a user or call, or all records.
    static func filter(for subject: Timeline.Subject?) -> @Sendable (_ aor: String?, _ callID: String?) -> Bool {
        switch subject {
        case .user(let name)?:
            let user = EnteredUser(name)
            return { aor, _ in aor.map(user.has) == true }
        case .call(let id)?: return { $1 == id }
        case nil: return { _, _ in true }
        }
    }

    /// Returns the latest repairs of a user or call, or of all records, oldest first.
    func repairs(of subject: Timeline.Subject?, limit: Int) -> [JSONValue] {
        let isWanted = Self.filter(for: subject)
        return Array(latest.reversed().lazy.filter { isWanted($0.aor, $0.callID) }.prefix(limit)).reversed()
            .compactMap { try? JSONParser.parse(Array($0.text.utf8)) }
    }

    mutating func note(_ repairs: [Repair], on node: Int32, at time: CaptureTime) {
        let repairs = repairs.filter { isWritten($0) || isNew($0, at: time) }
        for repair in repairs {
            latest.append(
                Line(.object([("time", .seconds(time))] + repair.members(on: node, isWritten: isWritten(repair)))))
            untold[repair.reason, default: 0] += 1
            unrecorded[repair.reason.rawValue, default: 0] += 1
        }
        let labels = repairs.map {
            [$0.subject.kind.rawValue, $0.action.rawValue, $0.reason.rawValue, "\(isWritten($0))"]
        }
        for (values, count) in Dictionary(labels.lazy.map { ($0, 1) }, uniquingKeysWith: +) {
            let dimensions = Array(zip(["kind", "action", "reason", "written"], values))
            Counter(label: "bin_agent_repairs", dimensions: dimensions).increment(by: count)
        }
        unsaved = min(unsaved + repairs.count, Self.limit)
        if latest.count > Self.limit * 5 / 4 { latest.removeFirst(latest.count - Self.limit) }
    }

    private func isWritten(_ repair: Repair) -> Bool { writes || repair.isOrdered }

    private mutating func isNew(_ repair: Repair, at time: CaptureTime) -> Bool {
        let difference = Difference(subject: repair.subject, action: repair.action)
        if let last = reported[difference], time.seconds(since: last) < Self.reminder { return false }
        if reported.count >= Self.limit { reported = [:] }
        reported[difference] = time
        return true
    }

    /// Returns the numbers of repairs since the latest call, by reason.
    mutating func takeSums() -> [String: Int64] { exchange(&unrecorded, with: [:]) }

    /// Returns one report of the repairs since the latest one; nil if there were none.
    mutating func summary() -> EventReport? {
        let counts = Repair.Reason.allCases.compactMap { reason in untold[reason].map { (reason.rawValue, $0) } }
        guard !counts.isEmpty else { return nil }
        let writes = writes || untold.keys.allSatisfy { $0 == .ordered }
        untold = [:]
        let total = counts.reduce(0) { $0 + $1.1 }
        let parts = counts.map { "\($1) \($0)" }.joined(separator: ", ")
        return EventReport(
            "\(writes ? "repaired" : "would repair") \(total.counted("record")): \(parts)", "repaired",
            [("written", .bool(writes)), ("reasons", .object(counts.map { ($0, .of($1)) }))])
    }
}
