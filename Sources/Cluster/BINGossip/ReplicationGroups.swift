package import BINMessages

/// The groups of nodes to which each capability is replicated. Nodes announce their groups under ``GossipKey/groups``.
package struct ReplicationGroups: Hashable, Sendable {
    /// The groups for each capability. Capabilities that are not listed are replicated to every node.
    package var groups: [WireName: Set<String>]

    package init(_ groups: [WireName: Set<String>] = [:]) {
        self.groups = groups
    }
}

extension GossipMember {
    /// Returns the replication groups that a member belongs to.
    public func groups(of node: Int32) -> Set<String> {
        guard let value = value(GossipKey.groups, of: node) else { return [] }
        return Set(String(decoding: value, as: UTF8.self).split(separator: " ").map(String.init))
    }

    /// Returns the present members to which packets of a capability are sent, sorted by ID.
    package func recipients(of capability: WireName, _ replication: ReplicationGroups) -> [Int32] {
        let others = table.records.filter { $0.isPresent && $0.node != configuration.node }.map(\.node).sorted()
        guard let wanted = replication.groups[capability] else { return others }
        return others.filter { !groups(of: $0).isDisjoint(with: wanted) }
    }
}
