import AgentProtocol
import ArgumentParser
import BINAgent
import BINAnalysis
import BINFormats
import BINServices
import BINWire
import ManagementProtocol
import NIOHTTP1
import Phrases

struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Start here: say whether the whole cluster is healthy, on one screen.",
        discussion: """
            opensips-bin status
            opensips-bin status --wait --timeout 300

            Prints the findings in one line each, then the servers with their phones, calls, tags and missing links, the \
            owners and voters of the tags that the agents move, planned work, whether each backup could take over, what that would lose, and what was not checked. 'opensips-bin doctor' adds evidence and remedies.

            With --json it prints one object with state (healthy, unproved or faulty), view, nodes, links, tags, counts, \
            findings, silenced, takeovers, leases, upgrade, notChecked and ledger. /openapi.json of the agent describes them.

            Exit status: 0 healthy, 1 the agent does not answer, 2 wrong usage, 3 there is a warning or a critical finding, \
            4 there is none, but a part of the cluster was not checked.
            """)

    @OptionGroup var agent: AgentArguments

    @Flag(help: "Print one JSON object.")
    var json = false

    @Flag(help: "First wait until the cluster is healthy, at most --timeout seconds. A witness does not wait.")
    var wait = false

    @Option(help: "The seconds for which --wait waits (default: 120).")
    var timeout: Int?

    func validate() throws {
        guard timeout ?? 1 > 0 else { throw ValidationError("--timeout must be a number of seconds above 0") }
        guard wait || timeout == nil else { throw ValidationError("--timeout needs --wait") }
    }

    /// An agent that does not answer may be starting.
    private func awaitedState() async throws -> AgentState {
        let deadline = ContinuousClock.now + .seconds(wait ? timeout ?? 120 : 0)
        while .now < deadline {
            let state = try? await AgentState(from: agent.client(isQuiet: true).call)
            // A witness checks no server, so its status never becomes healthy.
            if let state, state.overall == .healthy || state.view["witness"] == .bool(true) { return state }
            try await Task.sleep(for: .seconds(1))
        }
        return try await agent.state()
    }

    func run() async throws {
        let state = try await awaitedState()
        let verdict = state.overall.rawValue
        let status: Int32 =
            switch state.overall {
            case .healthy: 0
            case .faulty: 3
            case .unproved: 4
            }
        // A witness has no list of leases.
        let leases = (try? await agent.client(isQuiet: true).object(.listLeases))?["leases"]?.array ?? []
        let upgrade = await upgrade(in: state, isHealthy: status == 0)
        let output = OutputBuffer()
        if json {
            output.append(
                line: [
                    "state": .string(verdict), "view": state.view, "nodes": .array(state.list("nodes")),
                    "links": .array(state.list("links")), "tags": .array(state.list("tags")),
                    "counts": .array(state.counts), "findings": .array(state.findings.map(\.json)),
                    "notChecked": .array(state.blindSpots.map { .string($0) }), "ledger": state.verdict.json,
                    "takeovers": .array(state.takeovers), "silenced": .array(state.silenced.map(\.json)),
                    "leases": .array(leases), "upgrade": upgrade.map(object(of:)) ?? .null,
                ])
        } else {
            write(state, verdict, leases, to: output)
            if let upgrade { output.append("\nupgrade: \(upgrade.sentence)\n") }
        }
        output.flush()
        if status != 0 { throw ExitCode(status) }
    }

    private func upgrade(in state: AgentState, isHealthy: Bool) async -> UpgradeProgress? {
        var releases: [Int32: String] = [:]
        for node in state.list("nodes") { if let id = node["id"]?.int32 { releases[id] = node.plain("releases") } }
        guard Set(releases.values).count > 1 else { return nil }
        let repairs = try? await agent.client(isQuiet: true).object(.listRepairs, [("limit", "1")])
        return UpgradeProgress(releases: releases, isHealed: repairs?["mode"] == "on", isHealthy: isHealthy)
    }

    private func object(of upgrade: UpgradeProgress) -> JSONValue {
        [
            "release": .string(upgrade.target), "remaining": .array(upgrade.remaining.map { .of($0) }),
            "mayStop": .bool(upgrade.obstacle == nil), "reason": upgrade.obstacle.map { .string($0) } ?? .null,
        ]
    }

    private func write(_ state: AgentState, _ verdict: String, _ leases: [JSONValue], to output: OutputBuffer) {
        let (view, nodes) = (state.view, state.list("nodes"))
        let place = view["node"]?.int32.map { "cluster \(view.plain("cluster")), seen from node \($0)" } ?? "seen"
        output.append("\(verdict): \(place) on \(view.plain("host").printable)\n")
        for finding in state.findings {
            let cluster = finding.place.cluster.map { "In cluster \($0): " } ?? ""
            output.append(
                "\(finding.severity.rawValue)  \(finding.rule.printable)  \(cluster)\(finding.summary.printable)\n")
        }
        for silenced in state.silenced {
            let finding = silenced.finding
            output.append("silenced  \("\(finding.rule)  \(finding.summary)".printable)\n")
        }
        var table = TextTable(["node", "host", "release", "agent", "phones", "calls", "links", "tags"])
        for node in nodes { table.append(row(of: node, in: state)) }
        if !nodes.isEmpty {
            output.append("\n")
            table.write(to: output)
        }
        writeOwners(in: view["failover"] ?? .null, to: output)
        write(leases, to: output)
        let planned = (view["planned"]?.array ?? []).compactMap(PlannedWork.Order.init)
        if !state.unchecked.isEmpty || !state.takeovers.isEmpty || !planned.isEmpty { output.append("\n") }
        for order in planned { output.append("planned: \(order.sentence.printable)\n") }
        for line in lines(about: state.takeovers.compactMap(Takeover.init)) {
            output.append("takeover: \(line.printable)\n")
        }
        for spot in state.unchecked { output.append("not checked: \(spot.printable)\n") }
    }

    private func writeOwners(in failover: JSONValue, to output: OutputBuffer) {
        guard let tags = failover["tags"]?.array, !tags.isEmpty else { return }
        let silent = (failover["nodes"]?.array ?? []).filter { $0["status"] != "alive" }.compactMap { $0["node"] }
        var table = TextTable(["tag", "owner", "preference", "voters"])
        for tag in tags {
            let voters = (tag["voters"]?.array ?? []).map { $0.text + (silent.contains($0) ? " (not heard)" : "") }
            let owner =
                tag["owner"] != .null ? tag.plain("owner") : tag["seen"] == .bool(false) ? "unknown" : "no lease"
            let preference = (tag["preference"]?.array ?? []).map(\.text)
            table.append([tag.plain("tag"), owner, preference.joined(separator: ", "), voters.joined(separator: ", ")])
        }
        output.append("\n")
        table.write(to: output)
        let lacksMajority = tags.contains {
            $0["owner"] == .null && $0["seen"] != .bool(false) && $0["majority"] == .bool(false)
        }
        if lacksMajority {
            output.append(
                "There is no majority. If the other servers are off, run 'opensips-bin failover alone' beside the last one.\n"
            )
        }
    }

    private func write(_ leases: [JSONValue], to output: OutputBuffer) {
        guard !leases.isEmpty else { return }
        var table = TextTable(["lease", "holder", "program"])
        for lease in leases {
            let absence = lease["majority"] == .bool(false) ? "unknown" : "free"
            table.append([
                lease.plain("name"), lease["holder"]?.int32.map { "node \($0)" } ?? absence,
                lease["program"]?.string?.printable ?? "",
            ])
        }
        output.append("\n")
        table.write(to: output)
    }

    /// Backups with the same outlook share its lines.
    private func lines(about takeovers: [Takeover]) -> [String] {
        var outlooks: [TakeoverOutlook] = []
        for takeover in takeovers where !outlooks.contains(takeover.outlook) { outlooks.append(takeover.outlook) }
        return outlooks.flatMap { outlook in
            takeovers.filter { $0.outlook == outlook }.map(\.sentence)
                + (outlook.survivors.isEmpty ? [] : ["  would keep \(outlook.survivors.listed)"])
                + outlook.losses.map { "  would lose \($0)" }
                + (outlook.unchecked.isEmpty ? [] : ["  not checked: \(outlook.unchecked.listed)"])
        }
    }

    private func row(of node: JSONValue, in state: AgentState) -> [String] {
        let id = node["id"] ?? .null
        func includes(_ object: JSONValue) -> Bool { object["nodes"]?.array?.contains(id) == true }
        let (links, count) = (state.list("links").filter(includes), state.counts.first { $0["node"] == id })
        let other = state.view["others"]?.array?.first { $0["node"] == id }
        let absence = other?["age"]?.integer.map { "unknown for \($0) s" } ?? "unknown"
        let broken = links.filter { $0["state"] != "up" }.flatMap { $0["nodes"]?.array ?? [] }.filter { $0 != id }
        return [
            node.plain("name"), [node.plain("host"), node.plain("address")].first { !$0.isEmpty } ?? "",
            node.plain("releases"), other == nil ? "this one" : other?["known"] == .bool(true) ? "answers" : absence,
            count?.plain("contacts") ?? "?", count?.plain("dialogs") ?? "?",
            node["running"] != .bool(true)
                ? "not reached" : broken.isEmpty ? "\(links.count) up" : "none to \(broken.map(\.text).listed)",
            state.list("tags").filter(includes).map { $0.plain("name") }.joined(separator: ", "),
        ]
    }
}
