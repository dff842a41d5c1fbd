package import BINCapture

/// The reason why the traffic of a server cannot be read. Its description is a phrase after "because".
package enum TrafficObstacle: Error, Sendable, CustomStringConvertible {
    case elsewhere
    case encrypted
    case noPeers
    /// The source is an agent.
    case notPassedOn
    case notPermitted
    case failed(CaptureError)

    package var description: String {
        switch self {
        case .elsewhere: "none of the servers runs on this machine"
        case .encrypted: "bins: encrypts it"
        case .noPeers: "the server lists no other node"
        case .notPassedOn: "agents do not pass it on"
        case .notPermitted: "capturing needs root, or CAP_NET_RAW"
        case .failed(let error): "\(error)"
        }
    }
}
