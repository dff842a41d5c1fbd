import ArgumentParser
import BINAgent
import BINCapture
import BINFormats
import NIOHTTP1
import Phrases

struct AgentRepairsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "repairs",
        abstract: "List what the agent has repaired on its server or left alone, and why.",
        discussion: """
            opensips-bin agent repairs
            opensips-bin agent repairs --aor alice

            Asks the running agent, which keeps its latest 100,000 repairs. With 'heal: report', it has written none of them. The \
            differences that it leaves alone at present follow, with the action leave. 'opensips-bin repair --right' settles those.

            With --json each line is a repair, with time, node, action, reason, origin, written, kind, aor, contact, callid, name, \
            justification and witness. With --left or --held, the lines have restraint and explanation instead of the last two.

            Exit status: 0 the agent answers, 1 it does not or does not heal, 2 wrong usage.
            """)

    @OptionGroup var agent: AgentArguments

    @Option(help: "List only the repairs of this user.")
    var aor: String?

    @Option(name: .customLong("call-id"), help: "List only the repairs with this Call-ID.")
    var callID: String?

    @Flag(help: "List the removals that an agent holds back at its limit instead.")
    var held = false

    @Flag(help: "List only the differences that the agent leaves alone.")
    var left = false

    @Option(help: "The number of repairs to list.")
    var limit = 5000

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func validate() throws {
        guard aor == nil || callID == nil else { throw ValidationError("give either --aor or --call-id") }
        guard !held || !left else { throw ValidationError("give either --held or --left") }
        guard !held || aor ?? callID == nil else { throw ValidationError("--held lists all users and calls") }
        guard (1...100_000).contains(limit) else { throw ValidationError("--limit is a number from 1 to 100000") }
    }

    func run() async throws {
        let query = [("limit", "\(limit)"), ("aor", aor), ("callid", callID)]
        let object = try await agent.client().object(.listRepairs, query)
        let lists = held ? ["held"] : left ? ["left"] : json ? ["repairs"] : ["repairs", "left"]
        let lines = lists.flatMap { object[$0]?.array ?? [] }
        printTable(lines, ["time", "action", "reason", "origin", "kind", "record", "why"], json: json) { line in
            let time = CaptureTime(seconds: line.plain("time")).map { WallClock.local.text($0) } ?? ""
            let action = (line["written"] == .bool(true) ? "" : "would ") + line.plain("action")
            let witness = line["witness"]?.integer.map { " (node \($0))" } ?? ""
            return [
                time, held || line["restraint"] == nil ? action : "leave", line.plain("reason"), line.plain("origin"),
                line.plain("kind"), line.repairedRecord,
                line.plain("restraint") + line.plain("justification") + witness,
            ]
        }
        let restrained = Dictionary(grouping: lines.filter { $0["restraint"] != nil }) { $0.plain("restraint") }
        for (name, group) in restrained.sorted(by: { $0.key < $1.key }) {
            Terminal.complain("\(group.count) left as \(name): \(group[0].plain("explanation"))")
        }
        if lines.isEmpty {
            let none =
                held
                ? "holds no removal back" : left ? "has left no change of its log unrepaired" : "has made no repair"
            Terminal.complain("the agent " + (aor ?? callID == nil ? none : "has no such repair"))
        }
        if object["differs"] == .bool(true) {
            Terminal.complain(
                "the servers differ; 'opensips-bin repair --right NODE' lists all differences from one of them")
        }
        if !held, object["stopped"] == .bool(true) { Terminal.complain("--held lists the removals that wait") }
        if let reason = object["obstacle"]?.string {
            Terminal.complain("nothing is repaired at present, because \(reason)")
        } else if let reason = object["doubt"]?.string {
            Terminal.complain("the servers may stay different, because \(reason)")
        }
    }
}

struct AgentResumeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume",
        abstract: "Let an agent go on that has stopped before it removed too many records.",
        discussion: """
            opensips-bin agent resume

            The agent compares its server again, and may remove any number of records for ten minutes.

            Exit status: 0 the agent goes on, 1 it does not answer or had not stopped, 2 wrong usage.
            """)

    @OptionGroup var agent: AgentArguments

    func run() async throws {
        _ = try await agent.client().answer(.resumeRepairs)
        Terminal.complain("the repairs go on, with any number of removals for ten minutes")
    }
}

struct AgentForgetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget",
        abstract: "Let the stopped servers of a cluster start empty.",
        discussion: """
            opensips-bin agent forget

            Stop all servers, leave their agents running, and run this on one host. No agent then restores the earlier phones and \
            calls. Servers still load the records in their own SQL tables.

            Exit status: 0 all agents know it, 1 a server still runs or an agent was not reached, 2 wrong usage.
            """)

    @OptionGroup var agent: AgentArguments

    func run() async throws {
        let answer = try await agent.client().object(.forgetRecords, within: .seconds(30))
        let unreached = answer["unreached"]?.array ?? []
        guard unreached.isEmpty else {
            throw CommandFailure(
                "no agent was reached at node \(unreached.map(\.text).listed); run the command there, too, "
                    + "or stop that agent and delete the files agent-*.db* in its state folder")
        }
        Terminal.complain("no agent restores the earlier records; start the servers now")
    }
}
