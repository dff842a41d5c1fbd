import ArgumentParser
import BINCluster
import BINMessages
import BINProvisioning
import BINServices
import BINWire

struct RelayCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "relay",
        abstract: "Upgrade a cluster node by node: translate contacts between servers of different releases.",
        subcommands: [RelayRunCommand.self, RelayPlanCommand.self], defaultSubcommand: RelayRunCommand.self)
}

struct RelayRunCommand: Joining {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Join a cluster and translate contacts between its releases, until the upgrade is complete.",
        discussion: """
            opensips-bin relay --config cluster.yaml
            opensips-bin relay --from 1=bin:10.0.0.1:5555 --from 2=bin:10.0.0.2:5555 \\
                --id 10 --listen bin:10.0.0.10:5555

            Servers of 3.5 and earlier ignore the contacts of 3.6 and later. While a cluster has both, the relay sends these \
            contacts again in the form that the old servers read. It also sends all contacts to a server that cannot get them from \
            another server, such as one that goes back to its old release.

            All servers must know the relay as one more node of the cluster. Start it before you replace the first server, and stop \
            it after the last one. If neither the file nor --release states a release, the relay detects them. Otherwise, write the \
            new release of a server into the file and send SIGHUP, before you start the server. The file is that of 'join', with \
            these keys in addition: flags (the branch flags in the order of their bits) and relays \
            (id and url of all relays, if there are several).

            Prints whether the next server can be replaced now, and if not, the reasons. With --json each line is an object with \
            time and event: relay_status with ready, obstacles and nodes; relay_checked, relay_pushed, relay_active, \
            relay_pipes_misread and relay_flags_differ; current and stale; and the events of 'join'.

            With --http, /relay has the current status as JSON, and /metrics has bin_relay_ready: 1 if the next server can \
            be replaced. /healthz answers 503 while the relay may have missed changes.

            Exit status: 0 ended by a signal, 1 cannot listen on the address, the id is in use, or joining can delete calls, 2 wrong usage.
            """)

    @OptionGroup var membership: MembershipArguments

    @OptionGroup(title: "Instead of --from") var servers: ServerArguments

    static let joinStyle = JoinStyle.always

    @Option(
        help: """
            The branch flags in the order of their bits, separated by commas. This is the order in which the configuration \
            first mentions them. Without this option, the relay learns the order from the contacts.
            """)
    var flags: String?

    @Option(help: "Serve /relay, /nodes, /metrics and /healthz at this address, such as 127.0.0.1:8080 or 8080.")
    var http: HostAndPort?

    @OptionGroup var tokens: TokenArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func validate() throws { if !awaitsNodes { try membership.check() } }

    func run() async throws {
        var cluster = try membership.provisioning()
        let detectsReleases = cluster.ownRelease == nil
        if detectsReleases { cluster.release = .newest }
        var member = try membership.member(cluster)
        let relays = cluster.relays.filter { $0.node != member.node }
        member.nodes += relays
        let runner = membership.log.runner(at: http, try tokens.access())
        let names = flags.map { $0.split(separator: ",").map(String.init) } ?? cluster.branchFlags
        let relay = try await RelayNode(
            membership.configuration(member), flags: names, relays: Set(relays.map(\.node)),
            detectsReleases: detectsReleases)
        let printer = EventPrinter(isJSON: json)
        let node = try await membership.part(of: relay.node, printer, runner.metrics)
        try await runner.run([.relay(relay, printer, runner.metrics), node], serving: "relay, nodes and metrics")
    }
}
