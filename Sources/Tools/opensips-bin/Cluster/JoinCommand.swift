import ArgumentParser
import BINFormats
import BINMessages
import BINNode
import BINReplica
import BINReports
import BINSources
import BINTransport
import BINWeb
import ClusterProtocol
import Metrics
import ServiceLifecycle

struct JoinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Join a cluster as an observer, and print what happens and what is replicated.",
        discussion: """
            opensips-bin join --cluster 1 --id 9 --listen bin:127.0.0.1:5599 --from 1=bin:127.0.0.1:5555 --release 4.0

            Name every node with --from, because each sends its own changes. With --open, one node is enough if its servers \
            accept new nodes: those without a database, and all before 3.2. Other servers need a row for this node in their \
            database.

            Each node that comes up makes servers with a backup sharing tag sync their dialogs. On a busy cluster that loses \
            calls, unless cluster_auto_sync of the module dialog is 0. doctor, contacts and others can look without joining.

            By default the command only observes. --sync fetches all data of a capability first. --serve also keeps the data \
            in memory and sends them to nodes that ask; servers get contacts only if none of them has any. After a gap it \
            reads them again, and sends none meanwhile unless no server has them. --tag activates a sharing tag, until another node activates it.

            The configuration file describes the cluster and this node, so that commands need no options. Commands read the \
            file of --config, otherwise the file that OPENSIPS_BIN_CONFIG names, ~/.config/opensips-bin.yaml \
            ($XDG_CONFIG_HOME is obeyed) or /etc/opensips-bin/config.yaml. OPENSIPS_BIN_ID and OPENSIPS_BIN_LISTEN replace id \
            and listen, for machines that share a file. SIGHUP reads it again. It is YAML:

              cluster: 1
              id: 9                              # of this node
              listen: bin:10.0.0.9:5555
              nodes:
                - {id: 1, url: "bin:10.0.0.1:5555"}
                - {id: 2, url: "bin:10.0.0.2:5555"}

            Other keys are mi (addresses as for --mi; commands that only look then ask these instead of joining), \
            join-warning (false, also in OPENSIPS_BIN_JOIN_WARNING), release, sip-address, priority, ping-retries, enabled, closed, seed; certificate, key and trust, \
            as the options; flags, dialog-flags and sockets (see help mirror); for nodes also release, sip-address, priority, ping-retries, enabled, addresses; capabilities \
            (each a name, or name, announce, serve, sync, donors, own-site-only, and for 2.2 silence-limit in seconds); tags \
            (each a name, or name and active); bridges-in, bridges-out; permissions (commands, remove-nodes, yield-tags, \
            messages). The file can also be an SQLite database with OpenSIPS's table clusterer, with --id and --release.

            With --json each line is an object with time (seconds) and event: node_up, node_down, node_added, node_removed, \
            link and ignored with node; capability; command, which another node requests and this one does not run; sync_waiting, sync_requested, sync_started, sync_progress, synced, \
            sync_failed and sync_served with capability; tag; message; current; stale and refused with reason; or packet, with a packet as \
            inspect --json prints it.

            Exit status: 0 ended by a signal, 1 cannot listen on the address or the id is in use, 2 wrong usage.
            """)

    @OptionGroup var membership: MembershipArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    @Flag(help: "Do not print packets.")
    var noPackets = false

    @Option(help: "Also send the packets to Homer at this address, such as udp:10.0.0.5:9060 (HEP3).")
    var hep: HEPAddress?

    @OptionGroup var selection: FilterArguments

    @Option(help: "Fetch all data of this capability, such as usrloc-contact-repl; may be repeated.")
    var sync: [String] = []

    @Option(
        help: """
            Fetch and keep all data of this capability, and send them to nodes that ask: usrloc-contact-repl or \
            dialog-dlg-repl; may be repeated.
            """)
    var serve: [String] = []

    @Flag(help: "Act as a seed node: if no other node has the data, treat the data of this node as complete.")
    var seed = false

    @Option(help: "Activate this sharing tag; may be repeated.")
    var tag: [String] = []

    @OptionGroup(title: "GOSSIP") var gossip: GossipBesideArguments

    func validate() throws {
        try validating { _ = try ClusterMember(member()) }
        let served = ReplicaChunks.Subject.allCases.map(\.capability)
        for name in serve where !served.contains(name) {
            throw ValidationError("'\(name)' cannot be served; only \(served.joined(separator: " and ")) can")
        }
    }

    private func member() throws -> MemberConfiguration {
        var member = try membership.member()
        member.permissions.genericMessages = true
        for name in sync + serve { member.replicate(name, syncs: true, serves: serve.contains(name)) }
        member.isSeed = member.isSeed || seed
        for name in tag { member.tags.append(TagConfiguration(WireName(name), isActive: true)) }
        if !tag.isEmpty { member.permissions.yieldsTags = true }
        return member
    }

    func run() async throws {
        let member = try member()
        let printer = EventPrinter(
            isJSON: json, release: member.release, filter: noPackets ? nil : try selection.filter,
            hep: try hep?.open())
        var services: [any Service] = []
        var handlers: [any CapabilityHandler] = []
        var configuration = try membership.configuration(member)
        let served = ClusterRecord.Kind.allCases.filter { kind in
            kind.subject != nil && member.capabilities.contains { $0.servesSync && "\($0.name)" == kind.capability }
        }
        if !served.isEmpty {
            let follower = LiveFollower(Follower(release: member.release, seed: .random(in: 0 ... .max)))
            follower.act { $0.follow(served) }
            let offers = served.map { kind in
                // A configuration file can ask for serving without a sync. Such a node starts the cluster.
                let syncs = member.capabilities.contains { $0.syncsAtStart && "\($0.name)" == kind.capability }
                let delay: Duration? = !syncs ? .zero : member.isSeed ? member.timing.seedFallback : nil
                return (kind, CopyOffer(isStanding: true, seedDelay: delay))
            }
            handlers = MemberSource(follower, offers: Dictionary(uniqueKeysWithValues: offers))
                .attach(to: &configuration, for: served).map { PrintedHandler(handler: $0, printer: printer) }
            services.append(CurrencyReports(printer) { follower.act { $0.gap(in: served)?.reason } })
        }
        configuration.runCommand = { printer.show(EventReport(command: $0, $1, from: $2)) }
        let metrics = PrometheusRegistry()
        // Metrics that are created before this call are lost.
        if gossip.http != nil { MetricsSystem.bootstrap(metrics) }
        let node: ClusterNode
        if gossip.isWanted {
            let session: GossipSession
            (node, session) = try await gossip.join(configuration, handlers, printer, metrics, membership)
            services.append(session)
        } else {
            node = try ClusterNode(configuration, handlers: handlers, others: printer)
            if let http = gossip.http {
                let site = ClusterSite(node, metrics: metrics)
                services.append(try await http.listen("nodes and metrics", membership.log, site.respond))
            }
        }
        try await membership.run(node, for: member, with: services, printer)
        Terminal.complain("\(printer.packets) packets received")
    }
}

/// Prints packets before it passes them to another handler.
struct PrintedHandler: CapabilityHandler {
    let handler: any CapabilityHandler
    let printer: EventPrinter

    var capability: String { handler.capability }

    func receive(_ delivery: Delivery, on connection: PacketConnection?) {
        printer.receive(delivery, on: connection)
        handler.receive(delivery, on: connection)
    }

    func syncRequested() { handler.syncRequested() }

    func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int {
        _ = printer.apply(part, on: connection)
        return handler.apply(part, on: connection)
    }

    func chunks(for node: Int32) -> SyncChunkSource? { handler.chunks(for: node) }
}
