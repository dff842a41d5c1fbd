import ArgumentParser
import BINAgent
import BINFormats
import BINProvisioning
import BINWeb
import BINWire
import NIOHTTP1

/// The options that identify the server of a failover node.
struct FailoverArguments: ParsableArguments {
    @Option(
        name: .customLong("plan"),
        help: ArgumentHelp(
            "The file with the servers and tags. May be repeated with --witness, for several clusters.",
            valueName: "failover-file"))
    var plans: [String] = []

    @Option(help: "The id of this node in the file.")
    var id: Int32

    @OptionGroup(title: "TLS") var certificates: TLSArguments

    @OptionGroup var log: LogArguments

    /// Reads the only plan.
    /// - Parameter record: may have an earlier content of the file.
    func plan(in record: RunRecord = RunRecord()) throws -> FailoverPlan {
        var record = record
        guard plans.count == 1 else {
            throw ValidationError("one --plan is needed: the file with the servers and tags")
        }
        return try FailoverPlan(record.file(at: plans[0]))
    }
}

/// The options that name a running agent or failover process.
struct RunningFailoverArguments: ParsableArguments {
    @Option(
        name: .customLong("config"),
        help: ArgumentHelp(
            "The configuration file of the agent, with its address and token.", valueName: "cluster-file"))
    var file: String?

    @Option(
        name: .customLong("http"),
        help: "The HTTP address of any agent or failover process. Default: the one on this machine.")
    var address: HostAndPort?

    @Option(help: "A file with its token. Default: that of the agent on this machine.")
    var tokenFile: String?

    /// Returns the client of the agent if that moves tags, or if no failover process answers at its usual port.
    func find() async throws -> AgentCall {
        var arguments = try AgentArguments.usual(file: file)
        arguments.tokenFile = tokenFile
        if file != nil {
            arguments.http = address
            return try arguments.client()
        }
        if let address { return AgentCall(call: try HTTPCall(service: address).authorized(by: tokenFile)) }
        let (agent, other) = (
            try arguments.client(),
            AgentCall(call: try HTTPCall(service: GossipClient.defaultAddress).authorized(by: tokenFile))
        )
        for client in [agent, other] where (try? await client.object(.getFailover))?["tags"] != nil {
            return client
        }
        return agent
    }
}
