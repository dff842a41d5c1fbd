import ArgumentParser
import BINCapture
import BINFormats
import BINHTTPClient
import BINWire
import ManagementProtocol
import NIOHTTP1

struct AgentRepairsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "repairs",
        abstract: "List what the agent has repaired on its server, and why.",
        discussion: """
            opensips-bin agent repairs
            opensips-bin agent repairs --aor alice

            Asks the running agent, which keeps its latest 100,000 repairs. With 'heal: report', it has written none of them. With \
            --json each line is a repair, with time, node, action, reason, origin, written, kind, aor, contact, callid and name.

            Exit status: 0 the agent answers, 1 it does not or does not heal, 2 wrong usage.
            """)

    @OptionGroup var agent: AgentArguments

    @Option(help: "List only the repairs of this user.")
    var aor: String?

    @Option(name: .customLong("call-id"), help: "List only the repairs with this Call-ID.")
    var callID: String?

    @Flag(help: "List the removals that an agent holds back at its limit instead.")
    var held = false

    @Option(help: "The number of repairs to list.")
    var limit = 5000

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func validate() throws {
        guard aor == nil || callID == nil else { throw ValidationError("give either --aor or --call-id") }
        guard !held || aor ?? callID == nil else { throw ValidationError("--held lists all users and calls") }
        guard (1...100_000).contains(limit) else { throw ValidationError("--limit is a number from 1 to 100000") }
    }

    private static func escaped(_ value: String) -> String { value.utf8.map { "%" + [$0].hexadecimal }.joined() }

    func run() async throws {
        let query = [("limit", "\(limit)"), ("aor", aor), ("callid", callID)].compactMap { name, value in
            value.map { "\(name)=\(Self.escaped($0))" }
        }
        let answer = try await agent.state().answer(.GET, "/v1/repairs?" + query.joined(separator: "&"))
        guard let object = try? JSONParser.parse(answer), let repairs = object[held ? "held" : "repairs"]?.array else {
            throw CommandFailure("the answer of the agent cannot be read")
        }
        printTable(repairs, ["time", "action", "reason", "origin", "kind", "record"], json: json) { repair in
            let time = CaptureTime(seconds: repair.plain("time")).map { WallClock.local.text($0) } ?? ""
            let action = (repair["written"] == .bool(true) ? "" : "would ") + repair.plain("action")
            return [
                time, action, repair.plain("reason"), repair.plain("origin"), repair.plain("kind"),
                repair.repairedRecord,
            ]
        }
        if repairs.isEmpty {
            let all = held ? "the agent holds no removal back" : "the agent has made no repair"
            Terminal.complain(aor ?? callID == nil ? all : "the agent has no such repair")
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
        abstract: "Let an agent go on that has stopped before it removed too many contacts.",
        discussion: """
            opensips-bin agent resume

            The agent compares its server again, and may remove any number of contacts for ten minutes.

            Exit status: 0 the agent goes on, 1 it does not answer or had not stopped, 2 wrong usage.
            """)

    @OptionGroup var agent: AgentArguments

    func run() async throws {
        _ = try await agent.state().answer(.POST, "/v1/repairs/resume")
        Terminal.complain("the repairs go on, with any number of removals for ten minutes")
    }
}

extension AgentState {
    /// Returns the body of an answer. Throws an error with the agent's sentence if it refuses.
    fileprivate func answer(_ method: HTTPMethod, _ path: String) async throws -> [UInt8] {
        let (status, body) = try await call.ask(method, path)
        guard status == .ok else { throw CommandFailure(String(wire: Array(body.prefix { $0 != 10 })).printable) }
        return body
    }
}
