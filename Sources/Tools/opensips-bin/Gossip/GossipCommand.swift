import ArgumentParser
import BINNode
import BINServices
import BINWire

struct GossipCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "gossip",
        abstract: "Share state and tasks among nodes without a database.",
        subcommands: [GossipRunCommand.self, MembersCommand.self, OwnersCommand.self, StateCommand.self],
        defaultSubcommand: GossipRunCommand.self)
}

struct GossipRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Join the gossip: membership, shared state, and flags that one node owns at a time (default).",
        discussion: """
            opensips-bin gossip --id 3 --listen bin:127.0.0.1:5703 \\
                --from 1=bin:127.0.0.1:5701 --flag nat-ping=1,2,3:quorum --http 8083

            One node with --from is enough. It sends the state of the cluster; no other node needs a change or a restart. With --memory the \
            node finds the others again after all nodes were down, and can vote on a quorum flag at once after a restart.

            Members trust each other. Without --key-file or TLS the node listens only on loopback addresses, unless --insecure is given. \
            With TLS, the certificate of node 3 needs a DNS name that begins with 'node-3.'. To introduce keys while the members run, \
            restart each member with --key-file and --accept-unencrypted, then each with --key-file only.

            --http serves a web page at /. 'gossip members', 'gossip owners' and 'gossip state' use the same address. /metrics is for \
            Prometheus; /healthz answers 200 if the node has the state of the cluster or is its first member. Other users \
            and machines need a token to read or change the state.

            With --json each line is an object with time (seconds) and event: joined; member_up, member_suspected, member_down, \
            member_left, member_forgotten with node; state with node, key and value (null if deleted); acquired with flag and fence \
            (the fencing number as a string of digits); lost with flag and reason; refused; identity_conflict. On SIGINT and SIGTERM \
            the node leaves, and other nodes take its flags at once.

            Exit status: 0 ended by a signal, 1 cannot listen on an address or read the memory, 2 wrong usage.
            """)

    @OptionGroup var membership: GossipArguments

    @Option(help: "Serve the web page, JSON and metrics at this address, such as 127.0.0.1:8080 or 8080.")
    var http: HostAndPort?

    @OptionGroup var tokens: TokenArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    @Flag(help: "Stop without telling the other nodes. They have to detect it, as after a crash.")
    var noLeave = false

    func run() async throws {
        let member = try membership.member()
        let runner = membership.log.runner(at: http, try tokens.access())
        var configuration = try membership.configuration(member)
        configuration.leavesAtEnd = !noLeave
        let node = try GossipNode(configuration)
        let part = ServicePart.gossip(
            node, member, etcd: membership.duties.etcdOwnership(of: node, member, membership.log),
            EventPrinter(isJSON: json), reportsAllKeys: json, runner.metrics, reload: membership.keys.reloading(node))
        try await runner.run([part], serving: "page")
    }
}
