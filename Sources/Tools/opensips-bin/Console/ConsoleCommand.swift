import ArgumentParser
import BINCapture
import BINFormats
import BINServices
import BINStore
import BINWeb
import BINWire

struct ConsoleCommand: Joining {
    static let configuration = CommandConfiguration(
        commandName: "console",
        abstract: "For a capture, or without an agent: show a cluster in the browser.",
        discussion: """
            sudo opensips-bin console
            opensips-bin console capture.pcap
            opensips-bin console --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.10:5555
            opensips-bin console --store mirror.db

            Serves a page at http://127.0.0.1:8080 until it is interrupted, and an API for other programs: see /openapi.json \
            there. Both only read.

            \(ServerArguments.discussion)

            A capture is kept in memory. A live cluster is observed as doctor does it: the command \
            gets the phones and calls of each node, and then follows the changes. It remembers the past since its \
            start, as far as --memory-limit allows; --history keeps more. The store of a mirror has phones, calls and counters, \
            but neither links nor a past.

            Without a token, only you and root can read the records. Other machines need one: --http 10.0.0.9:8080 --token-file FILE. Programs send it as \
            'Authorization: Bearer TOKEN', and browsers ask for it as a password. --http-certificate and --http-key encrypt \
            the connection. With --http-trust, clients need a certificate instead of the token.

            Exit status: 0 ended by a signal, 1 a file or store could not be read, no node could be reached or the address is \
            in use, 2 wrong usage.
            """)

    @Argument(help: CaptureSet.help)
    var files: [String] = []

    @Option(
        help: """
            The store of a mirror: a file, or redis://HOST:PORT[,HOST:PORT…]. Also the SQLite database of a server.
            """)
    var store: String?

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @OptionGroup(title: "Joining") var membership: MembershipArguments

    static let joinStyle = JoinStyle.alongside

    @Option(
        help: ArgumentHelp("The memory for the past of a live cluster, in MB (default: 1024).", valueName: "megabytes"))
    var memoryLimit: Int?

    @Option(
        help: """
            An SQLite file for the past of a live cluster that no longer fits into memory, up to 10 GB. Its content is replaced.
            """)
    var history: String?

    @Option(help: "The address of the page, such as 127.0.0.1:8080 or 8080 (default: 127.0.0.1:8080).")
    var http: HostAndPort?

    @OptionGroup var tokens: TokenArguments

    @OptionGroup var certificates: PageCertificates

    func validate() throws {
        if [!files.isEmpty, store != nil, membership.isRequested].count(where: { $0 }) > 1 {
            throw ValidationError("a capture, --store and --from cannot be combined")
        }
        try choice.check()
        if !isLive, memoryLimit != nil || history != nil {
            throw ValidationError(
                "\(memoryLimit != nil ? "--memory-limit" : "--history") can be used only with a live cluster")
        }
        if let memoryLimit, !(1...1 << 20).contains(memoryLimit) {
            throw ValidationError("--memory-limit is a number from 1 to 1048576")
        }
        if let store { _ = try StoreLocation(argument: store) }
        if let http, tokens.isEmpty, !certificates.restrictsClients, !http.isLoopback {
            throw ValidationError("other machines can reach \(http): protect it with --token-file or --http-trust")
        }
    }

    private var isLive: Bool { files.isEmpty && store == nil }

    private var choice: SourceChoice {
        get throws {
            try SourceChoice(files, hasStore: store != nil, servers, membership, for: .diagnosis(waits: false))
        }
    }

    func run() async throws {
        var access = try tokens.access()
        access.isClosed = !tokens.isEmpty
        let runner = membership.log.runner(
            at: http ?? HostAndPort("127.0.0.1", 8080), access, certificates)
        if let store = try store.map(StoreLocation.init(argument:)) {
            // A store that cannot be read is an error at once.
            try await store.read { _ = try $0.page(of: .contacts, StoreQuery(limit: 1, at: 0)) }
            return try await runner.run([.console(of: store)], serving: "console")
        }
        var options = ConsoleOptions()
        (options.release, options.files, options.history) = (try choice.release, files, history)
        options.memory = (memoryLimit ?? 1024) << 20
        let parts = try await choice.using { [options] source in
            [
                try await .console(of: source, options) { Terminal.complain($0) },
                ServicePart.source(source),
            ]
        }
        try await runner.run(parts, serving: "console")
    }
}
