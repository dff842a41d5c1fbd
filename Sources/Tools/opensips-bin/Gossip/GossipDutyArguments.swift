import ArgumentParser
import BINGossip
import BINNode
import BINProvisioning
import BINServices
import BINWeb
import BINWire

struct GossipDutyArguments: ParsableArguments {
    @Option(help: "The site of this node. Most gossip stays within a site, and questions can select it.")
    var site = ""

    @Option(help: "The rack of this node at its site.")
    var rack = ""

    @Option(help: "A group of this node, which questions about members and keys can select; may be repeated.")
    var group: [String] = []

    @Option(
        name: .customLong("flag"),
        help: """
            A flag for a task that only one node may perform: NAME=ID,ID,…, with the preferred owner first. Optional endings are \
            :quorum, :available (default) or :etcd, and :back=SECONDS, which returns the flag to a preferred node that has been \
            up for this time. May be repeated; must be the same on every node.
            """)
    var flags: [String] = []

    @Option(help: "An etcd server that decides who owns the flags with :etcd, such as 127.0.0.1:2379; may be repeated.")
    var etcd: [HostAndPort] = []

    @Option(help: "Seconds after which etcd gives the flags of a lost node to another node, 2 to 3600.")
    var etcdTtl = defaultTimeToLive

    @Option(
        help: """
            Seconds between two rounds of gossip, 0.02 to 60. Leases and time limits scale with it. Must be the same on every node.
            """)
    var round = defaultRound

    private static let defaultTimeToLive = 10
    private static let defaultRound = 1.0

    /// Whether all options of this group have their default values.
    var isEmpty: Bool {
        site.isEmpty && rack.isEmpty && group.isEmpty && flags.isEmpty && etcd.isEmpty
            && etcdTtl == Self.defaultTimeToLive && round == Self.defaultRound
    }

    func apply(to member: inout GossipConfiguration) throws {
        guard (0.02...60).contains(round) else { throw ValidationError("--round must be from 0.02 to 60 seconds") }
        guard group.allSatisfy({ !$0.isEmpty && !$0.contains(" ") }) else {
            throw ValidationError("the name of a group must not be empty or contain spaces")
        }
        guard (2...3600).contains(etcdTtl) else { throw ValidationError("--etcd-ttl must be from 2 to 3600 seconds") }
        member.site = site
        member.rack = rack
        member.groups = group
        try validating { member.flags = try flags.map { try FlagConfiguration(parsing: $0) } }
        guard etcd.isEmpty != member.flags.contains(where: \.isExternal) else {
            throw ValidationError("--etcd and flags with :etcd need each other")
        }
        member.timing = GossipTiming(interval: .seconds(round))
        try validating { try member.check() }
    }

    /// Returns the service that lets etcd choose the owners of flags such as `NAME=1,2:etcd`; nil without `--etcd`.
    func etcdOwnership(of node: GossipNode, _ member: GossipConfiguration, _ log: LogArguments) -> EtcdOwnership? {
        guard !etcd.isEmpty else { return nil }
        var configuration = EtcdOwnership.Configuration(
            endpoints: etcd.map { HTTPCall($0) }, cluster: member.cluster, node: member.node,
            flags: member.flags.filter(\.isExternal))
        configuration.timeToLive = etcdTtl
        configuration.logger = log.logger
        return EtcdOwnership(node, configuration)
    }
}
