public import BINMessages

/// The state of a rate-limit pipe at one time, with the counts of all nodes.
public struct PipeRecord: Hashable, Sendable {
    /// The name of the pipe; since 3.3 without the suffix `/b`.
    public var name: String
    public var algorithm: PipeAlgorithm
    /// The limit that the OpenSIPS script used last. Its unit depends on ``algorithm`` and ``PipeParameters``.
    public var limit: Int32
    public var flags: PipeFlags
    /// The sum of the counts of all nodes and of other clusters.
    public var total: Int
    /// The latest counts of the other nodes by node id. Expired counts are left out.
    public var nodes: [Int32: Int]
    public var time: ReplicaTime

    public init(
        name: String, algorithm: PipeAlgorithm, limit: Int32, flags: PipeFlags, total: Int, nodes: [Int32: Int],
        time: ReplicaTime
    ) {
        self.name = name
        self.algorithm = algorithm
        self.limit = limit
        self.flags = flags
        self.total = total
        self.nodes = nodes
        self.time = time
    }
}
