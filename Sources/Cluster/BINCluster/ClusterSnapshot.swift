public import BINMessages
public import BINWire

/// The state of a ``ClusterMember`` at one moment.
public struct ClusterSnapshot: Hashable, Sendable {
    public var cluster: Int32
    public var node: Int32
    public var isEnabled: Bool
    /// The other nodes, sorted by ID.
    public var nodes: [NodeView]
    public var capabilities: [CapabilityView]
    public var tags: [TagView]
    /// The number of refused packets, by reason.
    public var refusals: [Refusal.Reason: UInt64]
    /// The number of refused packets, by source node. Packets of unknown nodes are not counted here.
    package var refusalsByNode: [Int32: UInt64]

    public struct NodeView: Hashable, Sendable {
        public var node: Int32
        public var url: BINEndpoint
        /// The SIP address of the node. Invalid UTF-8 is replaced.
        public var sipAddress: String
        /// The preference for the node as a next hop. The lowest value is preferred.
        public var priority: Int32
        public var release: Release
        /// Whether the node is in the configuration. Otherwise it introduced itself or was described by a peer.
        public var isConfigured: Bool
        public var isEnabled: Bool
        public var link: LinkState
        /// Whether the node ignores the member that took the snapshot (``ClusterEvent/ignored(by:)``).
        package var ignoresMember: Bool
        /// The round-trip time of the last answered PING.
        public var roundTrip: Duration?
        /// The next hop to the node: the node itself if the direct link is up; nil if the node is unreachable.
        public var nextHop: Int32?
        /// The nodes to which the node has a direct link. May include the member that took the snapshot.
        public var neighbours: [Int32]
        public var capabilities: [AnnouncedCapability]
    }

    public struct CapabilityView: Hashable, Sendable {
        public var name: WireName
        public var isSynced: Bool
        public var isEnabled: Bool
        /// The node that provides the data for a running sync.
        public var donor: Int32?
        /// Whether a sync is waiting for a donor or running.
        public var isSyncing: Bool
        /// The number of packets held back during the sync.
        public var held: Int
        package var heldBytes: Int
    }

    public struct TagView: Hashable, Sendable {
        public var name: WireName
        public var isActive: Bool
        /// The other node that last announced the tag as active. It may have deactivated the tag since.
        public var holder: Int32?
        /// The nodes that have not confirmed this node's last announcement of the tag.
        public var unconfirmed: [Int32]
    }
}

extension ClusterMember {
    public var snapshot: ClusterSnapshot {
        ClusterSnapshot(
            cluster: configuration.cluster, node: configuration.node, isEnabled: isEnabled,
            nodes: table.indices.map(view), capabilities: capabilities.map(view),
            tags: tags.tags.map {
                ClusterSnapshot.TagView(
                    name: $0.name, isActive: $0.isActive, holder: $0.holder, unconfirmed: $0.unconfirmed.ids)
            },
            refusals: refusals.byReason, refusalsByNode: refusals.byNode)
    }

    private func view(_ index: Int) -> ClusterSnapshot.NodeView {
        let node = table[index]
        var neighbours = node.neighbours
        if node.isNeighbour { neighbours.insert(configuration.node) }
        return ClusterSnapshot.NodeView(
            node: node.id, url: node.url, sipAddress: String(decoding: node.sipAddress, as: UTF8.self),
            priority: node.priority, release: node.dialect.release, isConfigured: node.isConfigured,
            isEnabled: node.isEnabled, link: node.link.state, ignoresMember: node.ignoresMember,
            roundTrip: node.link.roundTrip,
            nextHop: routes.hop(at: index), neighbours: neighbours.ids,
            capabilities: GuestMark.resolved(node.capabilities))
    }

    private func view(_ own: OwnCapability) -> ClusterSnapshot.CapabilityView {
        ClusterSnapshot.CapabilityView(
            name: own.name, isSynced: own.isSynced, isEnabled: !own.isDisabled, donor: own.phase.donor,
            isSyncing: own.phase != .idle, held: own.held.count, heldBytes: own.heldBytes)
    }
}
