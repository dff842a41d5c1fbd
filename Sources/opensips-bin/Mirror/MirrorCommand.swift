import ArgumentParser
import BINCluster
import BINMessages
import BINMirror
import BINNode
import BINReplica
import BINStore
import BINText
import BINWeb
import BINWire
import Metrics
import ServiceLifecycle

struct MirrorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mirror",
        abstract: "Keep a live copy of a cluster's contacts, dialogs and counters in SQLite or Redis.",
        discussion: """
            opensips-bin mirror --from 1=bin:127.0.0.1:5555 --id 9 --listen bin:127.0.0.2:5599 --release 3.6 --to sqlite:mirror.db
            opensips-bin mirror --config cluster.yaml --to redis://127.0.0.1:6379

            Name every node with --from, because each sends its own changes; or admit all nodes with --open. The command joins the \
            cluster as a member, gets a full sync, and then writes every change. After a restart it continues with the \
            existing records; after the sync it deletes those that the cluster no longer has. If the cluster has less than half \
            of them, its servers have probably lost their data: the mirror then keeps all records and says so. Start it again with \
            --restore to send the stored contacts back to the servers, or with --replace to delete the records.

            SQLite: the tables 'location' and 'dialog' have the schema of OpenSIPS, so its servers and tools can read them. Profile \
            counters and rate-limit pipes are in the additional tables 'bin_profiles' and 'bin_pipes'. They start empty after each \
            restart, because no sync contains them and nodes repeat them all the time. Records count as written once they are on the \
            disk.

            Redis: one hash per address of record, 'contacts:{TABLE/AOR}', one per Call-ID, 'dialogs:{CALL-ID}', and one per \
            counter, 'profiles:{NAME}' or 'pipes:{NAME}'. Counters expire if no mirror writes for a minute. For a Redis Cluster, \
            name several nodes, separated by ','. Several mirrors share the work; if one ends, the others take over. Special \
            characters in user and password are percent-encoded. With rediss://, ?cacert=FILE names the trusted roots.

            Prints a line for each event, and once per second if something changed. With --json each line is an object with time and \
            event: the events of 'join', and 'mirror' with written, waiting, contacts, dialogs, profiles and pipes, and if there are \
            any, refused (records that cannot be stored, such as one with an invalid table name), kept (records that the cluster \
            lost, by kind) and failure.

            With --http, /healthz answers 200 if the first sync is written and the store accepts changes. /metrics has the \
            metrics of 'join' and bin_mirror_records_written_total, …_waiting and …_refused, bin_mirror_failing, and \
            bin_mirror_held per kind.

            Exit status: 0 ended by a signal, 1 cannot open the store or listen on the address, or the id is in use, 2 wrong usage.
            """)

    @OptionGroup var membership: MembershipArguments

    @Option(
        help: """
            The store: sqlite:FILE, redis://[[USER:]PASSWORD@]HOST:PORT[,HOST:PORT…], the same with rediss:// for TLS, or memory: to \
            store nothing. The password can also be in the environment variable REDISCLI_AUTH.
            """)
    var to: MirrorTarget

    @Flag(
        help: """
            Tell contacts apart by URI and Call-ID if packets do not say how, as servers with matching_mode 1 do.
            """)
    var matchCallID = false

    @Flag(help: "After the first sync, send the stored contacts that the cluster lacks to all nodes.")
    var restore = false

    @Flag(help: "Delete the records that the cluster no longer has, even if these are more than half.")
    var replace = false

    @Option(help: "Serve /nodes, /metrics and /healthz at this address, such as 127.0.0.1:8080 or 8080.")
    var http: HostAndPort?

    @Option(help: "Also send all received packets to Homer at this address, such as udp:10.0.0.5:9060 (HEP3).")
    var hep: HEPAddress?

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func validate() throws {
        try validating { _ = try ClusterMember(member()) }
        if restore, replace { throw ValidationError("--restore and --replace exclude each other") }
        if restore, case .memory = to.kind {
            throw ValidationError("--restore needs a store, but memory: stores nothing")
        }
    }

    private func member() throws -> MemberConfiguration {
        var member = try membership.member()
        let counters = CounterKind.allCases.map { $0.capability(of: member.release) }
        for name in MirrorSession.capabilities.map(\.name) + counters {
            // A server that starts empty waits until a node offers contacts. With `--restore`, this node offers them.
            let serves = restore && name == MirrorSession.capabilities[0].name
            member.replicate(name, syncs: !counters.contains(name), serves: serves)
        }
        member.isSeed = member.isSeed || restore
        return member
    }

    func run() async throws {
        let member = try member()
        let metrics = PrometheusRegistry()
        // Metrics that are created before this call are lost.
        if http != nil { MetricsSystem.bootstrap(metrics) }
        let sink = try await to.open("\(member.cluster)-\(member.node)")
        let printer = EventPrinter(isJSON: json, release: member.release, hep: try hep?.open())
        let pending = sink.map { _ in PendingRecords() }
        let replica = LiveReplica(of: member) {
            $0.contactIDs = .fromPacket
            $0.matchingMode = matchCallID ? .uriAndCallID : .uri
        } observer: { replica, changes in
            if !changes.changes.isEmpty { pending?.append(changes, of: replica) }
        }
        let mirror = sink.map {
            Mirror(to: $0, pending: pending ?? PendingRecords(), acceptsSmallSyncs: replace, of: replica)
        }
        var configuration = try membership.configuration(member)
        configuration.sendsDirectly = restore
        // The printer sees the packets only to send them to Homer.
        let handlers =
            hep == nil ? replica.handlers : replica.handlers.map { PrintedHandler(handler: $0, printer: printer) }
        let node = try ClusterNode(configuration, handlers: handlers)
        var services: [any Service] = [
            replica,
            MirrorSession(
                mirror: mirror, replica: replica, node: node, restores: restore,
                printer: printer),
        ]
        if let http {
            let site = ClusterSite(node, metrics: metrics) { mirror?.currentStatus.problem }
            services.append(try await http.listen("nodes and metrics", membership.log, site.respond))
        }
        try await membership.run(node, for: member, with: services, printer)
        guard let status = mirror?.currentStatus else { return }
        Terminal.complain("\(status.written) records written, \(status.waiting) not written")
    }
}
