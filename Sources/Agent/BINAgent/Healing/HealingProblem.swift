import AgentProtocol
import BINHealing
import BINMessages

/// The reason why the healing of the local server is not shown to work. Its description is a phrase after "because".
enum HealingProblem: Error, Equatable, Sendable, CustomStringConvertible {
    case justStarted
    case unknownRelease
    case unsupported(Release)
    case noRow(cluster: Int32)
    /// The server shares its records in fewer clusters than the agent has healers.
    case unneeded
    case loopback(LoopbackObstacle)
    /// A sync would not fit into the buffers. The phrase says how to enlarge them.
    case smallBuffer(String)
    case obstacle(HealingStatus.Obstacle, failures: [Int32: PeerFailure])
    case doubt(HealingStatus.Doubt)

    /// Whether the healing is known not to work. Otherwise it is about to begin, or the loopback node is the cause.
    var isFailure: Bool {
        switch self {
        case .unsupported, .noRow, .smallBuffer: true
        case .justStarted, .unknownRelease, .unneeded, .loopback: false
        case .obstacle(.full, _), .doubt(.removalLimit): true
        case .obstacle(.unloggedPeer(_, let cause), _): cause != .partlyRead && cause != .late
        case .obstacle(.deaf, _), .doubt: false
        }
    }

    var description: String {
        switch self {
        case .justStarted: "the agent has just started"
        case .unknownRelease: "the server has not named its release"
        case .unsupported(let release): "only the releases 3.2.4 to 4.0 can be healed, and the server runs \(release)"
        case .noRow(let cluster): "the agent is not the loopback node of its server in cluster \(cluster)"
        case .unneeded: "the server shares nothing to heal"
        case .loopback(let obstacle): "\(obstacle)"
        case .smallBuffer(let phrase): phrase
        case .obstacle(let obstacle, let failures): obstacle.phrase(after: failures)
        case .doubt(let doubt): doubt.phrase
        }
    }
}
