import BINCluster
import BINMember
public import BINMessages
public import BINReplica
import BINTransport
import BINWire
import Scheduling

/// Stand-ins for OpenSIPS servers, for the tests of a program. They speak the real protocol on loopback addresses.
///
/// Each test cluster has addresses of its own, so tests can run in parallel. Phones and calls are at server 1.
public struct TestCluster: Sendable {
    /// The servers, as ``Cluster/join(_:as:listeningOn:options:_:)`` takes them.
    public let servers: String
    let agents = SharedValue(TestAgents())
    let members: [TestServer]
    private let release: Release
    /// The first three numbers of its IP addresses. No other cluster can use them while server 1 listens.
    package let network: String
    private let counts = SharedValue<[[String]: OwnCount]>([:])
    private let lastNumber = SharedValue<Int32>(0)
    private static let routing = Routing(cluster: 1, source: 1, destination: 1)

    private init(count: Int, release: Release, network: String) throws {
        guard (1...8).contains(count) else { throw ClusterError(.invalidSetting, "a test cluster has 1 to 8 servers") }
        let nodes = (1...Int32(count)).map { NodeConfiguration(node: $0, url: Self.url(of: $0, in: network)) }
        servers = nodes.map { "\($0.node)=\($0.url)" }.joined(separator: ",")
        members = try nodes.map { try TestServer($0, among: nodes, release: release) }
        (self.release, self.network) = (release, network)
    }

    private static func url(of node: Int32, in network: String) -> BINEndpoint {
        BINEndpoint(host: "\(network).\(node.magnitude % 255)", port: 29555)
    }

    /// Runs servers with the ids 1 to `count` while `body` runs.
    public nonisolated(nonsending) static func run<Result>(
        servers count: Int = 1, release: Release = .newest,
        _ body: nonisolated(nonsending) (TestCluster) async throws -> Result
    ) async throws -> Result {
        let networks = (1...8).map { _ in "127.\(Int.random(in: 64...254)).\(Int.random(in: 0...255))" }
        return try await run(servers: count, release: release, inFirstFreeOf: networks, body)
    }

    package nonisolated(nonsending) static func run<Result>(
        servers count: Int, release: Release, inFirstFreeOf networks: [String],
        _ body: nonisolated(nonsending) (TestCluster) async throws -> Result
    ) async throws -> Result {
        var failure = ClusterError(.unavailable, "a test cluster needs addresses")
        for network in networks {
            let cluster = try TestCluster(count: count, release: release, network: network)
            async let serving: Void = cluster.serve()
            guard let id = await cluster.firstFailedServer() else { return try await body(cluster) }
            do { try await serving } catch {
                let text = "cannot listen on \(cluster.address(of: id)): \(SocketFailure(error))"
                failure = ClusterError(.unavailable, text, nodes: [id])
            }
            try Task.checkCancellation()
        }
        throw failure
    }

    /// Waits until all servers listen, or returns the one that cannot.
    private func firstFailedServer() async -> Int32? {
        for member in members where await !member.node.waitUntilListening() { return member.id }
        return nil
    }

