import AgentProtocol
import ArgumentParser
import BINAgent
import BINFormats
import BINWeb
import ManagementProtocol
import NIOHTTP1
import Phrases

struct FailoverDrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Take a host out of service for maintenance: move its tags, and raise no alarm about it.",
        discussion: """
            sudo opensips-bin failover drain --reason 'new kernel' --for 30m && sudo reboot
            sudo opensips-bin failover drain 1

            The server gets no tags until the drain ends, by itself or with 'failover resume'. All agents show the drain, and \
            silence the findings that a stop of that host causes. That also works if something else moves the tags.

            With --reason or --for, which need agents, the command refuses a host that a tag cannot do without, and returns when \
            the tags have moved. Without them, it only passes the order on.

            Exit status: 0 done, 1 the node does not answer, refuses the order or cannot save it, or a tag has not moved, 2 wrong usage.
            """)

    @Argument(help: "The id of the node. Default: that of the agent. On a witness for several clusters: NODE/CLUSTER.")
    var node: String?

    @OptionGroup var terms: OrderArguments

    @Flag(help: "Drain the host even if a tag then has no owner.")
    var force = false

    @OptionGroup var running: RunningFailoverArguments

    func run() async throws {
        let client = try await running.find()
        guard let id = try await client.plannedNode(node, needsAgent: terms.isGiven) else {
            try await GossipClient(client.call).change(AgentRoute.withdrawServer.target(node ?? ""), to: "")
            return await warnOfLastServer(client, node ?? "")
        }
        let isChecked = terms.isGiven && !force
        let order = try await client.order(.drain, of: id, terms.query + [("force", isChecked ? nil : "true")])
        if isChecked { try await awaitTags(of: id, client) } else { await warnOfLastServer(client, id) }
        Terminal.complain(order?.sentence ?? "the drain has already ended")
    }

    private func warnOfLastServer(_ client: AgentCall, _ node: String) async {
        guard let nodes = try? await client.object(.getFailover)["nodes"]?.array else { return }
        if !nodes.contains(where: {
            $0["status"] == "alive" && $0["server"] == "ready" && $0["drained"] == .bool(false)
                && $0.plain("node") != node
        }) {
            Terminal.complain("warning: no other server can take the tags; 'failover resume \(node)' undoes this")
        }
    }

    /// Waits until another server has each tag that the node could have.
    private func awaitTags(of node: String, _ client: AgentCall) async throws {
        let (id, deadline) = (JSONValue.number(node), ContinuousClock.now + .seconds(15))
        while let tags = try? await client.object(.getFailover)["tags"]?.array {
            let staying = tags.filter { tag in
                let holders = tag["activeOn"]?.array ?? []
                return tag["preference"]?.array?.contains(id) == true && (holders.isEmpty || holders.contains(id))
            }
            guard let tag = staying.first else { return }
            guard .now < deadline else {
                throw CommandFailure(
                    "node \(node) is drained, but no other server has the tag \(tag.plain("tag")); 'failover status' says why"
                )
            }
            try await Task.sleep(for: .milliseconds(100))
        }
        let tags = try await client.list("nodes")["tags"]?.array ?? []
        let kept = tags.filter { $0["nodes"]?.array?.contains(id) == true }.map { $0.plain("name") }
        if !kept.isEmpty {
            Terminal.complain("warning: the agents move no tags, so node \(node) still has \(kept.listed)")
        }
    }
}

struct FailoverResumeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "End the drain of a host.",
        discussion: """
            sudo opensips-bin failover resume
            sudo opensips-bin failover resume 1

            The server can have tags again, but takes none from their owners. Its findings raise alarms again. If the drain \
            has a reason or an end, the command first waits up to three minutes until the silenced findings about the host have ended. \
            It prints each of them.

            Exit status: 0 the order was passed on, 1 the node does not answer, refuses the order or cannot save it, 2 wrong usage.
            """)

    @Argument(help: "The id of the node. Default: that of the agent. On a witness for several clusters: NODE/CLUSTER.")
    var node: String?

    @Flag(help: "Do not wait for the host.")
    var force = false

    @OptionGroup var running: RunningFailoverArguments

    func run() async throws {
        let client = try await running.find()
        guard let id = try await client.plannedNode(node, needsAgent: false) else {
            try await GossipClient(client.call).change(AgentRoute.returnServer.target(node ?? ""), to: nil)
            return
        }
        let before = try await client.orders
        // Servers try a failed link only once a minute, and sync afterwards.
        try await client.end(.endDrain, of: id, isForced: force, within: .seconds(180))
        let after = try await client.orders
        Terminal.complain(before == after ? "node \(id) was not drained" : "the drain of node \(id) has ended")
        for order in after where order["kind"] != "silence" {
            Terminal.complain("still planned: \(PlannedWork.Order(order)?.sentence ?? "")")
        }
    }
}

