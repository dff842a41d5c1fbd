import ArgumentParser
import BINAnalysis
import BINFormats
import BINWire

/// An answer of `doctor --explain`.
struct RuleExplanation {
    /// Nil for a message that is no fault.
    let rule: String?
    let text: String

    /// - Parameter subject: the name of a rule, `all`, or a line of a server's log.
    static func all(for subject: String) throws -> [RuleExplanation] {
        let rules = DiagnosticRule.all.filter { subject == "all" || $0.name == subject }
        if !rules.isEmpty { return rules.map { RuleExplanation(rule: $0.name, text: $0.explanation) } }
        let meanings = LogMessage.explaining(subject)
        if !meanings.isEmpty { return meanings.map { RuleExplanation(rule: $0.rule, text: $0.text.printableLines) } }
        guard !subject.contains(" ") else {
            throw ValidationError("this line is neither an error of OpenSIPS nor one of its known messages")
        }
        throw ValidationError(
            "there is no rule '\(subject)'; there are \(DiagnosticRule.all.map(\.name).joined(separator: ", "))")
    }
}

extension [RuleExplanation] {
    func print(json: Bool) {
        let output = OutputBuffer()
        for (index, explanation) in enumerated() {
            if json {
                output.append(line: [
                    "rule": explanation.rule.map { .string($0) } ?? .null, "explanation": .string(explanation.text),
                ])
                continue
            }
            output.append("\(index > 0 ? "\n" : "")\(explanation.rule ?? "no fault")\n\n")
            for line in Paragraphs.wrapped(explanation.text) { output.append("\(line)\n") }
        }
        output.flush()
    }
}
