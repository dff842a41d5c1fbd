import ArgumentParser
import BINFormats
import BINMessages
import BINProvisioning
import BINServices
import BINSources
import BINStore
import BINWire
import Phrases

struct MirrorCommand: Joining {
    static let configuration = CommandConfiguration(
        commandName: "mirror",
        abstract: "Keep a live copy of a cluster's contacts, dialogs and counters in SQLite or Redis.",
        discussion: """
            sudo opensips-bin mirror --to sqlite:mirror.db
            opensips-bin mirror --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.2:5599 --to sqlite:mirror.db
            opensips-bin mirror --config cluster.yaml --to redis://127.0.0.1:6379

            Without --from or configured nodes, the command follows the agent of this machine. Without an agent, it lists the \
            server and reads its traffic. With --from, it joins the cluster, and admits the nodes that the named ones describe.

            The mirror reads all records, and then writes every change. If it may have missed some, it says so and reads them \
            again. Stored records that the cluster no longer has are set aside until they expire, and --restore can give \
            them back. If the cluster has less than half of the stored contacts at the start, its servers have probably lost \
            their data: the mirror then keeps all contacts in place and says so. Start it again with --restore or --replace.

            SQLite: the tables 'location' and 'dialog' have the schema of OpenSIPS, so its servers and tools can read them. For \
            that, the configuration file must list the branch flags of servers up to 3.5 (flags), the flags of dialogs \
            (dialog-flags), tagged sockets (sockets, such as 'udp:10.0.0.1:5060 tag phones'), and the hash_size of dialog \
            (dialog-hash-size). A second mirror on the same file is refused. Profile \
            counters and rate-limit pipes are in the additional tables 'bin_profiles' and 'bin_pipes'. They start empty after each \
            restart, because no sync contains them and nodes repeat them all the time. Records count as written once they are on the \
            disk.

            Redis: one hash per address of record, 'contacts:{TABLE/AOR}', one per Call-ID, 'dialogs:{CALL-ID}', and one per \
            counter, 'profiles:{NAME}' or 'pipes:{NAME}'. Counters expire if no mirror writes for a minute. Name several \
            servers, separated by ',', for a primary and its replicas, for Sentinels, or for a Redis Cluster. The URL may end \
            with /DATABASE, and with options after '?', joined by '&': prefix=TEXT; for Sentinels master=NAME, \
            sentinel-user=NAME and sentinel-password=TEXT; with rediss:// cacert=FILE, and cert=FILE and key=FILE for a client \
            certificate. Special characters in users and passwords are percent-encoded. Several mirrors of one cluster share \
            the work; if one ends or is cut off, the others take over. If Redis evicts keys, the mirror writes all records again.

            Prints a line for each event, and once per second if something changed. With --json each line is an object with time and \
            event: the events of 'join'; current; stale with reason; swept with kind and count; and 'mirror' with written, \
            waiting, contacts, dialogs, profiles and pipes, and if there are any, refused (records that cannot be stored, such \
            as one with an invalid table name), kept (records that the cluster lost, by kind) and failure.

            With --http, /healthz answers 200 while the store is current, and otherwise 503 with the reason. /metrics has the \
            metrics of 'join' and bin_copy_current, bin_mirror_records_written_total, …_swept_total, …_waiting and …_refused, \
            bin_mirror_contacts_lost, bin_mirror_failing, and bin_mirror_held per kind.

            Exit status: 0 ended by a signal, 1 cannot open the store, read the server or listen on the address, or the id or \
            the file is in use, 2 wrong usage.
            """)

    @OptionGroup var servers: ServerArguments
    @OptionGroup var membership: MembershipArguments

    @Option(
        help: """
            The store: FILE or sqlite:FILE, redis://[[USER:]PASSWORD@]HOST:PORT[,HOST:PORT…], the same with rediss:// for TLS, or memory: to \
            store nothing. The password can also be in the environment variable REDISCLI_AUTH, and that of Sentinels in \
            OPENSIPS_BIN_SENTINEL_AUTH.
            """)
    var to: String

    @Flag(
        help: """
            State that the servers have matching_mode 1. Otherwise the mirror finds that out by reading the contacts again.
            """)
    var matchCallID = false

    @Flag(help: "After the first sync, send the stored contacts and calls that the cluster has lost to all servers.")
    var restore = false

    @Flag(help: "Delete the stored records that the first sync lacks, and those that were set aside earlier.")
    var replace = false

    @Option(help: "Serve /nodes, /metrics and /healthz at this address, such as 127.0.0.1:8080 or 8080.")
    var http: HostAndPort?

    @OptionGroup var tokens: TokenArguments

    @Option(help: "Also send all received packets to Homer at this address, such as udp:10.0.0.5:9060 (HEP3).")
    var hep: HEPAddress?

    @Flag(help: "Print one JSON object per line.")
    var json = false

    private var choice: SourceChoice { get throws { try SourceChoice([], servers, membership, for: .mirror) } }

    func validate() throws {
        if restore, replace { throw ValidationError("--restore and --replace exclude each other") }
        if try StoreLocation(target: to) == nil, restore {
            throw ValidationError("--restore needs a store, but memory: stores nothing")
        }
        try choice.check()
        if restore || hep != nil, try !choice.canSend {
            throw ValidationError("\(restore ? "--restore" : "--hep") joins the cluster: name its nodes with --from")
        }
    }

    func run() async throws {
        let settings = try membership.provisioning()
        let runner = membership.log.runner(at: http, try tokens.access())
        let printer = EventPrinter(
            isJSON: json, interpreter: Interpreter(release: settings.ownRelease), hep: try hep?.open())
        let start: MirrorService.Start = restore ? .restore : replace ? .replace : .sweep
        let agent = try await choice.agent?.source(for: .mirror)
        var mirror =
            agent.map { MirrorService(start, behind: $0) }
            ?? MirrorService(start, release: settings.release, matchesCallID: matchCallID)
        // The printer sees the packets only to send them to Homer.
        let (source, running) =
            if let agent { (agent as any ClusterSource, ServicePart(services: [])) } else {
                try await choice.open(for: mirror, printer, taps: hep != nil, runner.metrics)
            }
        let part = try await mirror.part(
            of: source, to: StoreLocation(target: to), names: ScriptNames(settings), printer, runner.metrics)
        try await runner.run([part, running], serving: "nodes and metrics")
        guard let status = mirror.status else { return }
        Terminal.complain("\(Int(clamping: status.written).counted("record")) written, \(status.waiting) not written")
    }
}
