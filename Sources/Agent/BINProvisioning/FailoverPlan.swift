package import BINGossip
package import BINMessages
package import BINWire
package import ManagementProtocol

/// The servers and sharing tags of a cluster, as the command `failover` needs them. All nodes use the same file.
///
/// ```yaml
/// cluster: 1
/// tags:
///   - name: east
///     preference: [1, 2]
/// nodes:
///   - id: 1
///     bin: bin:10.0.0.1:5555
///     mi: http://127.0.0.1:8888/mi
///     ip: 10.0.0.1
///     member: 11
/// ```
package struct FailoverPlan: Sendable {
    package struct Tag: Hashable, Sendable {
        package var name: WireName
        /// The servers that can have the tag, the best one first.
        package var preference: [Int32]
        /// How long a better server must work before it gets the tag back; nil for never.
        package var handBack: Duration?
        /// The shell command that runs while the server has the tag.
        package var started: String?
        /// The shell command that runs after the server has lost the tag.
        package var ended: String?
        package var policy = FlagConfiguration.Policy.quorum
        package var address: TagAddress?

        /// Whether the host has something to do when its server gets or loses the tag.
        package var hasWork: Bool { started != nil || ended != nil || address != nil }
    }

    package struct Node: Sendable {
        package var id: Int32
        /// The address at which the nodes talk about leases.
        package var gossip: BINEndpoint
        /// The OpenSIPS server; nil for a witness, which only votes.
        package var server: Server?
    }

    package struct Server: Sendable {
        /// The address of the server in its cluster.
        package var url: BINEndpoint
        /// The management interface of the server.
        package var management: ManagementAddress
        /// The ID and the address by which the servers know this node as a member of their cluster.
        package var member: Int32
        package var memberURL: BINEndpoint
        /// The address at which the server takes SIP over UDP, and whether the file states it; nil for no probe.
        package var sip: (address: HostAndPort, isCertain: Bool)?

        /// - Parameter sip: nil to guess the address, and `.some(nil)` for no probe.
        package init(
            url: BINEndpoint, management: ManagementAddress, member: Int32, memberURL: BINEndpoint, sip: HostAndPort??
        ) {
            (self.url, self.management, self.member, self.memberURL) = (url, management, member, memberURL)
            self.sip = sip.map { $0.map { ($0, true) } } ?? (HostAndPort(url.host, 5060), false)
        }
    }

    package var cluster: Int32 = 1
    /// The duration of a lease. After the failure of a server, another one has its tags after about this time.
    package var lease = Duration.seconds(2)
    /// The release of the servers; nil if the file does not state it.
    package var release: Release?
    /// The shell command that succeeds while the server works.
    package var check: String?
    /// The shell command that stops a server which keeps a tag against orders.
    package var lastResort: String?
    package var tags: [Tag] = []
    package var nodes: [Node] = []
    package var sites: [Site] = []
    /// Nil unless the routing scripts get the shared state.
    package var state: StateSettings?

    package static let defaultPort = 5560
    static let mostNodes = 32
    /// The durations that a lease may have, in seconds.
    static let leases = 0.3...60.0

    package func node(_ id: Int32) throws(ProvisioningError) -> Node {
        guard let node = nodes.first(where: { $0.id == id }) else {
            let ids = nodes.map { "\($0.id)" }.joined(separator: ", ")
            throw ProvisioningError("node \(id) is not listed; there are \(ids)")
        }
        return node
    }

    /// Returns the configuration of the gossip member that votes on the tags.
    package func gossip(of node: Node) -> GossipConfiguration {
        var member = GossipConfiguration(cluster: cluster, node: node.id, url: node.gossip)
        member.neighbours = nodes.map(\.gossip).filter { $0 != node.gossip }
        member.flags = tags.map { tag in
            var flag = FlagConfiguration(tag.name, preferred: tag.preference, policy: tag.policy)
            flag.voters = voters(of: tag)
            (flag.followsVoters, flag.heedsCandidates, flag.admitsLoneOwner) = (true, true, true)
            return flag
        }
        member.groups = sites.filter { $0.nodes.contains(node.id) }.map(\.name)
        member.site = member.groups.first ?? ""
        member.timing = timing
        return member
    }

    package var timing: GossipTiming {
        // Rounds carry only the orders of operators and the state of the nodes. Leases have their own messages.
        var timing = GossipTiming(interval: lease / 4)
        timing.lease = lease
        return timing
    }
}
