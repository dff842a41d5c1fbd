/// The number of dialogs in a profile, in total and per node. If the profile has values, each value has its own record.
public struct ProfileRecord: Hashable, Sendable {
    /// The name of the profile, without the suffix `/b`.
    public var profile: String
    /// The value whose dialogs are counted; nil if the profile has no values.
    public var value: String?
    /// The number of dialogs on all nodes, including this one.
    public var total: Int
    /// The latest counts of the other nodes by node id. Expired counts are left out.
    public var nodes: [Int32: Int]
    public var time: ReplicaTime

    public init(profile: String, value: String?, total: Int, nodes: [Int32: Int], time: ReplicaTime) {
        self.profile = profile
        self.value = value
        self.total = total
        self.nodes = nodes
        self.time = time
    }
}
