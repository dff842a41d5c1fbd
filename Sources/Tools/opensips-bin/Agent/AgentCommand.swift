import ArgumentParser
import BINFormats
import BINManagement
import BINNode
import BINProvisioning
import BINServices
import BINStore
import BINWeb
import BINWire
import LibC

struct AgentCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agent",
        abstract: "Watch the cluster from beside one server, with a page, an API and metrics. This changes nothing.",
        subcommands: [AgentRunCommand.self], defaultSubcommand: AgentRunCommand.self)
}

struct AgentRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run the agent of the server on this machine (default).",
        discussion: """
            sudo opensips-bin agent
            sudo opensips-bin agent --key-file gossip.keys --state /var/lib/opensips-bin

            Finds the server of this machine, or waits for it. Serves a page at http://127.0.0.1:5580, with /openapi.json, \
            /metrics and /healthz. 'opensips-bin status' prints the same. Reading the traffic needs root, or CAP_NET_RAW.

            With the same key on all hosts, the agents find each other by the servers' lists of nodes, at UDP and TCP port \
            5581. Each then shows all servers, searches their phones and calls, and reports those that differ.

            The configuration file can have these keys, and 'mi', 'sip-address' and 'mirror':

            \(Self.example)

            Prints each finding that appears or ends. With --json each line has an event, found or over, and a finding; a \
            mirror adds its events.

            Exit status: 0 ended by a signal, 1 cannot listen on an address or write to a file, 2 wrong usage, or a wrong \
            file of settings or keys.
            """)

    private static let example = """
          agent:
            http: 10.0.0.1:5580          # needs a token
            token-file: token
            key-file: gossip.keys
            listen: bin:10.0.0.1:5581    # for other agents
            neighbours: [bin:10.0.0.2:5581]
        """

    @OptionGroup var api: AgentArguments

    @Option(
        help: "A file with the key that all agents share: 'openssl rand -hex 32' makes one. It is read again on SIGHUP."
    )
    var keyFile: String?

    @Option(
        help: "The folder in which the agent remembers the other agents. Default: $STATE_DIRECTORY, which systemd sets."
    )
    var state: String?

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @OptionGroup var certificates: PageCertificates

    @OptionGroup var log: LogArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func validate() throws { _ = try service() }

    /// Returns the path of a file that systemd passes on; nil if there is none. The unit passes a blank one for a missing file.
    private func credential(_ name: String) -> String? {
        guard let path = environmentVariable("CREDENTIALS_DIRECTORY").map({ "\($0)/\(name)" }),
            let start = try? WholeFile(path).contents(upTo: 2), start.count > 1
        else { return nil }
        return path
    }

    private func service() throws -> AgentService {
        var service = AgentService(try api.settings())
        let settings = service.settings.agent
        service.settings.agent.tokenFile = settings.tokenFile ?? credential("token")
        if let http = settings.http, !http.isLoopback, service.settings.agent.tokenFile == nil,
            !certificates.restrictsClients
        {
            throw ValidationError("other machines can reach \(http): protect it with --token-file or --http-trust")
        }
        guard ([settings.url].compactMap { $0 } + settings.neighbours).allSatisfy({ $0.transport == .bin }) else {
            throw ValidationError("the addresses of agents begin with bin:, because their key encrypts all packets")
        }
        if let keys = (keyFile ?? settings.keyFile ?? credential("gossip.keys")).map(KeyFile.init) {
            try keys.check()
            service.reload = keys.reload
            service.prepareGossip = { [log] configuration in
                configuration.logger = log.quietLogger
                try keys.apply(to: &configuration)
            }
        } else if settings.url != nil || !settings.neighbours.isEmpty {
            throw ValidationError("agents talk to each other only with a key: name its file with --key-file")
        }
        service.interfaces =
            try servers.isRequested
            ? servers.interfaces(nil) : service.settings.management.map { (nil, ManagementClient($0)) }
        service.stateFolder = state ?? environmentVariable("STATE_DIRECTORY")
        service.store = try service.settings.mirror.flatMap(StoreLocation.init(target:))
        return service
    }

    func run() async throws {
        let service = try service()
        let settings = service.settings.agent
        let access = try ConsoleAccess(token: settings.tokenFile.map(token(in:)))
        let runner = log.runner(
            at: settings.http ?? AgentSettings.defaultHTTP, certificates, hasToken: settings.tokenFile != nil)
        let part = try service.part(in: runner, access: access, EventPrinter(isJSON: json)) { $0.print(json: json) }
        try await runner.run([part], serving: "page and metrics")
    }
}
