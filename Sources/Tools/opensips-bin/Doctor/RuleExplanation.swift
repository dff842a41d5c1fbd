import ArgumentParser
import BINAnalysis
import BINFormats

/// An answer of `doctor --explain`.
struct RuleExplanation {
    /// Nil for a message that is no fault.
    let rule: String?
    let text: String

    /// - Parameter subject: the name of a rule, `all`, or a line of a server's log.
    static func all(for subject: String) throws -> [RuleExplanation] {
        let rules = DiagnosticRule.all.filter { subject == "all" || $0.name == subject }
        if !rules.isEmpty { return rules.map { RuleExplanation(rule: $0.name, text: $0.explanation) } }
        if let (message, meaning) = LogMessage.explaining(subject) {
            return [RuleExplanation(rule: message.rule, text: "\(meaning)\n\n\(message.nextStep)")]
        }
        guard !subject.contains(" ") else { throw ValidationError("this line is no known message about replication") }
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
