import ArgumentParser
import BINAgent
import BINFormats
import ManagementProtocol
import NIOHTTP1

struct FailoverAloneCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "alone",
        abstract: "Let the last server own its tags and addresses without a majority of the voters.",
        discussion: """
            sudo opensips-bin failover alone --reason 'second site is off' --for 8h
            sudo opensips-bin failover alone --end

            Run it beside that server, and only if the other servers are certainly off. \(risk)

            All hosts show the order. It ends by itself when the majority returns, and the tags then stay where they are. \
            If its time ends before, the server loses them.

            Exit status: 0 done, 1 the agent does not answer or refuses the order, or the server has not got a tag, 2 wrong usage.
            """)

    private static let risk =
        "If another server still runs and sees a majority, both have the tags and the addresses until they hear each other."

    @OptionGroup var terms: OrderArguments

    @Flag(help: "End the order. Without a majority, the server then loses its tags.")
    var end = false

    @OptionGroup var agent: AgentArguments

    func validate() throws {
        guard end ? !terms.isGiven : terms.reason?.isEmpty == false && terms.duration != nil else {
            throw ValidationError("give both --reason and --for, or only --end")
        }
    }

    func run() async throws {
        let client = try agent.client()
        let planned = try await client.object(.listOrders)
        guard !end else { return try await endAll(in: planned, client) }
        guard let node = planned["node"]?.int32 else {
            throw CommandFailure("the agent does not know its server yet; 'opensips-bin agent check' says why")
        }
        let order = try await client.order(.ownAlone, of: "\(node)", terms.query)
        if let order {
            Terminal.complain(order.sentence)
            Terminal.complain("warning: \(Self.risk)")
        }
        try await awaitTags(on: node, client)
    }

    private func endAll(in planned: JSONValue, _ client: AgentCall) async throws {
        let nodes = (planned["orders"]?.array ?? []).filter { $0["kind"] == "alone" }.map { $0.plain("node") }
        for node in nodes { try await client.order(.endAlone, of: "\(node)", []) }
        Terminal.complain(nodes.isEmpty ? "no server owns its tags alone" : "each tag needs a majority again")
    }

    private func awaitTags(on node: Int32, _ client: AgentCall) async throws {
        let deadline = ContinuousClock.now + .seconds(15)
        while true {
            let view = try await client.object(.getFailover)
            let own = (view["tags"]?.array ?? []).filter { $0["preference"]?.array?.contains(.of(node)) == true }
            guard let idle = own.first(where: { $0["owner"] == .null || $0["activeOn"] == [] }) else { return }
            guard .now < deadline else {
                throw CommandFailure(
                    "the order stands, but node \(node) has not got the tag \(idle.plain("tag")); 'failover status' says why"
                )
            }
            try await Task.sleep(for: .milliseconds(100))
        }
    }
}
