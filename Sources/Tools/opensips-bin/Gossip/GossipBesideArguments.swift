import ArgumentParser
import BINCluster
import BINGossip
import BINNode
import BINServices
import BINWeb
import BINWire

/// The options that let the command `join` also take part in the gossip.
struct GossipBesideArguments: ParsableArguments {
    @Flag(
        name: .customLong("gossip"),
        help:
            "Also take part in the gossip of members that support it (see gossip), and report OpenSIPS servers to them."
    )
    var isWanted = false

    @Option(
        help: """
            Serve /nodes, /metrics and /healthz at this address, such as 127.0.0.1:8080 or 8080. With --gossip: the web page and JSON \
            of the gossip.
            """)
    var http: HostAndPort?

    @OptionGroup var tokens: TokenArguments

    @Option(
        help: "With --gossip: the file in which this node remembers members, votes and its generation over restarts.")
    var memory: String?

    @OptionGroup(title: "Gossip (with --gossip)") var keys: GossipKeyArguments

    @OptionGroup(title: "Gossip (with --gossip)") var duties: GossipDutyArguments

    func validate() throws {
        guard isWanted || (memory == nil && keys.keyFile == nil && duties.isEmpty) else {
            throw ValidationError("--memory, --flag and the other options of the gossip need --gossip")
        }
    }

    /// Returns a cluster node, which the caller must run, and a part that runs a gossip node at the same address.
    func join(
        _ cluster: ClusterNode.Configuration, _ handlers: [any CapabilityHandler], _ printer: EventPrinter,
        _ metrics: PrometheusRegistry, _ membership: MembershipArguments
    ) throws -> (ClusterNode, ServicePart) {
        var member = GossipConfiguration(
            cluster: cluster.member.cluster, node: cluster.member.node, url: cluster.member.url)
        try duties.apply(to: &member)
        var gossip = GossipNode.Configuration(member: member)
        gossip.memory = memory
        gossip.logger = cluster.logger
        let security = try membership.security()
        try security.apply(to: &gossip)
        try keys.apply(to: &gossip, insecure: security.insecure)
        let both = try CoexistingNode(cluster: cluster, gossip: gossip, handlers: handlers, others: printer)
        let part = ServicePart.gossip(
            both.gossip, member, run: both.runBeside,
            etcd: duties.etcdOwnership(of: both.gossip, member, membership.log),
            printer, reportsAllKeys: printer.isJSON, metrics, reload: keys.reloading(both.gossip))
        return (both.cluster, part)
    }
}
