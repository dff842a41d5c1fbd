import BINCluster
import BINMember
import BINReplica
import BINSources
import BINWeb
import BINWire
import NIOHTTP1
import Scheduling

extension TestCluster {
    /// Runs a stand-in for an agent while `body` runs, and passes its address for ``Cluster/connect(_:token:options:_:)``.
    ///
    /// It lets programs publish, and grants each lease. All agents of a test cluster share their state and leases.
    /// Their node ids count up from 100.
    /// - Parameter port: a port of 127.0.0.1; 0 for any free one.
    public nonisolated(nonsending) func withAgent<Result>(
        port: Int = 0, _ body: nonisolated(nonsending) (_ address: String) async throws -> Result
    ) async throws -> Result {
        let id = agents.act { $0.takeID() }
        defer { agents.act { $0.leave(id) } }
        return try await join(as: id, options: Cluster.Options(timeout: .seconds(120))) { cluster in
            try await cluster.standInForAgent(port: port, sharing: agents, body)
        }
    }

    /// Cuts a stand-in for an agent off from the servers and the other agents, or lets it return. Programs still reach it.
    ///
    /// Meanwhile its streams are stale, its writes reach no server, and it loses its leases. Afterwards its streams get all
    /// changes that they have missed.
    /// - Parameter agent: the address that ``withAgent(port:_:)`` has passed.
    public func setReachable(_ isReachable: Bool, agent: String) throws(ClusterError) {
        guard agents.act({ $0.setReachable(isReachable, agent: agent) }) else {
            throw ClusterError(.invalidSetting, "no agent of this test cluster runs at \(agent.printable)")
        }
    }

    /// Connects to a stand-in for an agent while `body` runs.
    public nonisolated(nonsending) func connect<Result>(
        options: Cluster.Options = Cluster.Options(), _ body: nonisolated(nonsending) (Cluster) async throws -> Result
    ) async throws -> Result {
        try await withAgent { try await Cluster.connect($0, options: options, body) }
    }
}

extension Cluster {
    /// Serves programs from this member while `body` runs.
    fileprivate nonisolated(nonsending) func standInForAgent<Result>(
        port: Int, sharing shared: SharedValue<TestAgents>,
        _ body: nonisolated(nonsending) (String) async throws -> Result
    ) async throws -> Result {
        guard let local = access as? LocalAccess, let source = local.member?.publisher.source else {
            throw ClusterError.ended
        }
        let agent = TestAgent(source: source, shared: shared)
        let clientAPI = ClientAPI(in: agent, local.follower, of: source, publishes: true)
        let listener = try await TestListener(port: port)
        async let _: Void = clientAPI.run()
        let address = "127.0.0.1:\(listener.port)"
        let partition = TestPartition(of: clientAPI) { !agent.hasMajority }
        shared.act { $0.addresses[address] = agent.id }
        async let _: Void = listener.run { request in
            request.path.hasPrefix(GossipRoute.values)
                ? shared.act { $0.respond(request) } : await partition.respond(request)
        }
        return try await body(address)
    }
}

/// What the agents of one test cluster share.
struct TestAgents: Sendable {
    var addresses: [String: Int32] = [:]
    private(set) var cutOff: Set<Int32> = []
    private var lastID: Int32 = 99
    private var state: [String: (value: [UInt8], end: TimePoint?)] = [:]
    private var owners: [String: (node: Int32, fence: UInt64)] = [:]
    private var lastFence: UInt64 = 0
    /// Whether an agent has stopped, and its programs may still believe in their leases.
    private var hasLoss = false

    mutating func takeID() -> Int32 {
        lastID = lastID < 250 ? lastID + 1 : 100
        return lastID
    }

    /// Returns false for an unknown agent.
    mutating func setReachable(_ isReachable: Bool, agent: String) -> Bool {
        guard let node = addresses[agent] else { return false }
        if isReachable { cutOff.remove(node) } else if cutOff.insert(node).inserted { endLeases(of: node) }
        return true
    }

    mutating func leave(_ node: Int32) {
        addresses = addresses.filter { $1 != node }
        cutOff.remove(node)
        endLeases(of: node)
    }

    func leases(seenBy node: Int32) -> [LeaseHolder] {
        cutOff.contains(node) ? [] : owners.sorted { $0.key < $1.key }.map { LeaseHolder($0, $1, hasMajority: true) }
    }

    private mutating func endLeases(of node: Int32) {
        hasLoss = hasLoss || owners.values.contains { $0.node == node }
        owners = owners.filter { $1.node != node }
    }

    mutating func lease(_ name: String, for node: Int32, isWanted: Bool) -> LeaseState {
        if owners[name] == nil, isWanted, !cutOff.contains(node) {
            lastFence += 1
            owners[name] = (node, lastFence)
        }
        guard let owner = owners[name], owner.node == node else { return .elsewhere }
        if !isWanted { owners[name] = nil }
        return .owned(fence: owner.fence, remaining: .seconds(60), delay: hasLoss ? LeaseClaims.longestGrant : .zero)
    }

    mutating func respond(_ request: HTTPRequest) -> HTTPResponse {
        guard request.method == .GET else {
            let end = request.value("lifetime").flatMap { Int32($0) }.map { TimePoint.now + .seconds($0) }
            state[request.path] = request.method == .PUT ? (request.body, end) : nil
            return .text(.ok, "ok")
        }
        guard let entry = state[request.path], entry.end.map({ $0 > .now }) != false else {
            return .text(.notFound, "the key does not exist")
        }
        return HTTPResponse(status: .ok, type: "text/plain; charset=utf-8", body: .bytes(entry.value))
    }
}

/// An agent whose one member reaches all servers, so that it has no peers.
private struct TestAgent: ProgramHost {
    let source: MemberSource
    let shared: SharedValue<TestAgents>

    var id: Int32 { source.member?.node ?? 0 }
    var node: Int32? { nil }
    var hasMajority: Bool { shared.act { !$0.cutOff.contains(id) } }
    var members: [MemberSource] { [source] }

    func member(sharing kind: ClusterRecord.Kind?) -> MemberSource { source }
    func servers() async -> [ClusterStatus.Server] { await ClusterStatus.Server.all(in: source) }
    var disturbedPeers: Set<Int32> { [] }

    func peers(sharing kind: ClusterRecord.Kind?) -> [(id: Int32, isDown: Bool)] { [] }

    func pass(_ request: AgentRequest, to node: Int32, wait: Int32) throws(ClusterError) -> [UInt8] {
        throw ClusterError(.notConfirmed, "a test agent has no peers", nodes: [node])
    }

    func snapshot(of kind: ClusterSignal.Kind) async throws -> [[UInt8]] { try await source.snapshot(of: kind) }
    func keeper(for member: MemberSource, isOrigin: Bool) -> ContactKeeper? { nil }

    func lease(_ name: String, isWanted: Bool) -> LeaseState {
        shared.act { $0.lease(name, for: id, isWanted: isWanted) }
    }

    func leases() -> [LeaseHolder] { shared.act { $0.leases(seenBy: id) } }
}
