import ArgumentParser
import BINAgent
import BINFormats
import BINProvisioning
import BINServices
import BINWire

struct AgentCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agent",
        abstract: "Watch the cluster from beside one server, with a page, an API and metrics.",
        subcommands: [
            AgentRunCommand.self, AgentSetupCommand.self, AgentAddNodeCommand.self, AgentCheckCommand.self,
            AgentValidateCommand.self,
            AgentReloadCommand.self, AgentKeysCommand.self, AgentNotifyCommand.self, AgentReportCommand.self,
            AgentRepairsCommand.self, AgentResumeCommand.self, AgentForgetCommand.self, AgentFenceCommand.self,
            AgentUnlinkCommand.self,
        ],
        defaultSubcommand: AgentRunCommand.self)
}

struct AgentRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run the agent of the server on this machine (default).",
        discussion: """
            sudo opensips-bin agent
            sudo opensips-bin agent --key-file gossip.keys --state /var/lib/opensips-bin

            Finds the server of this machine, or waits for it. Serves a page at http://127.0.0.1:5580, with /openapi.json, \
            /metrics and /healthz. 'opensips-bin status' prints the same. Reading the traffic needs root, or CAP_NET_RAW. \
            The agent writes no records, unless it is told to heal, to move tags, or to let programs publish.

            Each write over HTTP needs the token; an agent without one makes one. Phones and calls need a token, too, or a user \
            of this machine who may use the server's management interface. With sudo, commands need no token.

            With the same key on all hosts, the agents find each other by the servers' lists of nodes, at UDP and TCP port \
            5581. Each then shows all servers, searches their phones and calls, and reports those that differ.

            If the servers list one node at bin:127.0.0.1:PORT, or bin:[::1]:PORT with IPv6, each agent joins its own server as \
            that node. It then needs neither the traffic nor lists. A new node makes servers sync their dialogs, so the node \
            stays down until the agents know that this deletes no call. 'opensips-bin agent check' prints the next step.

            The configuration file can have these keys, and 'mi', 'sip-address', 'heal', 'mirror', 'state', 'programs', 'notify', \
            'tags' and 'failover':

            \(Self.example)

            Prints each finding that appears or ends. With --json each line has an event, found or over, and a finding; a \
            mirror adds its events.

            A port, file or store that cannot be opened is a finding, and is tried again.

            Exit status: 0 ended by a signal, 1 another agent has the same HTTP address or folder, 2 wrong usage, or a wrong \
            file of settings or keys.
            """)

    private static let example = """
          agent:
            http: 10.0.0.1:5580          # needs a token
            token-file: token
            read-token-file: read-token
            token-for: all               # or, on loopback: writes
            key-file: gossip.keys
            listen: bin:10.0.0.1:5581    # for other agents
            neighbours: [bin:10.0.0.2:5581]
            row: 9=bin:127.0.0.1:5566    # or: none
        """

    @OptionGroup var options: AgentOptions

    func run() async throws {
        keepHeapSmall()
        var record = RunRecord.ofThisProcess
        var service = try options.runningService(&record, credentials: options.passedCredentials)
        service.runtimeFolder = Installation.ownRuntimeFolder
        // The usual places may have another file later.
        if let path = options.api.path { record.arguments += ["--config", path] }
        service.saveRecord = { [record] in try record.write() }
        for warning in options.warnings(about: service) { Terminal.complain(warning) }
        let json = options.json
        let address = service.settings.agent.http ?? AgentSettings.defaultHTTP
        if service.token == nil {
            do {
                service.madeToken = try Installation.madeToken(
                    in: service.stateFolder ?? service.runtimeFolder, port: address.port)
            } catch {
                Terminal.complain(
                    "warning: only the control socket takes orders, because the agent has no token: \(error)")
            }
        }
        let runner = options.log.runner(at: address, service.access, options.certificates)
        let part = try await AgentAssembly.part(service, in: runner, EventPrinter(isJSON: json)) {
            $0.print(json: json)
        }
        async let _ = trimHeap()
        try await runner.run([part], serving: "page and metrics")
    }
}

struct AgentFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fence",
        abstract: "Make the server give up its tags after the agent has ended.",
        discussion: """
            opensips-bin agent fence

            The packaged service runs this after each end of the agent. It does nothing without 'tags', and while failover \
            is paused. Otherwise it works as 'failover fence' does. Under systemd, it uses the settings with which the agent ran, \
            so a later mistake in a file does not matter. Elsewhere, it takes all options of 'agent run'.

            Exit status: 0 no tag is active on the server; 1 the server did not confirm it; 2 wrong usage.
            """)

    @OptionGroup(visibility: .hidden) var options: AgentOptions

    func run() async throws {
        var record = RunRecord.saved ?? RunRecord()
        let options = RunRecord.saved.flatMap { try? AgentOptions.parse($0.arguments) } ?? options
        let failure = try await options.service(&record).fence(within: .seconds(5), EventPrinter(isJSON: false))
        if let failure { throw CommandFailure(failure) }
    }
}
