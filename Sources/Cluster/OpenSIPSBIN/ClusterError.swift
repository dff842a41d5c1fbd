/// The reason why a call of ``Cluster`` failed.
public struct ClusterError: Error, Hashable, Sendable, CustomStringConvertible {
    public enum Kind: String, Hashable, Sendable {
        /// An argument or option is wrong.
        case invalidSetting
        /// The cluster, an agent, the local server or the capture cannot be reached or read; or a lease is lost.
        case unavailable
        /// Servers would refuse a value, so nothing was sent.
        case refused
        /// Some servers may lack the change. The others have it. Repeating the call is safe.
        case notConfirmed
        /// The copy did not become current in time.
        case stale
        /// The task was cancelled, or the closure that got the cluster has returned.
        case ended
    }

    public let kind: Kind
    /// The nodes that the error concerns.
    public let nodes: [Int32]
    public let description: String

    /// The same as ``description``. Foundation would give only a number.
    public var localizedDescription: String { description }

    /// Whether its only node is down. An agent tells the others so.
    var isDown = false

    package init(_ kind: Kind, _ description: String, nodes: [Int32] = []) {
        self.kind = kind
        self.nodes = nodes
        self.description = description
    }

    static let needsAgent = ClusterError(.invalidSetting, "only agents offer this: use Cluster.connect")

    static var ended: ClusterError { ClusterError(.ended, Task.isCancelled ? "cancelled" : "the cluster was left") }
}
