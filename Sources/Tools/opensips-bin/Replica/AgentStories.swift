import BINAnalysis
import BINCapture
import BINFormats
import BINServices
import ManagementProtocol
import Phrases

/// The stories that all agents tell of one user or call, joined into one.
struct AgentStories {
    private let stories: [JSONValue]
    /// The servers whose agents have not answered, or have no current copy, as phrases after "not checked".
    let omissions: [String]

    /// The seconds by which two agents may differ about one packet.
    private static let tolerance = 5.0

    init(_ answer: JSONValue) {
        stories = (answer["stories"]?.array ?? []).sorted { $0["node"]?.int32 ?? 0 < $1["node"]?.int32 ?? 0 }
        let unknown = stories.filter { $0["holds"]?.array == nil }.compactMap { $0["node"]?.int32 }
        omissions =
            (answer["notChecked"]?.array ?? []).compactMap(\.string)
            + unknown.map { "the records of node \($0), because its agent has no current copy" }
    }

    private static func time(of object: JSONValue, _ name: String = "time") -> CaptureTime {
        CaptureTime(seconds: object.plain(name)) ?? CaptureTime(unixSeconds: 0)
    }

    /// The packets, expiries and repairs, oldest first. A packet that several agents have seen has the effects from all.
    private var events: [(event: JSONValue, changes: [JSONValue])] {
        let all = stories.flatMap { ($0["events"]?.array ?? []) + ($0["repairs"]?.array ?? []) }
        var joined: [(event: JSONValue, changes: [JSONValue])] = []
        for event in all.sorted(by: { Self.time(of: $0) < Self.time(of: $1) }) {
            let changes = event["changes"]?.array ?? []
            let same = joined.lastIndex { earlier, _ in
                ["message", "from", "fields", "restarted", "action", "node"].allSatisfy { earlier[$0] == event[$0] }
                    && Self.time(of: event).seconds(since: Self.time(of: earlier)) < Self.tolerance
            }
            if let same {
                joined[same].changes += changes.filter { !joined[same].changes.contains($0) }
            } else {
                joined.append((event, changes))
            }
        }
        return joined
    }

    var objects: [JSONValue] {
        let changed = events.map { event, changes -> JSONValue in
            guard case .object(let members) = event, event["changes"] != nil else { return event }
            return .object(members.filter { $0.name != "changes" } + [("changes", .array(changes))])
        }
        return changed
            + stories.map { story in .object(["node", "from", "holds", "unlisted"].map { ($0, story[$0] ?? .null) }) }
    }

    var lines: [String] {
        let events = events
        let affected = Set(events.flatMap(\.changes).map { $0.plain("node") })
        let past = events.flatMap { event, changes in
            ["\(WallClock.local.text(Self.time(of: event), decimals: 3))  \(title(of: event))"] + changes.map(effect)
        }
        let start = stories.map { Self.time(of: $0, "from") }.min() ?? .now
        let isCut = stories.contains { $0["cut"] == .bool(true) }
        let extent =
            isCut ? "earlier events are left out" : "the agents remember packets since \(WallClock.local.text(start))"
        let unexplained = stories.filter {
            $0["holds"]?.array?.isEmpty == false && !affected.contains($0.plain("node"))
        }
        let gaps = unexplained.map {
            "node \($0.plain("node")) shows no effect above; it may have got the record by a sync, or before these events"
        }
        return [extent] + past + stories.flatMap(holdings) + (past.isEmpty ? [] : gaps) + verdicts
    }

    private func title(of event: JSONValue) -> String {
        if let node = event["restarted"]?.string { return "node \(node) stops and loses its state" }
        if let action = event["action"]?.string {
            let verb = event["written"] == .bool(true) ? "repairs" : "would repair"
            return "the agent of node \(event.plain("node")) \(verb): \(action), \(event.plain("reason"))"
        }
        guard let fields = event["fields"] else { return "expiry" }
        return "node \(event.plain("from")) sends \(event.plain("message"))  \(summary(of: fields))"
    }

    private func summary(of record: JSONValue) -> String {
        let expiry = record["expires"]?.integer.map { $0 == 0 ? "never" : WallClock.local.text(secondsSinceEpoch: $0) }
        let parts = [
            record["contact"]?.string, record["fromUri"]?.string, record["toUri"]?.string,
            record["variableName"]?.string.map { "\($0) = \(record["value"]?.text.prefix(80) ?? "")" },
            record["cseq"]?.integer.map { "CSeq \($0)" }, expiry.map { "expires \($0)" },
        ]
        return parts.compactMap(\.self).joined(separator: "  ")
    }

    private func effect(_ change: JSONValue) -> String {
        "    on \(change.plain("node")): \(change.plain("subject")) \(change.plain("action"))"
            + (change["reason"]?.string.map { ", as \($0)" } ?? "")
    }

    private func holdings(in story: JSONValue) -> [String] {
        let node = "node \(story.plain("node"))"
        guard let records = story["holds"]?.array else { return ["the records of \(node) are not known at present"] }
        guard !records.isEmpty else { return ["\(node) has no record of it"] }
        let unlisted = story["unlisted"]?.integer ?? 0
        return ["\(node) holds \(records.count == 1 ? "this:" : "these:")"] + records.map { "    \(summary(of: $0))" }
            + (unlisted > 0 ? ["    and \(unlisted) more, which 'opensips-bin contacts' or 'dialogs' lists"] : [])
    }

    /// A sentence for each contact that needs a connection.
    private var verdicts: [String] {
        var states: [String: [(node: String, state: String)]] = [:]
        for story in stories {
            for contact in story["holds"]?.array ?? [] {
                guard let state = contact["connection"]?.string else { continue }
                states[contact.plain("contact"), default: []].append((story.plain("node"), state))
            }
        }
        return states.sorted { $0.key < $1.key }.map { contact, nodes in
            let holders = nodes.filter { $0.state == "open" }.map(\.node)
            let start = "\(contact) has registered over a connection"
            if !holders.isEmpty {
                return "\(start) that node \(holders.listed) holds. Behind NAT, no other server can reach it."
            }
            let isCertain = omissions.isEmpty && nodes.allSatisfy { $0.state == "none" }
            return "\(start) that \(isCertain ? "is lost" : "no checked server is known to hold"). "
                + "Behind NAT, it cannot be called\(isCertain ? "" : " through them") until it registers again."
        }
    }
}
