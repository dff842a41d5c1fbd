import AgentProtocol
import BINHealing
import BINMessages
import BINSources

/// The reason why the healing of the local server is not shown to work. Its description is a phrase after "because".
enum HealingProblem: Error, Equatable, Sendable, CustomStringConvertible {
    case justStarted
    case federation
    case unknownRelease
    case unsupported(Release)
    case separateClusters
    case noRow
    case loopback(LoopbackObstacle)
    /// A sync would not fit into the buffers. The phrase says how to enlarge them.
    case smallBuffer(String)
    case obstacle(HealingStatus.Obstacle, failures: [Int32: PeerFailure])
    case doubt(HealingStatus.Doubt)

    /// Whether the healing is known not to work. Otherwise it is about to begin, or the loopback node is the cause.
    var isFailure: Bool {
        switch self {
        case .federation, .unsupported, .separateClusters, .noRow, .smallBuffer: true
        case .justStarted, .unknownRelease, .loopback: false
        case .obstacle(.full, _), .obstacle(.midRegistrar, _), .doubt(.removalLimit): true
        case .obstacle(.unloggedPeer(_, let cause), _): cause != .partlyRead && cause != .late
        case .obstacle(.deaf, _), .obstacle(.possibleFederation, _), .doubt: false
        }
    }

    var description: String {
        switch self {
        case .justStarted: "the agent has just started"
        case .federation: "the sites of a federation cannot be healed"
        case .unknownRelease: "the server has not named its release"
        case .unsupported(let release): "only the releases 3.4 to 4.0 can be healed, and the server runs \(release)"
        case .separateClusters: "the server shares contacts and dialogs in different clusters"
        case .noRow: "the agent uses no row of its server"
        case .loopback(let obstacle): "\(obstacle)"
        case .smallBuffer(let phrase): phrase
        case .obstacle(let obstacle, let failures): obstacle.phrase(after: failures)
        case .doubt(let doubt): doubt.phrase
        }
    }
}
