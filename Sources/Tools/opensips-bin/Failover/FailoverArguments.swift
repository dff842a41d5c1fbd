import ArgumentParser
import BINHTTPClient
import BINProvisioning
import BINWire

/// The options that identify the server of a failover node.
struct FailoverArguments: ParsableArguments {
    @Option(
        name: .customLong("plan"),
        help: ArgumentHelp(
            "The file with the servers and tags. May be repeated with --witness, for several clusters.",
            valueName: "failover-file"))
    private var files: [String] = []

    /// The former name of `--plan`.
    @Option(name: .customLong("config"), help: .hidden)
    private var config: [String] = []

    /// The paths of the files with the servers and tags.
    var plans: [String] { files + config }

    @Option(help: "The id of this node in the file.")
    var id: Int32

    @OptionGroup(title: "TLS") var certificates: TLSArguments

    @OptionGroup var log: LogArguments

    /// Reads the only plan.
    func plan() throws -> FailoverPlan {
        guard plans.count == 1 else {
            throw ValidationError("one --plan is needed: the file with the servers and tags")
        }
        return try FailoverPlan(path: plans[0])
    }
}

/// The option that names a running failover node.
struct RunningFailoverArguments: ParsableArguments {
    @Option(name: .customLong("http"), help: "The HTTP address of any running node: the value of its option --http.")
    var address = GossipClient.defaultAddress

    @Option(help: "A file with the token that the node has as --token-file.")
    var tokenFile: String?

    var client: GossipClient {
        get throws { try GossipClient(HTTPCall(address), tokenFile: tokenFile) }
    }
}
