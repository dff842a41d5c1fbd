package import BINFormats

/// The results of a conformance run, as text, JSON lines and JUnit XML.
package struct ConformanceReport: Sendable {
    package private(set) var results: [ConformanceResult] = []

    package init() {}

    /// Adds a result, and returns it as text for a terminal. The first result of a group follows the group's title.
    package mutating func add(_ result: ConformanceResult) -> String {
        let title = results.last?.test.group == result.test.group ? "" : "\(result.test.group.title)\n"
        results.append(result)
        let rules = result.test.rules.joined(separator: ", ")
        let head = "\(title)  \(result.verdict.name.padded(to: 8))\(result.test.id.padded(to: 15))\(result.test.sent)"
        switch result.verdict {
        case .passed(let seen): return "\(head): \(seen) [\(rules)]\n"
        case .skipped(let reason): return "\(head): \(reason)\n"
        case .failed(let seen):
            let indent = String(repeating: " ", count: 25)
            return "\(head) [\(rules)]\n\(indent)expected: \(result.test.expected)\n\(indent)seen:     \(seen)\n"
        }
    }

    package var counts: [(name: String, count: Int)] {
        ["passed", "failed", "skipped"].map { name in (name, results.count { $0.verdict.name == name }) }
    }

    /// Returns the results as JUnit XML, with one test suite per group.
    package func junit(target: String) -> String {
        var text =
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"conformance of \(target.escaped)\">\n"
        for group in ConformanceGroup.allCases {
            let own = results.filter { $0.test.group == group }
            guard !own.isEmpty else { continue }
            func count(_ verdict: String) -> Int { own.count { $0.verdict.name == verdict } }
            text += """
                  <testsuite name="\(group.rawValue)" tests="\(own.count)" failures="\(count("failed"))" \
                skipped="\(count("skipped"))" time="\(own.reduce(.zero) { $0 + $1.duration }.secondsText)">\n
                """
            for result in own {
                text += """
                        <testcase classname="\(group.rawValue)" name="\(result.test.id) \(result.test.sent.escaped)" \
                    time="\(result.duration.secondsText)"
                    """
                switch result.verdict {
                case .passed: text += "/>\n"
                case .skipped(let reason):
                    text += ">\n      <skipped message=\"\(reason.escaped)\"/>\n    </testcase>\n"
                case .failed(let seen):
                    let rules = result.test.rules.joined(separator: ", ")
                    text += """
                        >
                              <failure message="\(seen.escaped)">\(rules). Expected: \(result.test.expected.escaped). \
                        Seen: \(seen.escaped).</failure>
                            </testcase>\n
                        """
                }
            }
            text += "  </testsuite>\n"
        }
        return text + "</testsuites>\n"
    }
}

extension ConformanceCase {
    package var json: [(name: String, value: JSONValue)] {
        [
            ("case", .string(id)), ("rules", .array(rules.map { .string($0) })), ("sent", .string(sent)),
            ("expected", .string(expected)),
        ]
    }

    /// The line about the case in the output of `conformance --list`.
    package var line: String {
        "  \(id.padded(to: 15))\(sent): \(expected) [\(rules.joined(separator: ", "))]\n"
    }
}

extension ConformanceResult {
    package var json: JSONValue {
        .object(
            test.json + [
                ("verdict", .string(verdict.name)), ("seen", .string(verdict.detail)),
                ("seconds", .number(duration.secondsText)),
            ])
    }
}

extension String {
    fileprivate func padded(to width: Int) -> String { self + String(repeating: " ", count: max(1, width - count)) }

    /// The text escaped for XML. Control characters become spaces, because XML does not allow them.
    fileprivate var escaped: String {
        var result = ""
        for scalar in unicodeScalars {
            switch scalar {
            case "&": result += "&amp;"
            case "<": result += "&lt;"
            case ">": result += "&gt;"
            case "\"": result += "&quot;"
            case _ where scalar.value < 0x20: result += " "
            default: result.unicodeScalars.append(scalar)
            }
        }
        return result
    }
}
