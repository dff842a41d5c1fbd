import ArgumentParser
import BINFormats
import BINMessages
import BINRelay

struct CompatCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "compat",
        abstract: "Show which messages two releases understand from each other.",
        discussion: """
            opensips-bin compat 3.4 4.0

            works: the receiver reads what was sent. loses: the receiver ignores a part. dropped: the receiver ignores the \
            message. corrupts: the receiver reads wrong values.

            The verdicts follow from the layouts, and from the rules by which receivers accept versions.

            The column relay tells what 'opensips-bin relay' does about a message during an upgrade. translated: it sends the \
            message again, so that the receiver reads it. synced: it gives all records to a server that starts.

            Exit status: 0 printed, 2 wrong usage.
            """)

    @Argument(
        help: "A release, such as 3.4.18; a series, such as 3.4, means its newest release.",
        transform: Release.init(argument:))
    var first: Release

    @Argument(help: "Another release.", transform: Release.init(argument:))
    var second: Release

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func run() throws {
        var entries = Compatibility(from: first, to: second).entries
        if first != second { entries += Compatibility(from: second, to: first).entries }
        let output = OutputBuffer()
        if json { printJSON(entries, to: output) } else { printTable(entries, to: output) }
        output.flush()
    }

    private func printTable(_ entries: [Compatibility.Entry], to output: OutputBuffer) {
        var from: Release?
        var table: TextTable?
        for entry in entries {
            if entry.from != from {
                table?.write(to: output, indent: "  ")
                if from != nil { output.append("\n") }
                output.append("\(entry.from) → \(entry.to)\n")
                table = TextTable(["capability", "message", "verdict", "relay", "detail"])
                from = entry.from
            }
            let treatment = RelayTreatment(of: entry)
            table?.append([
                entry.capability, entry.message, entry.verdict.rawValue,
                treatment == .none ? "-" : treatment.rawValue, entry.detail,
            ])
        }
        table?.write(to: output, indent: "  ")
    }

    private func printJSON(_ entries: [Compatibility.Entry], to output: OutputBuffer) {
        for entry in entries {
            let object: JSONValue = [
                "capability": .string(entry.capability), "message": .string(entry.message), "from": "\(entry.from)",
                "to": "\(entry.to)", "verdict": .string(entry.verdict.rawValue), "detail": .string(entry.detail),
                "relay": .string(RelayTreatment(of: entry).rawValue),
            ]
            output.append(line: object)
        }
    }
}
