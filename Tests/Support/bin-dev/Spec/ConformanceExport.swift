import BINConformance

/// Generates `Spec/conformance/cases.md`, a table of all conformance cases.
enum ConformanceExport {
    static var text: String {
        var text = """
            # Conformance cases

            `bin-dev spec export` writes this file. Do not edit it. [README.md](README.md) describes how the runner tests a
            target.

            """
        for group in ConformanceGroup.allCases {
            let cases = ConformanceCase.all.filter { $0.group == group }
            text += "\n## \(group.title)\n\n| case | rules | sent | expected | level |\n|---|---|---|---|---|\n"
            for test in cases {
                let rules = test.rules.map { "[\($0)](../\(file(of: $0)).md#\($0))" }.joined(separator: ", ")
                text += "| \(test.id) | \(rules) | \(test.sent) | \(test.expected) | \(ConformanceLevel(of: test)) |\n"
            }
        }
        return text + byRule
    }

    /// A table of the requirements on receivers, each with the cases that check it.
    private static var byRule: String {
        var text = "\n## By requirement\n\n| requirement | cases |\n|---|---|\n"
        let rules = Set(ConformanceCase.all.flatMap(\.rules)).filter { file(of: $0) == "receiver" }
        for rule in rules.sorted(by: { number($0) < number($1) }) {
            let cases = ConformanceCase.all.filter { $0.rules.contains(rule) }.map(\.id).joined(separator: ", ")
            text += "| [\(rule)](../receiver.md#\(rule)) | \(cases) |\n"
        }
        return text
    }

    private static func number(_ rule: String) -> Int { Int(rule.drop { !$0.isNumber }) ?? 0 }

    /// Returns the name of the document in `Spec` that contains a rule, without the extension `.md`.
    static func file(of rule: String) -> String {
        switch rule.prefix(2) {
        case "FR", "TR": "framing"
        case "CL": "clusterer"
        case "UL": "usrloc"
        case "DL": "dialog"
        case "RE": "releases"
        case "CD": "cachedb_local"
        case "DR": "drouting"
        case "DS": "dispatcher"
        case "LB": "load_balancer"
        case "PR": "presence"
        case "RL": "ratelimit"
        case "AK": "extensions/ack"
        case "TB": "extensions/table"
        case "GS": "extensions/gossip"
        default: "receiver"
        }
    }
}
