import ArgumentParser
import BINFormats
import BINManagement
import BINMessages
import BINMirror
import BINNode
import BINProvisioning
import BINReplica
import BINServices
import BINSources
import BINStore
import BINWeb
import BINWire
import ClusterProtocol
import Metrics
import ServiceLifecycle

struct MirrorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mirror",
        abstract: "Keep a live copy of a cluster's contacts, dialogs and counters in SQLite or Redis.",
        discussion: """
            sudo opensips-bin mirror --to sqlite:mirror.db
            opensips-bin mirror --from 1=bin:127.0.0.1:5555 --id 9 --listen bin:127.0.0.2:5599 --to sqlite:mirror.db
            opensips-bin mirror --config cluster.yaml --to redis://127.0.0.1:6379

            Without --from or configured nodes, the command lists the server of this machine and reads its traffic. Otherwise \
            it joins the cluster. Name every node then, because each sends its own changes; or admit all nodes with --open.

            The mirror reads all records, and then writes every change. If it may have missed some, it says so and reads them \
            again. Stored records that the cluster no longer has are set aside until they expire, and --restore can give \
            them back. If the cluster has less than half of the stored contacts at the start, its servers have probably lost \
            their data: the mirror then keeps all contacts in place and says so. Start it again with --restore or --replace.

            SQLite: the tables 'location' and 'dialog' have the schema of OpenSIPS, so its servers and tools can read them. For \
            that, the configuration file must list the branch flags of servers up to 3.5 (flags), the flags of dialogs \
            (dialog-flags), and tagged sockets (sockets, such as 'udp:10.0.0.1:5060 tag phones'). Profile \
            counters and rate-limit pipes are in the additional tables 'bin_profiles' and 'bin_pipes'. They start empty after each \
            restart, because no sync contains them and nodes repeat them all the time. Records count as written once they are on the \
            disk.

            Redis: one hash per address of record, 'contacts:{TABLE/AOR}', one per Call-ID, 'dialogs:{CALL-ID}', and one per \
            counter, 'profiles:{NAME}' or 'pipes:{NAME}'. Counters expire if no mirror writes for a minute. Name several \
            servers, separated by ',', for a primary and its replicas, for Sentinels, or for a Redis Cluster. The URL may end \
            with /DATABASE, and with ?prefix=TEXT, master=NAME (for Sentinels) and cacert=FILE (with rediss://), joined by \
            '&'. Special characters in user and password are percent-encoded. Several mirrors of one cluster share the work; \
            if one ends or is cut off, the others take over.

            Prints a line for each event, and once per second if something changed. With --json each line is an object with time and \
            event: the events of 'join'; current; stale with reason; swept with kind and count; and 'mirror' with written, \
            waiting, contacts, dialogs, profiles and pipes, and if there are any, refused (records that cannot be stored, such \
            as one with an invalid table name), kept (records that the cluster lost, by kind) and failure.

            With --http, /healthz answers 200 while the store is current, and otherwise 503 with the reason. /metrics has the \
            metrics of 'join' and bin_copy_current, bin_mirror_records_written_total, …_swept_total, …_waiting and …_refused, \
            bin_mirror_contacts_lost, bin_mirror_failing, and bin_mirror_held per kind.

            Exit status: 0 ended by a signal, 1 cannot open the store, read the server or listen on the address, or the id is \
            in use, 2 wrong usage.
            """)

    @OptionGroup var servers: ServerArguments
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

    @Flag(help: "After the first sync, send the stored contacts and calls that the cluster has lost to all servers.")
    var restore = false

    @Flag(help: "Delete the stored records that the first sync lacks, and those that were set aside earlier.")
    var replace = false

    @Option(help: "Serve /nodes, /metrics and /healthz at this address, such as 127.0.0.1:8080 or 8080.")
    var http: HostAndPort?

    @Option(help: "Also send all received packets to Homer at this address, such as udp:10.0.0.5:9060 (HEP3).")
    var hep: HEPAddress?

    @Flag(help: "Print one JSON object per line.")
    var json = false

    private var joins: Bool {
        get throws {
            // A member may also be known only to the servers.
            try servers.source(membership, hasFile: false) == .member
                || !servers.isRequested && membership.provisioning().url != nil
                    && membership.provisioning().isClosed == false
        }
    }

    func validate() throws {
        if restore, replace { throw ValidationError("--restore and --replace exclude each other") }
        if restore, case .memory = to.kind {
            throw ValidationError("--restore needs a store, but memory: stores nothing")
        }
        guard try !joins else { return try validating { _ = try ClusterMember(member()) } }
        if restore || hep != nil {
            throw ValidationError("\(restore ? "--restore" : "--hep") joins the cluster: name its nodes with --from")
        }
    }

    private func member() throws -> MemberConfiguration {
        var cluster = try membership.provisioning()
        // Releases from 3.3 on use the same messages about the cluster.
        cluster.release = cluster.ownRelease ?? .newest
        var member = try membership.member(cluster)
        // This refuses a release without syncs.
        for subject in ReplicaChunks.Subject.allCases {
            member.replicate(subject.capability, syncs: true, serves: false)
        }
        member.attractsRoutes = false
        return member
    }

    func run() async throws {
        let settings = try membership.provisioning()
        let metrics = PrometheusRegistry()
        // Metrics that are created before this call are lost.
        if http != nil { MetricsSystem.bootstrap(metrics) }
        let printer = EventPrinter(isJSON: json, release: settings.ownRelease, hep: try hep?.open())
        let follower = LiveFollower(
            Follower(release: settings.release, matchesCallID: matchCallID, seed: .random(in: 0 ... .max)))
        let mirror =
            try joins
            ? try await join(settings, follower, printer, metrics)
            : try await observe(settings, follower, printer, metrics)
        guard let status = mirror?.status else { return }
        Terminal.complain("\(status.written) records written, \(status.waiting) not written")
    }

    private func join(
        _ settings: Provisioning, _ follower: LiveFollower, _ printer: EventPrinter, _ metrics: PrometheusRegistry
    ) async throws -> FollowingMirror? {
        let member = try member()
        let store = try await to.open(
            cluster: member.cluster, writer: "\(member.node)", names: settings.scriptNames, mustExist: restore)
        // Servers without a seed wait until a node offers its records.
        let offer = CopyOffer(isStanding: false, seedDelay: member.timing.seedFallback)
        let source = MemberSource(follower, offers: restore ? [.contact: offer, .dialog: offer] : [:])
        var configuration = try membership.configuration(member)
        let handlers = source.attach(to: &configuration)
        // The printer sees the packets only to send them to Homer.
        let node = try ClusterNode(
            configuration,
            handlers: hep == nil ? handlers : handlers.map { PrintedHandler(handler: $0, printer: printer) })
        let mirror = store.map {
            FollowingMirror(
                follower, to: $0, replaces: replace,
                restoration: restore ? Restoration(over: node, source, names: settings.scriptNames) : nil,
                servers: { source.roster.peers.filter(\.isServer).map(\.id) }, say: { $0.show(on: printer) })
        }
        let services = try await services(MirrorSession(follower, mirror, printer: printer), node, metrics)
        try await membership.run(node, for: member, with: services, printer)
        return mirror
    }

    private func observe(
        _ settings: Provisioning, _ follower: LiveFollower, _ printer: EventPrinter, _ metrics: PrometheusRegistry
    ) async throws -> FollowingMirror? {
        let source = try await LocalSource(follower, of: servers.connect(membership))
        let store = try await to.open(
            cluster: source.cluster, writer: "\(source.id)", names: settings.scriptNames, mustExist: false)
        let mirror = store.map {
            FollowingMirror(
                follower, to: $0, replaces: replace, servers: { [source.id] }, say: { $0.show(on: printer) })
        }
        Terminal.complain(
            "the lists of a server lack variables and profiles of calls, and branch flags up to 3.5; "
                + "stored records lose them, too, until their next change. A mirror that joins has all of them")
        let services = try await services(MirrorSession(follower, mirror, printer: printer), nil, metrics)
        try await membership.log.run([source] + services + [ServiceManager(isAlive: {})])
        return mirror
    }

    private func services(
        _ session: MirrorSession, _ node: ClusterNode?, _ metrics: PrometheusRegistry
    ) async throws -> [any Service] {
        guard let http else { return [session] }
        let site = ClusterSite(of: node, metrics: metrics, problem: session.problem)
        return [session, try await http.listen("nodes and metrics", membership.log, site.respond)]
    }
}

extension Provisioning {
    fileprivate var scriptNames: ScriptNames {
        ScriptNames(branchFlags: branchFlags ?? [], dialogFlags: dialogFlags, sockets: sockets)
    }
}
