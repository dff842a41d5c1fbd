import ArgumentParser
import BINAgent
import BINFormats
import BINHealing
import BINWire
import NIOHTTP1
import Phrases

extension RecordVersion.Kind: ExpressibleByArgument {
    package static var allValueStrings: [String] { repairable.map { "\($0)" } }

    package init?(argument: String) {
        guard let kind = Self.repairable.first(where: { ["\($0)", "\($0)s"].contains(argument.lowercased()) }) else {
            return nil
        }
        self = kind
    }
}

/// The options of `repair` beside agents, and the requests that follow from them.
struct RightServerArguments: ParsableArguments {
    @Option(name: .customLong("right"), help: "The id of the server that is right. The others get its records.")
    var node: Int32?

    @Option(help: "Repair only this kind of record.")
    var kind: RecordVersion.Kind?

    @Option(help: "Repair only the contacts of this user.")
    var aor: String?

    @Option(name: .customLong("call-id"), help: "Repair only the records with this Call-ID.")
    var callID: String?

    @Option(help: "The address of the agent's API (default: 127.0.0.1:5580).")
    var http: HostAndPort?

    @Option(help: "A file with the token of the agent.")
    var tokenFile: String?

    func validate() throws {
        guard aor == nil || callID == nil else { throw ValidationError("give either --aor or --call-id") }
        guard aor == nil || kind ?? .contact == .contact else { throw ValidationError("--aor names only contacts") }
        guard node != nil || kind == nil && aor ?? callID ?? tokenFile == nil && http == nil else {
            throw ValidationError("name the server that is right with --right")
        }
    }

    /// Prints the plan. With `applies`, the agents write it, and a second plan shows what the servers have not taken.
    /// - Parameter file: the configuration file.
    func run(applies: Bool, file: String?, json: Bool) async throws {
        var agent = try AgentArguments.usual(file: file)
        agent.http = http
        agent.tokenFile = tokenFile
        let state = try await agent.state()
        let plan = try await plan(state, applies: applies)
        let count = Int(plan["count"]?.integer ?? 0)
        var rest = plan
        if applies, count > 0 {
            try await Task.sleep(for: .milliseconds(2000 + count / 2))
            rest = try await self.plan(state, applies: false)
        }
        let unwritten = Set((rest["repairs"]?.array ?? []).map(\.text))
        // The second plan proves nothing about a server that it could not read.
        let isChecked = rest["notChecked"]?.text == plan["notChecked"]?.text
        let lines = (plan["repairs"]?.array ?? []).map { line -> JSONValue in
            guard isChecked, !unwritten.contains(line.text), case .object(let members) = line else { return line }
            return .object(members.map { ($0.name, $0.name == "written" ? .bool(true) : $0.value) })
        }
        RepairCommand.print(lines, json: json)
        let omissions = Set([plan, rest].flatMap { $0["notChecked"]?.array ?? [] }.compactMap(\.string))
        for omission in omissions.sorted() { Terminal.complain(omission) }
        if let skipped = plan["skipped"]?.integer, skipped > 0 {
            Terminal.complain("\(skipped) left because they changed meanwhile")
        }
        let remaining = Int(rest["count"]?.integer ?? 0)
        if applies, remaining > 0 {
            Terminal.complain(
                "\(count.counted("repair")) ordered, but \(remaining) not written; "
                    + "'opensips-bin agent repairs' on the host of that server says why")
        } else if !isChecked {
            Terminal.complain("\(count.counted("repair")) ordered, but the result could not be checked")
        } else {
            Terminal.complain(RepairCommand.summary(of: count, areWritten: applies))
        }
        if !omissions.isEmpty { throw ExitCode(1) }
        if remaining > 0 { throw ExitCode(3) }
    }

    private func plan(_ agent: AgentState, applies: Bool) async throws -> JSONValue {
        let query = [
            ("node", node.map(String.init)), ("kind", aor == nil ? kind.map { "\($0)" } : "contact"), ("aor", aor),
            ("callid", callID), ("apply", "\(applies)"),
        ]
        return try await AgentCall(call: agent.call).object(.planRepairs, query, within: .seconds(600))
    }
}
