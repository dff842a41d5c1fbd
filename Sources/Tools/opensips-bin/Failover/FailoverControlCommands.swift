import ArgumentParser
import BINAgent
import BINCapture
import BINFormats
import BINWeb

struct FailoverStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Before or after a takeover: show the owner of each tag, and the voters.",
        discussion: """
            opensips-bin failover status

            With --json each line is an object: first the tags, with cluster, tag, owner, fence, preference, activeOn, seen, majority, policy, voters and losses, and then the \
            nodes, with cluster, node, status, server and drained.

            Exit status: 0 each tag has an owner, 1 the node does not answer, 2 wrong usage, 3 a tag has no owner or several, its trunks are not registered, or the node sees no majority.
            """)

    @OptionGroup var running: RunningFailoverArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func run() async throws {
        let status = try await GossipClient(running.find().call).object(AgentRoute.getFailover.target())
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
                let absence = tag["seen"] == .bool(false) ? "unknown" : "none"
                return [name(tag, "tag"), tag["owner"] == .null ? absence : tag.plain("owner"), preference]
            }
            Terminal.write("\n")
            printTable(status["nodes"]?.array ?? [], ["node", "status", "server"], json: false) { node in
                let server = node["server"] == .null || node["status"] != "alive" ? "" : node.plain("server")
                return [name(node, "node"), node.plain("status"), node["drained"] == .bool(true) ? "drained" : server]
            }
        }
        if !json { printLosses(tags) }
        let problems = status["problems"]?.array ?? []
        for line in problems + (status["notes"]?.array ?? []) { Terminal.complain(line.string ?? "") }
        if !problems.isEmpty || tags.contains(where: { $0["owner"] == .null }) { throw ExitCode(3) }
    }

    private func printLosses(_ tags: [JSONValue]) {
        let losses = tags.flatMap { tag in (tag["losses"]?.array ?? []).map { (tag: tag.plain("tag"), loss: $0) } }
        guard !losses.isEmpty else { return }
        Terminal.write("\n")
        var printer = ResultPrinter(["tag", "lost by", "at", "because"], json: false)
        for (tag, loss) in losses {
            let time = CaptureTime(seconds: loss.plain("time")).map { WallClock.local.text($0) } ?? ""
            printer.print([tag, loss.plain("node"), time, loss.plain("reason")], loss)
        }
        printer.finish()
    }
}

struct FailoverMoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "move", abstract: "Move a tag to another server.",
        discussion: """
            opensips-bin failover move vip 2

            The present owner gives the tag up first. A server that is known to be down or drained is refused.

            Exit status: 0 the order was passed on, 1 the node does not answer or refuses the order, 2 wrong usage.
            """)

    @Argument(help: "The tag. On a witness for several clusters: TAG/CLUSTER.")
    var tag: String

    @Argument(help: "The id of the node.")
    var node: Int32

    @OptionGroup var running: RunningFailoverArguments

    func run() async throws {
        try await GossipClient(running.find().call).change(AgentRoute.moveTag.target(tag), to: "\(node)")
        Terminal.complain("the tag \(tag) moves to node \(node); 'opensips-bin failover status' shows its owner")
    }
}
