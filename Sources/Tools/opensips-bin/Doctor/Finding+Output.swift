import BINAnalysis
import BINCapture
import BINFormats
import BINServices
import BINWire

extension Finding {
    /// The finding as text. Only commands may be longer than a line, so that they can be copied.
    var lines: [String] {
        var lines = ["\(severity.rawValue)  \(rule)"]
        func append(_ title: String, _ text: [String]) {
            for (index, line) in text.enumerated() {
                let padding = String(repeating: " ", count: 10 - (index == 0 ? title.count : 0))
                lines.append("  \(index == 0 ? title : "")\(padding)\(line)")
            }
        }
        lines += Paragraphs.wrapped(summary.printable, indent: 2).map { "  \($0)" }
        if let place = place.text { append("where", Paragraphs.wrapped(place.printable, indent: 12)) }
        if let since { append("since", [WallClock.local.text(since)]) }
        append("effect", Paragraphs.wrapped(effect.printable, indent: 12))
        append("evidence", evidence.flatMap(\.lines))
        append("remedy", Paragraphs.wrapped(remedy.printable, indent: 12))
        lines += commands.map { "              \($0.printable)" }
        return lines
    }
}

extension Finding.Place {
    /// The place as text, such as `link 2 → 1`; nil if the finding concerns the whole cluster.
    fileprivate var text: String? {
        let parts = [
            cluster.map { "cluster \($0)" }, node.map { "node \($0)" }, link.map { "link \($0)" }, capability,
            tag.map { "tag \($0)" },
        ].compactMap { $0 }
        return parts.isEmpty ? nil : parts.joined(separator: ", ")
    }
}

extension Finding.Evidence {
    fileprivate var lines: [String] {
        let start =
            isTimed ? "\(WallClock.local.text(time, decimals: 3, hasDate: false))  \(link.map { "\($0)  " } ?? "")" : ""
        let text = Paragraphs.wrapped(text.printable, indent: 12 + start.count)
        return text.enumerated().map { ($0 == 0 ? start : String(repeating: " ", count: start.count)) + $1 }
    }
}

extension DiagnosisReport {
    func print(json: Bool) {
        switch self {
        case .remark(let sentence): Terminal.complain(sentence)
        case .healthy(let summary): if !json { Terminal.write("\(summary.printableLines)\n") }
        case .change(.found(let finding)):
            let text =
                json
                ? JSONValue.object([("event", "found"), ("finding", finding.json)]).text + "\n"
                : "found: " + finding.lines.joined(separator: "\n") + "\n\n"
            Terminal.write(JournalPriority(finding.severity).marking(text, on: 1))
        case .change(.over(let finding)):
            let text =
                json
                ? JSONValue.object([("event", "over"), ("finding", finding.json)]).text + "\n"
                : "over: \(finding.rule): \(finding.summary.printable)\n\n"
            Terminal.write(JournalPriority.notice.marking(text, on: 1))
        }
    }
}

extension Verdict {
    func write(to output: OutputBuffer, json: Bool) {
        var table = TextTable(["subject", "state", "evidence"])
        for entry in entries {
            if json {
                output.append(line: entry.json)
            } else {
                table.append([entry.subject, entry.state.rawValue, entry.evidence])
            }
        }
        if !json { table.write(to: output) }
    }
}
