import ArgumentParser
import BINNode
import BINProvisioning
import BINTagCommands
import BINText
import BINWeb
import BINWire

struct FailoverStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Print which server has each tag, and the state of all nodes.",
        discussion: """
            opensips-bin failover status

            With --json each line is an object: first the tags, with cluster, tag, owner, fence and preference, and then the \
            nodes, with cluster, node, status, server and drained.

            Exit status: 0 each tag has an owner, 1 the node does not answer, 2 wrong usage, 3 a tag has no owner.
            """)

    @OptionGroup var running: RunningFailoverArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func run() async throws {
        let status = try await running.client.object("/failover")
        let tags = status["tags"]?.array ?? []
        if json {
            for item in tags + (status["nodes"]?.array ?? []) { Terminal.write(item.text + "\n") }
        } else {
            // Only a witness can have several clusters.
            let hasSeveral = Set(tags.map { $0.plain("cluster") }).count > 1
            func name(_ value: JSONValue, _ key: String) -> String {
                value.plain(key) + (hasSeveral ? "/" + value.plain("cluster") : "")
            }
            printTable(tags, ["tag", "owner", "preference"], json: false) { tag in
                let preference = (tag["preference"]?.array ?? []).map(\.text).joined(separator: ", ")
                return [name(tag, "tag"), tag["owner"] == .null ? "none" : tag.plain("owner"), preference]
            }
            Terminal.write("\n")
            printTable(status["nodes"]?.array ?? [], ["node", "status", "server"], json: false) { node in
                let server = node["server"] == .null ? "" : node.plain("server")
                return [name(node, "node"), node.plain("status"), node["drained"] == .bool(true) ? "drained" : server]
            }
        }
        if tags.contains(where: { $0["owner"] == .null }) { throw ExitCode(3) }
    }
}

struct FailoverMoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "move", abstract: "Move a tag to another server.",
        discussion: """
            opensips-bin failover move vip 2

            The present owner gives the tag up first. If the other server cannot take it, the best one that can takes it.

            Exit status: 0 the order was passed on, 1 the node does not answer or refuses the order, 2 wrong usage.
            """)

    @Argument(help: "The tag. On a witness for several clusters: TAG/CLUSTER.")
    var tag: String

    @Argument(help: "The id of the node.")
    var node: Int32

    @OptionGroup var running: RunningFailoverArguments

    func run() async throws { try await running.client.change("/tags/\(RequestTarget.encode(tag))", to: "\(node)") }
}

struct FailoverDrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain", abstract: "Move all tags away from a server, for example before maintenance.",
        discussion: """
            opensips-bin failover drain 1

            The server gets no tags until 'failover resume'.

            Exit status: 0 the order was passed on, 1 the node does not answer or refuses the order, 2 wrong usage.
            """)

    @Argument(help: "The id of the node. On a witness for several clusters: NODE/CLUSTER.")
    var node: String

    @OptionGroup var running: RunningFailoverArguments

    func run() async throws { try await running.client.change("/drained/\(RequestTarget.encode(node))", to: "") }
}

struct FailoverResumeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Let a server have tags again after 'failover drain'.",
        discussion: """
            opensips-bin failover resume 1

            Exit status: 0 the order was passed on, 1 the node does not answer or refuses the order, 2 wrong usage.
            """)

    @Argument(help: "The id of the node. On a witness for several clusters: NODE/CLUSTER.")
    var node: String

    @OptionGroup var running: RunningFailoverArguments

    func run() async throws { try await running.client.change("/drained/\(RequestTarget.encode(node))", to: nil) }
}

struct FailoverFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fence",
        abstract: "Make a server give up all tags after its failover process has died.",
        discussion: """
            opensips-bin failover fence --plan failover.yaml --id 1

            Use it as the stop command of the service, for example as ExecStopPost= of a systemd unit. It also runs the command \
            'ended' of each tag.

            Exit status: 0 no tag is active on the server, or the server is not running; 1 the server did not confirm it; 2 wrong \
            usage.
            """)

    @OptionGroup var node: FailoverArguments

    @Option(help: "The maximum time, in seconds.")
    var timeout = 5

    func validate() throws {
        guard timeout > 0 else { throw ValidationError("--timeout must be above 0") }
        try validating { _ = try server() }
    }

    private func server() throws -> (FailoverPlan, FailoverPlan.Server?) {
        guard node.plans.count == 1 else {
            throw ValidationError("one --plan is needed: the file with the servers and tags")
        }
        let plan = try FailoverPlan(path: node.plans[0])
        return (plan, try plan.node(node.id).server)
    }

    func run() async throws {
        let (plan, found) = try server()
        // A witness has nothing to give up.
        guard let server = found else { return }
        let member = try ClusterNode(try node.member(plan, server))
        let isDone = try await withThrowingTaskGroup(of: Bool?.self) { group in
            group.addTask {
                try await member.run()
                return nil
            }
            group.addTask {
                // The member accepts calls as soon as it has opened its port.
                try await Task.sleep(for: .milliseconds(50))
                return try await FailoverNode.fence(
                    plan.tags.map(\.name), on: node.id, of: plan.cluster, through: member, server.client,
                    within: .seconds(timeout))
            }
            defer { group.cancelAll() }
            return try await group.next() ?? nil
        }
        let commands = TagCommands(
            plan: plan, node: node.id, events: AsyncStream { $0.finish() }, printer: EventPrinter(isJSON: false))
        for tag in plan.tags { await commands.end(tag, fence: 0) }
        guard isDone == true else { throw CommandFailure("the server did not confirm that it gave up its tags") }
    }
}