struct FailoverPauseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause",
        abstract: "Leave all tags and addresses where they are, so that agents can be stopped or restarted.",
        discussion: """
            sudo opensips-bin failover pause --reason 'new settings'
            sudo opensips-bin failover pause --end

            During a pause, a server keeps its tags when its agent stops or sees no majority. No other server takes over after a \
            failure. The pause holds for all agents, and outlasts their restarts. Without --for, it becomes a warning after an hour.

            Exit status: 0 done, 1 the agent does not answer, refuses the order or cannot save it, 2 wrong usage.
            """)

    @OptionGroup var terms: OrderArguments

    @Flag(help: "End the pause. This waits up to 30 seconds until the holder of each tag is known, and has its lease.")
    var end = false

    @Flag(help: "With --end: end it all the same. Make sure that no silent host has a tag or its address.")
    var force = false

    @Flag(help: "Pause only if a tag would have no owner without this agent. The package does that before its removal.")
    var ifNeeded = false

    @OptionGroup var agent: AgentArguments

    func validate() throws {
        guard end ? !terms.isGiven && !ifNeeded : !force else {
            throw ValidationError("--end takes only --force, and --force needs --end")
        }
    }

    func run() async throws {
        guard !end else {
            try await agent.client().end(.endPause, isForced: force, within: .seconds(30))
            return Terminal.complain("the agents move the tags again")
        }
        if let order = try await agent.client().order(
            .pause, terms.query + [("needed", ifNeeded ? "true" : nil)])
        {
            let reminder = order.until == nil ? ", and the agents warn of that after an hour" : ""
            Terminal.complain(
                "\(order.sentence); no server takes over until 'opensips-bin failover pause --end'\(reminder)")
        }
    }
}

extension AgentCall {
    /// Ends an order as soon as the agent sees nothing that speaks against it.
    fileprivate func end(_ route: AgentRoute, of argument: String = "", isForced: Bool, within limit: Duration)
        async throws
    {
        var told: String?
        func tell(_ error: any Error) -> Bool {
            guard let refusal = error as? Refusal, refusal.status == .conflict else { return false }
            if exchange(&told, with: refusal.description) != refusal.description {
                Terminal.complain("waiting: \(refusal) (--force overrules that)")
            }
            return true
        }
        do {
            _ = try await repeating(for: limit, while: tell) {
                try await order(route, of: argument, [("force", isForced ? "true" : nil)])
            }
        } catch let refusal as Refusal where refusal.status == .conflict {
            throw CommandFailure("\(refusal) (--force overrules that)")
        }
    }

    /// Returns the id of the node that an order is about; nil if the program is a failover process.
    /// - Parameter named: nil for the node of the agent.
    fileprivate func plannedNode(_ named: String?, needsAgent: Bool) async throws -> String? {
        let own: JSONValue?
        do { own = try await object(.listOrders)["node"] } catch {
            guard needsAgent || named == nil else { return nil }
            guard (try? await object(.getFailover)) != nil else { throw error }
            throw CommandFailure(
                "name the node, and leave out --reason and --for: http://\(call.server) is not an agent"
            )
        }
        guard let text = named ?? own?.int32.map(String.init) else {
            throw CommandFailure("name the node, because the agent does not know its own yet")
        }
        // An agent votes in one cluster only.
        guard let id = Int32(text.prefix { $0 != "/" }) else {
            throw CommandFailure("there is no node \(text.prefix(20))")
        }
        return "\(id)"
    }
}
