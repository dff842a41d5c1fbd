import ArgumentParser
import BINCluster
import BINGossip
import BINNode
import BINProvisioning
import BINWire

struct GossipArguments: ParsableArguments {
    @Option(help: "The id of the cluster.")
    var cluster: Int32 = 1

    @Option(help: "The id of this node. No other node may have it.")
    var id: Int32

    @Option(help: "The address of this node, such as bin:127.0.0.1:5700. Other nodes send to it over UDP and TCP.")
    var listen: String

    @Option(help: "The local address to listen on and send from, if it differs from the host of --listen.")
    var bind: String?

    @Option(
        name: .customLong("from"),
        help: ArgumentHelp(
            "A node to contact for joining the cluster, such as 1=bin:127.0.0.1:5701; may be repeated.",
            valueName: "id=url"))
    private var members: [String] = []

    @Option(help: "The file in which this node remembers members, votes and its generation over restarts.")
    var memory: String?

    @OptionGroup var keys: GossipKeyArguments

    @OptionGroup var duties: GossipDutyArguments

    @OptionGroup(title: "TLS") var certificates: TLSArguments

    @OptionGroup var log: LogArguments

    func validate() throws {
        let member = try member()
        try certificates.check([member.url] + member.neighbours, listening: member.url.transport == .bins)
        _ = try configuration(member)
    }

    func member() throws -> GossipConfiguration {
        guard cluster > 0, id > 0 else { throw ValidationError("--cluster and --id must be above 0") }
        var member = GossipConfiguration(cluster: cluster, node: id, url: try BINEndpoint(nodeArgument: listen))
        member.neighbours = try members.map { try Provisioning().node(named: $0).url }
        try duties.apply(to: &member)
        return member
    }

    func configuration(_ member: GossipConfiguration) throws -> GossipNode.Configuration {
        var configuration = GossipNode.Configuration(member: member)
        configuration.listenHost = bind
        configuration.memory = memory
        configuration.logger = log.quietLogger
        try certificates.apply(to: &configuration)
        try keys.apply(to: &configuration, insecure: certificates.insecure)
        return configuration
    }
}
