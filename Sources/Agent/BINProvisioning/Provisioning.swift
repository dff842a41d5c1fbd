package import BINCluster
package import BINMessages
package import BINWire
package import ManagementProtocol

/// The content of a provisioning file. Optional properties are nil if the file does not set them.
package struct Provisioning: Sendable {
    package var cluster: Int32?
    package var node: Int32?
    package var url: BINEndpoint?
    package var release: Release?
    package var sipAddress: String?
    /// The priority of this node as a relay for other nodes. The lowest value is preferred.
    package var priority: Int32?
    /// How often other nodes repeat an unanswered PING before they treat this node as down.
    package var pingRetries: Int32?
    /// Whether this node takes part in the cluster as soon as it starts.
    package var isEnabled = true
    /// Whether only the listed nodes belong to the cluster; nil means true.
    package var isClosed: Bool?
    /// Whether this node declares itself synced if it finds no other synced node (CL-51).
    package var isSeed: Bool?
    /// The other nodes of the cluster.
    package var nodes: [NodeConfiguration] = []
    package var capabilities: [CapabilityConfiguration] = []
    package var tags: [TagConfiguration] = []
    /// The other clusters from which this node accepts packets.
    package var bridgesIn: [InwardBridge] = []
    /// The other clusters to which this node may send packets.
    package var bridgesOut: [OutwardBridge] = []
    package var permissions: Permissions?
    /// The branch flags of contacts in the order of their bits. Relays and mirrors need them.
    package var branchFlags: [String]?
    /// The flags of dialogs in the order of their bits.
    package var dialogFlags: [String] = []
    /// The parameter `hash_size` of the module `dialog`.
    package var dialogHashSize: Int32?
    /// The address of each tagged socket, by its name in packets, such as `udp:phones`.
    package var sockets: [String: String] = [:]
    /// The PEM files with the certificate of this node, its private key, and the root certificates of its peers.
    package var certificate: String?
    package var key: String?
    package var trust: String?
    /// The relays of the cluster. The list may include this node.
    package var relays: [NodeConfiguration] = []
    /// The management interfaces that commands ask instead of joining.
    package var management: [ManagementAddress] = []
    /// Whether the user lets a node come up without evidence that this is harmless (GU-16).
    package var allowsDialogSync = false

    package var agent = AgentSettings()
    package var failover = AgentFailover()
    package var heal = HealSettings()
    /// Nil unless the routing script of the agent's server gets the shared state.
    package var state: StateSettings?
    package var programs = ProgramSettings()
    /// The store that an agent keeps equal to its server.
    package var mirror: String?
    package var notify: NotifySettings?
    /// The line of each key at the top of the file, and of those below `agent`, such as `agent.http`.
    package internal(set) var lines = KeyLines()

    package init() {}

    /// The release of this node: by default, the newest one of ``nodes``; nil if the file states none.
    package var ownRelease: Release? { release ?? nodes.compactMap(\.release).max() }

    /// Returns the member configuration. Throws if the cluster id, node id, URL or release is missing.
    package func member() throws(ProvisioningError) -> MemberConfiguration {
        guard let cluster else { throw ProvisioningError("the id of the cluster is missing") }
        guard let node else { throw ProvisioningError("the id of this node is missing") }
        guard let url else { throw ProvisioningError("the address of node \(node) is missing") }
        guard let release = ownRelease else {
            throw ProvisioningError("the release of the cluster is missing; it cannot be detected from packets")
        }
        var member = MemberConfiguration(cluster: cluster, node: node, url: url, release: release)
        member.sipAddress = sipAddress ?? member.sipAddress
        member.priority = priority ?? member.priority
        member.pingRetries = pingRetries ?? member.pingRetries
        member.discoversNodes = !(isClosed ?? true)
        member.isSeed = isSeed ?? false
        member.nodes = nodes
        member.capabilities = capabilities
        member.tags = tags
        member.bridgesIn = bridgesIn
        member.bridgesOut = bridgesOut
        member.permissions = permissions ?? member.permissions
        return member
    }
}

/// The lines on which a file has its keys.
package struct KeyLines: Sendable {
    private var entries: [(key: String, line: Int)] = []

    package internal(set) subscript(key: String) -> Int? {
        get { entries.first { $0.key == key }?.line }
        set { if let newValue { entries.append((key, newValue)) } }
    }
}

/// The reason why a provisioning file cannot be used, as a phrase for error messages.
package struct ProvisioningError: Error, Hashable, Sendable, CustomStringConvertible {
    package var description: String

    package init(_ description: String) { self.description = description }
}
