import ArgumentParser
import BINFormats
import BINHTTPClient
import BINProvisioning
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

    @Option(help: "A file with the token that each request needs.")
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
        var settings =
            try path.map { path in
                try validating { try ProvisioningFile(path: path).read(cluster: nil, node: nil, release: nil) }
            } ?? Provisioning()
        settings.agent.http = http ?? settings.agent.http
        settings.agent.keyFile = settings.agent.keyFile.map { ClusterFile.resolve($0, from: path) }
        settings.agent.tokenFile = tokenFile ?? settings.agent.tokenFile.map { ClusterFile.resolve($0, from: path) }
        settings.failover.planFile = settings.failover.planFile.map { ClusterFile.resolve($0, from: path) }
        return settings
    }

    /// Asks the agent for the state of the cluster.
    func state() async throws -> AgentState {
        let settings = try settings().agent
        var address = settings.http ?? AgentSettings.defaultHTTP
        if ["0.0.0.0", "::"].contains(address.host) { address.host = address.host == "::" ? "::1" : "127.0.0.1" }
        var call = HTTPCall(address)
        // The token of this machine goes to no other one unless the user says so.
        let packaged = http == nil && access(Self.packagedToken, R_OK) == 0 ? Self.packagedToken : nil
        call.authorization = try (settings.tokenFile ?? packaged).map { "Bearer " + (try token(in: $0)) }
        return try await AgentState(from: call)
    }

    /// The file that the unit of the package passes to the agent.
    private static let packagedToken = "/etc/opensips-bin/token"
}
