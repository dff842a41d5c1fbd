package import BINWire

/// The reason why another agent has given no usable answer. Its description is a phrase after "because".
package enum PeerFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// This agent has no key.
    case noKey
    case ownAddressUnknown
    /// No member of the gossip has the node's id.
    case notFound(port: Int)
    case notAskedYet
    case stopped
    case silent(BINEndpoint)
    case late
    case laterVersion
    case fault(AgentFault)
    /// The agent has refused the request, with a phrase of its own.
    case refused(String)

    package var description: String {
        switch self {
        case .noKey: "this agent has no key to talk to others"
        case .ownAddressUnknown: "the address of this host is unknown; name it as 'listen' of 'agent'"
        case .notFound(let port): "no agent with this key is found at port \(port) there"
        case .notAskedYet: "its agent has not answered yet"
        case .stopped: "its agent was stopped"
        case .silent(let url): "its agent does not answer at \(url)"
        case .late: "its agent answers late"
        case .laterVersion: "its agent has a later version"
        case .fault(let fault): "\(fault)"
        case .refused(let reason): reason
        }
    }
}
