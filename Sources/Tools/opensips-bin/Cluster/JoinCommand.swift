import ArgumentParser
import BINCluster
import BINFormats
import BINMessages
import BINNode
import BINReplica
import BINServices
import BINSources
import BINTransport

struct JoinCommand: Joining {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Join a cluster as a member, and print what happens and what is replicated.",
        discussion: """
            opensips-bin join --cluster 1 --id 10 --listen bin:127.0.0.1:5599 \\
                --from 1=bin:127.0.0.1:5555 --release 4.0

            Name every node with --from, because each sends its own changes. With --open, one node is enough if its servers \
            accept new nodes: those without a database, and all before 3.2. Other servers need a row for this node in their \
            database.

            Each node that comes up makes servers with a backup sharing tag sync their dialogs. That can delete \
            calls without a tag, unless cluster_auto_sync of the module dialog is 0. So commands first ask the agent of this \
            machine, or the servers of --mi. Unless that shows no harm, or no server shares dialogs, they need \
            --allow-dialog-sync. doctor, contacts and others can look without joining.

            By default the command only observes. --sync fetches all data of a capability first. --serve also keeps the data \
            in memory and sends them to nodes that ask; servers get contacts only if none of them has any. After a gap it \
            reads them again, and sends none meanwhile unless no server has them. --tag activates a sharing tag, until another node activates it.

            The configuration file describes the cluster and this node, so that commands need no options. Commands read the \
            file of --config, otherwise the file that OPENSIPS_BIN_CONFIG names, ~/.config/opensips-bin.yaml \
            ($XDG_CONFIG_HOME is obeyed) or /etc/opensips-bin/config.yaml. OPENSIPS_BIN_ID and OPENSIPS_BIN_LISTEN replace id \
            and listen, for machines that share a file. SIGHUP reads it again. It is YAML:

              cluster: 1
              id: 10                             # of this node
              listen: bin:10.0.0.10:5555
              nodes:
                - {id: 1, url: "bin:10.0.0.1:5555"}
                - {id: 2, url: "bin:10.0.0.2:5555"}

            Other keys are mi (addresses as for --mi; commands that only look then ask these instead of joining), \
            allow-dialog-sync (true, also in OPENSIPS_BIN_ALLOW_DIALOG_SYNC), release, sip-address, priority, ping-retries, enabled, closed, seed; certificate, key and trust, \
            as the options; flags, dialog-flags, dialog-hash-size and sockets (see help mirror); for nodes also release, sip-address, priority, ping-retries, enabled, addresses; capabilities \
            (each a name, or name, announce, serve, sync, donors, own-site-only, and for 2.2 silence-limit in seconds); tags \
            (each a name, or name and active); bridges-in, bridges-out; permissions (commands, remove-nodes, yield-tags, \
            messages). The file can also be an SQLite database with OpenSIPS's table clusterer, with --id and --release.

            With --json each line is an object with time (seconds) and event: node_up, node_down, node_added, node_removed, \
            link and ignored with node; capability; command, which another node requests and this one does not run; sync_waiting, sync_requested, sync_started, sync_progress, synced, \
            sync_failed and sync_served with capability; tag; message; current; stale and refused with reason; or packet, with a packet as \
            inspect --json prints it.

            Exit status: 0 ended by a signal, 1 cannot listen on the address, the id is in use, or joining can delete calls, 2 wrong usage.
            """)

    @OptionGroup var membership: MembershipArguments

    @OptionGroup(title: "Instead of --from") var servers: ServerArguments

    static let joinStyle = JoinStyle.always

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

    @Flag(help: "Compress the packets to and from members that also have this option.")
    var compress = false

    @OptionGroup(title: "GOSSIP") var gossip: GossipBesideArguments

    func validate() throws {
        if !awaitsNodes { try validating { _ = try ClusterMember(member()) } }
        let served = ReplicaChunks.Subject.allCases.map(\.capability)
        for name in serve where !served.contains(name) {
            throw ValidationError("'\(name)' cannot be served; only \(served.joined(separator: " and ")) can")
        }
    }

    private func member() throws -> MemberConfiguration {
        var member = try membership.member()
        // A served copy needs the changes of all servers.
        if !serve.isEmpty {
            let follower = try membership.follower(of: membership.provisioning())
            (member.discoversNodes, member.admitsStrangers) = (follower.discoversNodes, follower.admitsStrangers)
        }
        member.permissions.genericMessages = true
        for name in sync + serve { member.replicate(name, serves: serve.contains(name)) }
        member.isSeed = member.isSeed || seed
        for name in tag { member.tags.append(TagConfiguration(WireName(name), isActive: true)) }
        if !tag.isEmpty { member.permissions.yieldsTags = true }
        return member
    }

    func run() async throws {
        let member = try member()
        let printer = EventPrinter(
            isJSON: json, interpreter: try selection.interpreter(for: member.release),
            filter: noPackets ? nil : try selection.filter,
            hep: try hep?.open())
        var configuration = try await membership.configuration(member)
        configuration.compression = compress ? .deflate : nil
        configuration.runCommand = { printer.show(EventReport(command: $0, $1, from: $2)) }
        let runner = membership.log.runner(at: gossip.http, try gossip.tokens.access())
        var parts: [ServicePart] = []
        func makeNode(_ configuration: ClusterNode.Configuration, _ handlers: [any CapabilityHandler]) throws
            -> ClusterNode
        {
            let handlers = handlers.map { PrintedHandler(handler: $0, printer: printer) }
            guard gossip.isWanted else { return try ClusterNode(configuration, handlers: handlers, others: printer) }
            let (node, part) = try gossip.join(configuration, handlers, printer, runner.metrics, membership)
            parts.append(part)
            return node
        }
        let node: ClusterNode
        if let follower = LiveFollower(servedBy: member) {
            var options = MemberSource.Options()
            (options.kinds, options.served, options.duties) = (follower.offeredKinds, follower, [.routes, .settings])
            let source = try MemberSource(configuration, options, makeNode: makeNode)
            parts.append(.serving(follower, of: source, printer))
            node = source.node
        } else {
            node = try makeNode(configuration, [])
        }
        // With a key file, SIGHUP has a meaning even without a configuration file.
        let reloads = membership.path != nil || gossip.keys.keyFile == nil
        parts.append(try await membership.part(of: node, printer, runner.metrics, reloads: reloads))
        try await runner.run(parts, serving: gossip.isWanted ? "page" : "nodes and metrics")
        Terminal.complain("\(printer.packets) packets received")
    }
}

extension MemberConfiguration {
    /// Lets this node request the data of a capability when it starts, and sets whether it provides them to other nodes.
    mutating func replicate(_ name: String, serves: Bool) {
        var capability = CapabilityConfiguration(WireName(name))
        (capability.syncsAtStart, capability.servesSync) = (true, serves)
        // A peer that has not noticed the restart of this node answers a sync request only after an announcement.
        capability.isAnnounced = true
        capabilities.removeAll { $0.name == capability.name }
        capabilities.append(capability)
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
