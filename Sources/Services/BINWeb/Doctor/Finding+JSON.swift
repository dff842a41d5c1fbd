package import BINAnalysis
package import BINFormats

extension Finding {
    package var json: JSONValue {
        [
            "rule": .string(rule), "severity": .string(severity.rawValue), "where": place.json,
            "since": since.map { .seconds($0) } ?? .null, "summary": .string(summary), "effect": .string(effect),
            "evidence": .array(evidence.map(\.json)),
            "remedy": .string(([remedy] + commands).joined(separator: "\n")),
        ]
    }
}

extension Finding.Place {
    fileprivate var json: JSONValue {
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
