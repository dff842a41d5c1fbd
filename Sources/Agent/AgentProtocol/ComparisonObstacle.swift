package import BINReplica

/// The reason why the records of two servers are not proved equal or different. Its description is a phrase after "because".
package enum ComparisonObstacle: Error, Equatable, Sendable, CustomStringConvertible {
    /// Too few comparisons have been made.
    case unsettled
    case unconfirmed
    /// The replica of a node is not current. Only its own agent knows the gap.
    case staleReplica(node: Int32, ClusterGap?)
    case peer(PeerFailure)

    package init(_ error: any Error) {
        switch error {
        case let obstacle as Self: self = obstacle
        case let failure as PeerFailure: self = .peer(failure)
        case let fault as AgentFault: self = .peer(.fault(fault))
        default: self = .unsettled
        }
    }

    package var description: String {
        switch self {
        case .unsettled: "their comparison has just begun"
        case .unconfirmed: "a sync has yet to confirm a difference"
        case .staleReplica(let node, let gap):
            "the copy of node \(node) may be stale" + (gap.map { ": \($0.reason)" } ?? "")
        case .peer(let failure): "\(failure)"
        }
    }
}
