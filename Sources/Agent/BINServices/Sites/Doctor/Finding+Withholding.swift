package import BINAnalysis
package import BINFormats

extension Finding {
    /// The text in the place of one that can name phones, calls or customers.
    package static let withheld = "The details need the right to read records: use sudo, or a token."

    /// Whether the summary names only nodes, addresses, tags and numbers.
    private var isPlain: Bool { DiagnosticRule.named(rule)?.summary == .plain }

    /// Returns an answer about findings without the texts that can name a phone or a call.
    package static func withholding(_ findings: [Finding], in answer: JSONValue) -> JSONValue {
        // Other sentences quote a summary without its capital letter and its full stop.
        let secrets = findings.filter { !$0.isPlain }.map { $0.summary.dropFirst().dropLast() }.filter { !$0.isEmpty }
        func cleaned(_ value: JSONValue) -> JSONValue {
            switch value {
            case .string(let text): secrets.contains { text.contains($0) } ? .string(withheld) : masked(text)
            case .array(let items): .array(items.map(cleaned))
            case .object(let members):
                .object(withoutDetails(members, of: Finding(json: value)).map { ($0, cleaned($1)) })
            default: value
            }
        }
        return cleaned(answer)
    }

    private static func withoutDetails(_ members: JSONMembers, of finding: Finding?) -> JSONMembers {
        guard let finding else { return members }
        let replacements: [String: JSONValue] =
            finding.isPlain
            ? ["evidence": [], "remedy": .string(finding.remedy)]
            : ["evidence": [], "summary": .string(withheld), "effect": "", "remedy": ""]
        return members.map { ($0, replacements[$0] ?? $1) }
    }

    /// Returns a sentence without the words that could be a URI of a user, or a URL with a login.
    package static func masked(_ text: String) -> JSONValue {
        let words = text.split(separator: " ", omittingEmptySubsequences: false).map { word in
            ["@", "sip:", "sips:", "tel:", "://", "password"].contains { word.lowercased().contains($0) } ? "…" : word
        }
        return .string(words.joined(separator: " "))
    }
}
