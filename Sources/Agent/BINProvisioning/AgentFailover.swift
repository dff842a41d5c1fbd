package import BINWire

/// The keys `tags` and `failover` of a configuration file: the sharing tags that the agents move.
package struct AgentFailover: Sendable {
    /// The path of a plan that takes the place of all other settings.
    package var planFile: String?
    /// The tags and their settings. Its nodes are the witnesses that have an address.
    package internal(set) var common = FailoverPlan()
    /// The cluster that the names of the tags state.
    package private(set) var cluster: Int32?
    /// The address at which the server takes SIP over UDP: nil to guess it, and `.some(nil)` for no probe.
    package private(set) var sip: HostAndPort??
    /// The servers that only vote.
    private(set) var voters: [Int32] = []

    package init() {}

    package var isEmpty: Bool { planFile == nil && common.tags.isEmpty }

    /// Returns the plan for an agent; nil if that neither has tags nor votes.
    ///
    /// Agents find each other, so only the witnesses have addresses of their own in it, and no node has a server.
    package func plan(for node: Int32, at url: BINEndpoint, in cluster: Int32) -> FailoverPlan? {
        var plan = common
        plan.cluster = cluster
        plan.nodes += servers.union(voters).sorted().map { FailoverPlan.Node(id: $0, gossip: url) }
        guard !plan.tags.isEmpty, let own = plan.nodes.firstIndex(where: { $0.id == node }) else { return nil }
        plan.nodes[own].gossip = url
        return plan
    }

    /// The weaknesses of the plan, as sentences.
    package var weaknesses: [String] {
        servers.min().flatMap { plan(for: $0, at: BINEndpoint(host: "", port: 1), in: cluster ?? 1) }?.weaknesses ?? []
    }

    /// Returns whether a node is a witness, or in the preference of a tag.
    package func names(_ node: Int32) -> Bool { all.contains(node) }

    private var all: [Int32] { common.nodes.map(\.id) + voters + servers }

    private var servers: Set<Int32> { Set(common.tags.flatMap(\.preference)) }

    /// - Parameters:
    ///   - tags: the entries of the key `tags` that have a preference.
    ///   - settings: the value of the key `failover`.
    init(tags: [YAMLValue], settings: YAMLValue?, in stated: Int32?) throws(ProvisioningError) {
        try settings?.forEach(FailoverKey.self, of: "failover") { (key, value) throws(ProvisioningError) in
            switch key {
            case .witnesses: _ = try value.list { (item) throws(ProvisioningError) in try addWitness(item) }
            case .sites: common.sites = try value.sites()
            case .lease: common.lease = try value.seconds(FailoverPlan.leases)
            case .check: common.check = try value.text()
            case .lastResort: common.lastResort = try value.text()
            case .sip: sip = .some(try value.sipAddress())
            }
        }
        cluster = tags.lazy.compactMap { $0["name"]?.clusterOfTag }.first ?? stated
        for item in tags {
            common.tags.append(try FailoverPlan.Tag(item, in: cluster ?? 1))
            do { try common.validateTags(among: servers) } catch { throw item.error(error.description) }
        }
        guard let place = settings?["witnesses"] ?? settings ?? tags.first else { return }
        voters += Set(common.sites.flatMap(\.nodes)).subtracting(all).sorted()
        guard all.count <= FailoverPlan.mostNodes else {
            throw place.error("more than \(FailoverPlan.mostNodes) nodes vote")
        }
        if let twice = all.first(where: { id in all.count { $0 == id } > 1 }) {
            throw place.error("the witness \(twice) is listed twice, or is in the preference of a tag")
        }
    }

    private mutating func addWitness(_ item: YAMLValue) throws(ProvisioningError) {
        guard item.isMapping else { return voters.append(try item.number(1...65_535)) }
        let node = try FailoverPlan.Node(item, defaultPort: AgentSettings.defaultPort)
        guard node.server == nil else { throw item.error("a witness has only id, ip and port") }
        common.nodes.append(node)
    }
}
