import AgentProtocol
import ArgumentParser
import BINAgent
import BINAnalysis
import BINCapture
import BINFormats
import BINServices
import NIOHTTP1

struct HistoryCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "List the past findings, takeovers, restarts, repairs and planned work of the whole cluster.",
        discussion: """
            opensips-bin history
            opensips-bin history --since 22:00 --until 06:00
            opensips-bin history --since 7d

            Asks all agents in reach, and lists once what several have seen. Each keeps 30 days, and at most 5,000 entries.

            With --json each line is an entry, with kind (finding, silenced, takeover, repairs or planned), subject, from, to, \
            open, summary, rule, severity, node, counts, seenBy and key. A restart or a downtime has that word as its rule.

            Exit status: 0 printed, 1 an agent does not answer, so that entries may be missing, 2 wrong usage.
            """)

    @Option(help: "The beginning: a time, or a duration before now such as 12h.")
    var since = "24h"

    @Option(help: "The end, in the same form. Default: now.")
    var until: String?

    @OptionGroup var agent: AgentArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    /// A time of the day is the latest one that has passed.
    private func seconds(_ text: String, of option: String) throws -> String {
        let now = Int64(CaptureTime.now.secondsSinceEpoch)
        if text.last?.isLetter == true, let span = TimeSpan(argument: text) { return "\(max(0, now - span.seconds))" }
        guard !text.hasPrefix("+"), let moment = Moment(text) else {
            throw ValidationError(
                "\(option) needs a time such as 22:00 or '2027-01-04 22:00', or a duration such as 12h")
        }
        return "\(moment.time(from: CaptureTime(unixSeconds: now - 86_400 + 61)).secondsSinceEpoch)"
    }

    private static func duration(of entry: HistoryEntry) -> String {
        guard !entry.isOpen else { return "goes on" }
        return entry.event != nil && entry.to == entry.from ? "" : HistoryEntry.text(ofSeconds: entry.to - entry.from)
    }

    private static func kind(of entry: HistoryEntry) -> String {
        guard entry.kind == .finding else { return entry.kind.rawValue }
        return entry.event?.rawValue ?? entry.severity ?? ""
    }

    func run() async throws {
        let query = [
            ("since", try seconds(since, of: "--since")), ("until", try until.map { try seconds($0, of: "--until") }),
        ]
        let answer = try await agent.client().object(.getHistory, query, within: .seconds(60))
        let entries = (answer["entries"]?.array ?? []).compactMap(HistoryEntry.init)
        var printer = ResultPrinter(
            ["from", "lasted", "kind", "rule", "seen by", "event"], details: ["seen by", "rule"], json: json)
        for entry in entries {
            let row = [
                WallClock.local.text(CaptureTime(unixSeconds: entry.from)), Self.duration(of: entry),
                Self.kind(of: entry), entry.rule ?? "",
                entry.seenBy.sorted().map(String.init).joined(separator: ","), entry.summary,
            ]
            printer.print(row, entry.json)
        }
        printer.finish()
        if entries.isEmpty { Terminal.complain("nothing has happened in that time") }
        let omissions = (answer["notChecked"]?.array ?? []).compactMap(\.string)
        guard omissions.isEmpty else { throw CommandFailure("not checked: " + omissions.joined(separator: "; ")) }
    }
}
