package import BINMessages
package import BINReplica
package import BINSources
package import BINWire

/// The process around a ``ClientAPI``: an agent, or its stand-in for tests.
package protocol ProgramHost: Sendable {
    /// The own server; nil if the members reach all servers.
    var node: Int32? { get }
    /// The running members, one for each cluster.
    var members: [MemberSource] { get }

    /// Returns the member that can send a kind of records, or for nil a message.
    func member(sharing kind: ClusterRecord.Kind?) throws(ClusterError) -> MemberSource
    func servers() async -> [ClusterStatus.Server]
    /// Returns the servers that other agents write to.
    /// - Parameter kind: nil for those of any kind.
    func peers(sharing kind: ClusterRecord.Kind?) -> [(id: Int32, isDown: Bool)]
    /// The peers whose packets to the own server may have been lost or held back just now.
    var disturbedPeers: Set<Int32> { get }
    /// Passes a request to the agent of a peer, and returns the body of its answer.
    /// - Parameter wait: the milliseconds for which the answer may wait for news.
    func pass(_ request: AgentRequest, to node: Int32, wait: Int32) async throws(ClusterError) -> [UInt8]
    /// Returns the packets of syncs with all gateways, or with the whole cache.
    func snapshot(of kind: ClusterSignal.Kind) async throws -> [[UInt8]]
    /// Returns the place for the contacts that a member sends; nil if only the follower needs them.
    /// - Parameter isOrigin: whether this server stands for the one at which the change began.
    func keeper(for member: MemberSource, isOrigin: Bool) -> ContactKeeper?
    /// Says whether a program of this host wants a lease, and returns its state.
    func lease(_ name: String, isWanted: Bool) async -> LeaseState
    func leases() async -> [LeaseHolder]
    /// Whether this agent reaches more than half of the servers, including its own.
    var hasMajority: Bool { get }
}

/// The agent that has a lease, as far as the own one knows.
package struct LeaseHolder: Sendable {
    package let name: String
    /// Nil if the lease is free, or its holder is out of reach.
    package let node: Int32?
    let fence: UInt64?
    /// Whether the own agent reaches enough voters to get the lease.
    let hasMajority: Bool

    package init(_ name: String, _ owner: (node: Int32, fence: UInt64)?, hasMajority: Bool) {
        self.name = name
        (node, fence) = (owner?.node, owner?.fence)
        self.hasMajority = hasMajority
    }
}

/// The place of published contacts in an agent. Servers do not send them back.
package struct ContactKeeper: Sendable {
    /// The layout and the routing in which `keep` needs the packets.
    let release: Release
    let routing: Routing
    let keep: @Sendable ([[UInt8]]) async -> Void
    /// Reports that packets which were passed to `keep` may not have reached the server.
    let doubt: @Sendable () -> Void

    package init(
        _ release: Release, _ routing: Routing, keep: @escaping @Sendable ([[UInt8]]) async -> Void,
        doubt: @escaping @Sendable () -> Void
    ) { (self.release, self.routing, self.keep, self.doubt) = (release, routing, keep, doubt) }
}

package enum LeaseState: Sendable {
    /// No program can have it here, for this reason.
    case impossible(ClusterError)
    case elsewhere
    /// This host has it for some time more.
    /// - Parameter delay: how long after a change of the fence an earlier holder may still believe in its grant.
    case owned(fence: UInt64, remaining: Duration, delay: Duration)
}

/// The paths of the API for programs (Spec/extensions/programs.md).
package enum ProgramRoute {
    package static let cluster = "/v1/cluster"
    package static let changes = "/v1/changes"
    package static let records = "/v1/records"
    package static let published = "/v1/published"
    package static let counts = "/v1/own-counts"
    package static let signals = "/v1/signals"
    package static let messages = "/v1/messages"
    package static let leases = "/v1/leases/"
    package static let leaseList = "/v1/leases"
    /// Only other agents can ask for these two.
    static let changeLog = "/v1/change-log"
    static let signalLog = "/v1/signal-log"

    /// The media type of ``ChangeFrame``s.
    package static let frames = "application/vnd.opensips-bin.frames"
    /// The largest body that also fits into a message between agents, in bytes.
    static let pieceLimit = 56_000
}
