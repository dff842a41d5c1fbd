import BINAnalysis
import BINFormats

/// Generates the list of rules in the guide of `opensips-bin doctor`.
enum DiagnosisExport {
    /// The path of the guide, relative to the folder of the specification.
    static let path = "../Guides/diagnosis.md"

    /// The list, between two HTML comments.
    static var table: ExportedTable {
        let rules = DiagnosticRule.all.map { rule in
            "### \(rule.name)\n\n" + Paragraphs.wrapped(rule.explanation, width: 120).joined(separator: "\n")
        }
        return ExportedTable(name: "rules", text: "-->\n\n\(rules.joined(separator: "\n\n"))\n\n<!--\n")
    }
}
