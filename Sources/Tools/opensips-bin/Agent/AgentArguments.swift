import ArgumentParser
import BINFormats
import BINProvisioning
import BINWeb
import BINWire
import LibC

/// The options that say where an agent serves its API, for the agent and for the commands that ask it.
struct AgentArguments: ParsableArguments {
    @Option(
        name: .customLong("config"),
        help: ArgumentHelp(
            """
            The configuration file; other options override it. Default: ~/.config/opensips-bin.yaml, then \
            /etc/opensips-bin/config.yaml.
            """, valueName: "cluster-file"))
    var file: String?

    @Option(help: "The address of the agent's page and API, such as 127.0.0.1:5580 or 5580 (default: 127.0.0.1:5580).")
    var http: HostAndPort?

    @Option(help: "A file with the token of the agent.")
    var tokenFile: String?

    /// Returns the default arguments with a configuration file, for commands that lack these options.
    static func usual(file: String?) throws -> AgentArguments {
        var arguments = try parse([])
        arguments.file = file
        return arguments
    }

    var path: String? { file ?? ClusterFile.standard }

    /// Returns the configuration file with the options applied, and with complete paths.
    func settings() throws -> Provisioning {
        var record = RunRecord()
        return try settings(&record)
    }

    /// - Parameter record: has the file, or gets it.
    func settings(_ record: inout RunRecord) throws -> Provisioning {
        let path = path
        let file = path.map { record.file(at: $0) }
        var settings = try validating { try file?.read(cluster: nil, node: nil, release: nil) } ?? Provisioning()
        try validating { try file?.requirePrivate(settings) }
        if case let variables = SettingVariables(environmentVariable), !variables.isEmpty {
            settings = try validating { try variables.applied(to: file) }
        }
        settings.agent.http = http ?? settings.agent.http
        settings.agent.keyFile = settings.agent.keyFile.map { ClusterFile.resolve($0, from: path) }
        settings.agent.tokenFile = tokenFile ?? settings.agent.tokenFile.map { ClusterFile.resolve($0, from: path) }
        settings.agent.readTokenFile = settings.agent.readTokenFile.map { ClusterFile.resolve($0, from: path) }
        settings.failover.planFile = settings.failover.planFile.map { ClusterFile.resolve($0, from: path) }
        return settings
    }

    /// Returns the client of the agent.
    /// - Parameter isQuiet: whether to say nothing about a wrong configuration file.
    func client(isQuiet: Bool = false) throws -> AgentCall {
        var own = self
        own.http = nil
        var settings = AgentSettings()
        settings.tokenFile = tokenFile
        do { settings = try own.settings().agent } catch  where file == nil {
            // The agent runs on with its former settings, and is needed most after a mistake.
            let isPrivate = path.map { access($0, R_OK) != 0 && errno == EACCES } == true
            if !isQuiet, !isPrivate { Terminal.complain("warning: \(error); the agent would not start with this file") }
        }
        let configured = settings.http ?? AgentSettings.defaultHTTP
        var address = http ?? configured
        if ["0.0.0.0", "::"].contains(address.host) { address.host = address.host == "::" ? "::1" : "127.0.0.1" }
        // The token of this machine goes to no other program unless the user says so.
        let isOwn = http == nil || address.leads(to: configured)
        let packaged = "\(Installation.folder)/\(Installation.token)"
        var path = settings.tokenFile ?? (isOwn && access(packaged, R_OK) == 0 ? packaged : nil)
        // Without the token, the agent decides by the user.
        if tokenFile == nil, path.map({ access($0, R_OK) }) != 0 { path = nil }
        var call = HTTPCall(service: address)
        let passed = isOwn ? Installation.credentialVariables[Installation.token] : nil
        let secret = try path.map { try token(in: $0) } ?? passed.map { try token(in: $0, of: "OPENSIPS_BIN_TOKEN") }
        call.authorization = secret.map { "Bearer " + $0 }
        return AgentCall(call: call)
    }

    /// Asks the agent for the state of the cluster.
    func state() async throws -> AgentState { try await AgentState(from: client().call) }
}
