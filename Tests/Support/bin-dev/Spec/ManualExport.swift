import BINAnalysis
import BINFormats
import BINProvisioning

/// Generates the lists of findings and of settings in the manual.
enum ManualExport {
    /// The pages, relative to the folder of the specification, with their lists.
    static var pages: [(path: String, table: ExportedTable)] {
        [("../Guides/findings.md", table("rules", rules)), ("../Guides/configuration.md", table("settings", settings))]
    }

    /// Returns a list that stands between two HTML comments.
    private static func table(_ name: String, _ parts: [String]) -> ExportedTable {
        ExportedTable(name: name, text: "-->\n\n\(parts.joined(separator: "\n\n"))\n\n<!--\n")
    }

    private static var rules: [String] {
        DiagnosticRule.all.map { rule in
            "### \(rule.name)\n\n" + Paragraphs.wrapped(rule.explanation, width: 120).joined(separator: "\n")
        }
    }

    private static var settings: [String] {
        SettingHelp.sections.map { section in
            let title = section.name.isEmpty ? "Top-level keys" : "Keys of \(section.name)"
            let rows = section.keys.map { "| `\($0.name)` | \($0.help.meaning) | \($0.help.defaultValue) |" }
            return (["## \(title)", "", "| key | meaning | default |", "|---|---|---|"] + rows).joined(separator: "\n")
        }
    }
}
