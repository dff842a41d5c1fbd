import ArgumentParser
import Foundation

struct SpecCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "spec", abstract: "Write the parts of the specification that come from the declarations.",
        subcommands: [SpecExportCommand.self])
}

struct SpecExportCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export",
        abstract:
            "Write layouts, conformance cases, and the tables of the dissector, the Kaitai Struct file and the manual.",
        discussion: """
            The dissector, the Kaitai Struct file and the pages in ../Guides are edited by hand. Only the lines between their \
            comments BEGIN and END are replaced.

            Exit status: 0 written, or with --check all files are up to date; 1 a file cannot be read or written; 3 a file is \
            stale.
            """)

    @Argument(help: "The folder of the specification.")
    var directory = "Spec"

    @Flag(help: "Write no files, and list those that are out of date.")
    var check = false

    func run() throws {
        let tables = [
            ("kaitai/opensips_bin.ksy", KaitaiExport.tables), ("wireshark/opensips-bin.lua", WiresharkExport.tables),
        ]
        var files = [("layouts.json", try LayoutExport.text()), ("conformance/cases.md", ConformanceExport.text)]
        for (path, tables) in tables {
            let file = URL(fileURLWithPath: directory).appendingPathComponent(path)
            files.append((path, try String(contentsOf: file, encoding: .utf8).replacing(tables)))
        }
        // A copy of the specification alone has no guides.
        for (path, table) in ManualExport.pages {
            let page = URL(fileURLWithPath: directory).appendingPathComponent(path)
            guard let text = try? String(contentsOf: page, encoding: .utf8) else { continue }
            files.append((path, try text.replacing([table])))
        }
        try export(files, to: directory, check: check)
    }
}

/// Generated lines in a hand-written file, between the comments `BEGIN name, written by …` and `END name`.
struct ExportedTable {
    var name: String
    /// Complete lines; the last one also ends with a newline.
    var text: String
}

struct MissingTable: Error, CustomStringConvertible {
    let description: String
}

extension String {
    /// Returns a copy of the text in which the lines of all `tables` are replaced.
    func replacing(_ tables: [ExportedTable]) throws(MissingTable) -> String {
        var text = self
        for table in tables {
            guard let begin = text.range(of: "BEGIN \(table.name), written by 'bin-dev spec export'\n"),
                let end = text.range(of: "END \(table.name)\n", range: begin.upperBound..<text.endIndex)
            else { throw MissingTable(description: "the comments around the table '\(table.name)' are missing") }
            // The comment `END` may be indented, so the table ends where the line of this comment begins.
            let line = text[..<end.lowerBound].lastIndex(of: "\n").map(text.index(after:)) ?? begin.upperBound
            text.replaceSubrange(begin.upperBound..<line, with: table.text)
        }
        return text
    }
}
