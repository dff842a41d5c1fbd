extension GossipMember {
    /// Returns the replication groups that a member belongs to.
    public func groups(of node: Int32) -> Set<String> {
        guard let value = value(GossipKey.groups, of: node) else { return [] }
        return Set(String(decoding: value, as: UTF8.self).split(separator: " ").map(String.init))
    }
}