    private func serve() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for member in members {
                group.addTask { try await member.node.run() }
                // If the addresses belong to another cluster, the further servers would join that one.
                guard await member.node.waitUntilListening() else { return }
                group.addTask { await member.replica.run() }
            }
            while (try? await Task.wait(for: .milliseconds(200))) != nil { await sendCounts(from: members[0].node) }
        }
    }

    /// Returns an address on which the node with an id can listen.
    public func address(of node: Int32) -> String { "\(Self.url(of: node, in: network))" }

    /// Joins these servers while `body` runs.
    public nonisolated(nonsending) func join<Result>(
        as id: Int32 = 9, options: Cluster.Options = Cluster.Options(),
        _ body: nonisolated(nonsending) (Cluster) async throws -> Result
    ) async throws -> Result {
        var options = options
        if release < Release(3, 3, 0) { options.release = options.release ?? release }
        return try await Cluster.join(servers, as: id, listeningOn: address(of: id), options: options, body)
    }

    // MARK: Phones and calls

    /// Registers or refreshes a contact. If its AoR is a URI, it gets the default form of the release.
    public func register(_ contact: Contact) async throws { try await change { try $0.update(stored(contact)) } }

    public func unregister(_ contact: Contact) async throws { try await change { try $0.delete(stored(contact).key) } }

    private func stored(_ contact: Contact) -> Contact {
        contact.spellings(usesDomains: release >= Release(4, 0, 0))[0]
    }

    /// Begins an answered call, and returns its dialog. The counts of profiles stay as they are.
    @discardableResult
    public func beginCall(from caller: String, to callee: String) async throws -> Dialog {
        var (state, texts) = (DialogState(), TextArena())
        state.hashID = lastNumber.act { exchange(&$0, with: $0 + 1) + 1 }
        let callID = "call-\(state.hashID)"
        (state.callID, state.fromURI, state.toURI) = (texts.add(callID), texts.add(caller), texts.add(callee))
        (state.fromTag, state.toTag, state.state) = (texts.add("a"), texts.add("b"), 4)
        state.startTime = Int32(truncatingIfNeeded: NodeClock.unixMilliseconds / 1000)
        try await change { try $0.update(state, texts: texts.bytes, variables: [], profiles: []) }
        let dialogs = members[0].replica.snapshot().dialogs
        guard let dialog = dialogs.dialogs(callID: callID).first.flatMap(dialogs.dialog) else {
            throw ClusterError(.refused, "the test cluster has too many calls")
        }
        return dialog
    }

    public func endCall(_ dialog: Dialog) async throws {
        try await change { try $0.delete(dialog.state, texts: dialog.texts) }
    }

    /// Sets the calls of the servers in a profile. Programs may count in one without values only after this call.
    public func setProfile(_ name: String, value: String? = nil, count: Int) async throws {
        try await set(OwnCount(profile: name, value: value, count: count))
    }

    public func setPipe(_ name: String, count: Int, limit: Int, algorithm: PipeAlgorithm = .tailDrop) async throws {
        try await set(OwnCount(pipe: name, count: count, limit: limit, algorithm))
    }

    /// Cuts a server off, or lets it return. Programs miss the changes meanwhile; the servers stay equal.
    /// - Parameter server: nil for all.
    public func setReachable(_ isReachable: Bool, server: Int32? = nil) async {
        for member in members where server ?? member.id == member.id { await member.node.setEnabled(isReachable) }
    }

    // MARK: The state of the servers

    public func records(of kind: ClusterRecord.Kind, on server: Int32 = 1) -> [ClusterRecord] {
        members.first { $0.id == server }?.replica.snapshot().records(of: kind) ?? []
    }

    public func contacts(of aor: String, table: String = "location") -> [Contact] {
        members[0].replica.read { $0.contacts(of: aor, table: table, usesDomains: nil) { _ in true } }
    }

    public func size(ofProfile name: String, value: String? = nil) -> Int {
        members[0].replica.read { $0.size(ofProfile: name, value: value) }
    }

    public func count(ofPipe name: String) -> Int { members[0].replica.read { $0.count(ofPipe: name) } }

    private func set(_ count: OwnCount) async throws {
        _ = try OwnCounts.packets(of: [count], release, Self.routing)
        counts.act { $0[count.key] = count }
        await sendCounts(from: members[0].node)
    }

    private func sendCounts(from node: isolated ClusterNode) async {
        let counts = counts.act { Array($0.values) }
        send((try? OwnCounts.packets(of: counts, release, Self.routing)) ?? [], from: node)
        // Each server names its profiles, also if it has no calls (DL-28).
        let zeros: [OwnCount] = counts.compactMap {
            if case .profile(let count) = $0 {
                try? OwnCount(profile: count.profile, value: count.value, count: 0)
            } else {
                nil
            }
        }
        for member in members.dropFirst() {
            let routing = Routing(cluster: 1, source: member.id, destination: 1)
            for packet in (try? OwnCounts.packets(of: zeros, release, routing)) ?? [] {
                _ = try? await member.node.broadcast(packet)
            }
        }
    }

    private func change(_ make: (inout ReplicationProducer) throws -> [UInt8]) async throws {
        var producer = try ReplicationProducer(for: release, routing: Self.routing)
        await send([try make(&producer)], from: members[0].node)
    }

    private func send(_ packets: [[UInt8]], from node: isolated ClusterNode) {
        for member in members { member.apply(packets, from: 1) }
        for program in node.snapshot.nodes where program.node > members.count {
            for packet in packets { try? node.send(packet, to: program.node) }
        }
    }
}
