package import BINAnalysis
import BINCapture
package import BINFormats
import ManagementProtocol

extension Finding {
    package var json: JSONValue {
        [
            "rule": .string(rule), "severity": .string(severity.rawValue), "where": place.json,
            "since": since.map { .seconds($0) } ?? .null, "summary": .string(summary), "effect": .string(effect),
            "evidence": .array(evidence.map(\.json)),
            "remedy": .string(([remedy] + commands).joined(separator: "\n")),
        ]
    }

    /// Reads the result of ``json``; nil without a rule or a known severity.
    package init?(json: JSONValue) {
        guard let rule = json["rule"]?.string, let severity = Severity(rawValue: json.text(of: "severity")) else {
            return nil
        }
        let place = Place(json: json["where"] ?? .null)
        let evidence = (json["evidence"]?.array ?? []).compactMap { item in
            item["time"]?.time.map { Evidence($0, item["link"]?.link, item.text(of: "text")) }
        }
        let remedy = json.text(of: "remedy").split(separator: "\n").map(String.init)
        self.init(
            reported: rule, severity, place, since: json["since"]?.time, summary: json.text(of: "summary"),
            effect: json.text(of: "effect"), evidence: evidence, remedy: remedy.first ?? "",
            commands: Array(remedy.dropFirst()))
    }
}

extension JSONValue {
    fileprivate var link: NodePair? {
        guard let ends = array?.compactMap(\.int32), ends.count == 2 else { return nil }
        return NodePair(ends[0], ends[1])
    }

    fileprivate var time: CaptureTime? {
        guard case .number(let digits) = self, let seconds = Double(digits), (0..<9e9).contains(seconds) else {
            return nil
        }
        return CaptureTime(nanosecondsSinceEpoch: Int64((seconds * 1e6).rounded()) * 1000)
    }
}

extension Finding.Place {
    init(json: JSONValue) {
        self.init(
            node: json["node"]?.int32, link: json["link"]?.link, capability: json["capability"]?.string,
            tag: json["tag"]?.string)
        cluster = json["cluster"]?.int32
    }

    package var json: JSONValue {
        var members: [(name: String, value: JSONValue)] = []
        if let cluster { members.append(("cluster", .of(cluster))) }
        if let node { members.append(("node", .of(node))) }
        if let link { members.append(("link", [.of(link.from), .of(link.to)])) }
        if let capability { members.append(("capability", .string(capability))) }
        if let tag { members.append(("tag", .string(tag))) }
        return .object(members)
    }
}

extension Finding.Evidence {
    fileprivate var json: JSONValue {
        var members: [(name: String, value: JSONValue)] = [("time", .seconds(time))]
        if let link { members.append(("link", [.of(link.from), .of(link.to)])) }
        return .object(members + [("text", .string(text))])
    }
}

extension SilencedFinding {
    package var json: JSONValue {
        guard case .object(let members) = finding.json else { return .null }
        return .object(members + [("because", .string(cause))])
    }

    package init?(json: JSONValue) {
        guard let finding = Finding(json: json) else { return nil }
        self.init(finding, because: json.text(of: "because"))
    }
}
