import BINMessages
import BINWire
import Synchronization

/// The runner's two nodes and its knowledge about the target, shared by all test cases for clusters.
final class Conversation: Sendable {
    let target: ConformanceTarget
    /// The runner's node that sends most packets.
    let first: ScriptedNode
    /// The runner's node to which the target forwards packets.
    let second: ScriptedNode
    private let state = Mutex(State())
    private let givenNames = Atomic(0)

    private struct State {
        var targetNode: Int32 = 0
        var hasSecondNode = false
        var acceptsNewNodes = false
        /// The id of the next new node minus the id of the first node.
        var nextOffset = 2
        var openRequest: ReceivedPacket?
        var failedRequest: String?
        var requestedCapabilities: Set<String> = []
    }

    /// The wait after a PONG, because another worker of the server may still be processing earlier packets.
    private static let settling = Duration.milliseconds(300)

    init(_ target: ConformanceTarget, first: ScriptedNode, second: ScriptedNode) {
        self.target = target
        self.first = first
        self.second = second
    }

    /// The node id that the target states in its packets.
    var targetNode: Int32 { state.withLock { $0.targetNode } }

    var layout: ClustererLayout { first.layout }

    /// A local address that does not belong to any cluster member.
    var foreignAddress: String {
        get throws {
            guard target.isLoopback else {
                throw SkippedCase("the case needs a second local address, which the runner has only on 127.0.0.0/8")
            }
            return "127.254.254.254"
        }
    }

    private var hasSecondNode: Bool { state.withLock { $0.hasSecondNode } }

    func requireSecondNode() throws {
        guard hasSecondNode else { throw SkippedCase("the target does not accept a second node that it does not know") }
    }

    func requireNewNodes() throws {
        try requireSecondNode()
        guard state.withLock({ $0.acceptsNewNodes }) else {
            throw SkippedCase("the target does not accept nodes that it does not know")
        }
    }

    func requireSharingTags() throws {
        guard layout.hasSharingTags else { throw SkippedCase("this release has no sharing tags") }
    }

    func requireTotalsOfSyncs() throws {
        guard layout.syncVersion == 3 else {
            throw SkippedCase("SYNC_END does not state the number of chunks in this release")
        }
    }

    /// The releases in which a node omits a PING if it recently sent other packets to the neighbour (CL-28).
    private static let sparingPings = ReleaseSet(
        .series(3, 4, 12...), .series(3, 5, 5...), .from((3, 6), through: (4, 1)))

    /// Skips the case if the target may omit its PINGs, because it constantly broadcasts other packets.
    func requirePings() throws {
        guard Self.sparingPings.contains(target.release) else { return }
        let last = first.log.packets().last { !$0.capability.hasPrefix("clusterer-") }
        if let last, last.time > ContinuousClock.now - .seconds(2) {
            throw SkippedCase("the target broadcasts all the time and therefore needs no PING (CL-28)")
        }
    }

    /// The target's capabilities with the last state that it announced: 1 if synced, otherwise 0.
    var capabilities: [String: Int32] {
        var states: [String: Int32] = [:]
        for packet in first.log.packets() {
            guard let update = packet.message(CapabilityUpdate.self) else { continue }
            for record in update.nodes where record.node == targetNode {
                for capability in record.capabilities { states[packet.text(capability.capability)] = capability.state }
            }
        }
        return states
    }

    /// Returns the capabilities that the target announced with this state, except those without a sync.
    func syncable(state: Int32) -> [String] {
        capabilities.filter { capability, announced in
            // No extension has a sync (RY-2, GU-2).
            announced == state && !capability.hasPrefix("ext-")
                && Catalogue.declared.hasSync(capability: capability, in: target.release) != false
        }.keys.sorted()
    }

    /// The target's last SYNC_REQ; nil if the runner has answered it.
    var openRequest: ReceivedPacket? { state.withLock { $0.openRequest } }

    /// The capability for which the runner has just sent an invalid sync; nil after any later sync or request.
    var failedRequest: String? { state.withLock { $0.failedRequest } }

    func setOpenRequest(_ request: ReceivedPacket?, failed: String? = nil) {
        state.withLock { ($0.openRequest, $0.failedRequest) = (request, failed) }
    }

    /// Returns a capability that the target has not synced yet, a different one at each call; nil if none is left.
    func nextUnsyncedCapability() -> String? {
        let pending = syncable(state: 0)
        return state.withLock { state in
            let name = pending.first { !state.requestedCapabilities.contains($0) }
            if let name { state.requestedCapabilities.insert(name) }
            return name
        }
    }

    /// Returns a name that no other case and no earlier run uses.
    func uniqueName() -> String {
        let number = givenNames.add(1, ordering: .relaxed).newValue
        return "conformance-\(target.unixTime())-\(number)"
    }

    /// Joins the target's cluster with both nodes of the runner.
    /// - Throws: ``ConformanceFault`` if the target does not accept the first node.
    func begin() async throws {
        try await join(first)
        do {
            try await join(second)
            state.withLock { $0.hasSecondNode = true }
            try await introduce(first, neighbours: [targetNode, second.id])
            try await findOutWhetherNewNodesAreAccepted()
        } catch is ConformanceFault {}
        // Waits for packets that the target forwards because of the join. The first case must not see them.
        _ = try await settle()
    }

    /// Sends a PING from a third node, which the target does not know. The target answers with UNKNOWN_ID if it accepts
    /// new nodes (CL-16).
    private func findOutWhetherNewNodesAreAccepted() async throws {
        guard !state.withLock({ $0.acceptsNewNodes }) else { return }
        let isAccepted = try await withNewNode { node in
            try await node.send(try node.make { try $0.ping() }, within: .seconds(2)) { $0.message(UnknownID.self) }
                != nil
        }
        state.withLock { $0.acceptsNewNodes = isAccepted }
    }

    /// Joins the target's cluster with a node, even if the target does not know the node.
    func join(_ node: ScriptedNode) async throws {
        let count = node.log.count
        let answer = try await node.send(try node.make { try $0.ping(list: true) }, within: target.patience) {
            packet -> (id: Int32, isUnknown: Bool)? in
            if let unknown = packet.message(UnknownID.self) { return (unknown.origin.source, true) }
            return packet.message(Pong.self).map { ($0.origin.source, false) }
        }
        guard let (id, isUnknown) = answer else {
            throw ConformanceFault(
                description: "\(target.endpoint) answers no PING of node \(node.id) from \(node.url)")
        }
        state.withLock { $0.targetNode = id }
        if isUnknown {
            state.withLock { $0.acceptsNewNodes = true }
            try await node.send { try $0.description(url: node.url) }
        }
        if try await !isLinkUp(node, since: count) {
            // If the target considers the link up already, UNKNOWN_ID makes it set up the link again (CL-16).
            try await node.send { try $0.unknownID() }
            // If the target knows the node, the link can come up without a FULL_TOP_UPDATE.
            let isUp = try await isLinkUp(node, since: count)
            guard isUp || !isUnknown else {
                throw ConformanceFault(description: "\(target.endpoint) does not open its link to node \(node.id)")
            }
        }
        try await introduce(node, neighbours: [id])
        try await node.ping()
    }

    /// Returns whether the target has sent the FULL_TOP_UPDATE with which it confirms a new link.
    private func isLinkUp(_ node: ScriptedNode, since count: Int) async throws -> Bool {
        try await node.log.first(after: count, within: target.promptness) { $0.message(FullTopologyUpdate.self) }
            != nil
    }

    /// Sends the packets with which a member introduces itself on a new link (CL-30).
    private func introduce(_ node: ScriptedNode, neighbours: [Int32]) async throws {
        try await node.send { try $0.topology(neighbours: neighbours) }
        try await node.send { try $0.capabilities([(PacketScript.privateCapability, 1)], requiresReply: true) }
    }

    /// Tells the target that both nodes leave. Otherwise, the target would notice this only when its PINGs time out.
    func leave() async throws {
        for node in [first, second] {
            // A PONG would bring the link up again.
            node.answerPings(false)
            try? await node.send { try $0.linkState(targetNode, isUp: false) }
        }
        // The target needs time to read the packets before the connections close.
        try await Task.sleep(for: .milliseconds(100))
    }

    /// Restores the link to the first node. Returns the target's FULL_TOP_UPDATE; nil if none arrives in time.
    @discardableResult
    func reviveLink() async throws -> FullTopologyUpdate? {
        // A PING also makes the target restart a link that it has given up.
        let topology = try await first.send(try first.make { try $0.ping(list: true) }, within: target.patience) {
            $0.message(FullTopologyUpdate.self)
        }
        try await introduce(first, neighbours: hasSecondNode ? [targetNode, second.id] : [targetNode])
        return topology
    }

    /// Runs `body` with a new node that the target does not know.
    func withNewNode<Result: Sendable>(
        _ body: @escaping @Sendable (ScriptedNode) async throws -> Result
    ) async throws -> Result {
        // The target may still know nodes of earlier runs, so their ids are skipped.
        let known = try await second.ping(list: true, within: .seconds(1)) ?? []
        let offset = state.withLock { state in
            while known.contains(first.id &+ Int32(state.nextOffset)) { state.nextOffset += 1 }
            defer { state.nextOffset += 1 }
            return state.nextOffset
        }
        let node = try await ScriptedNode.listening(offset, target)
        return try await node.whileRunning { try await body(node) }
    }

    /// Waits until the target has processed all earlier packets. Returns whether it answered a PING.
    func settle() async throws -> Bool {
        let isAnswered = try await first.ping() != nil
        if hasSecondNode { try await second.ping() }
        try await Task.sleep(for: Self.settling)
        return isAnswered
    }

    /// The packets that the runner's two nodes received after one of them sent a packet.
    struct Reactions {
        var first: [ReceivedPacket]
        var second: [ReceivedPacket]
        /// Whether the target still answered a PING afterwards.
        var isAnswered: Bool
    }

    /// Sends a packet from the first node. Returns the packets that both nodes then receive.
    /// - Parameter host: the local address to send from; nil for the address of the first node.
    @discardableResult
    func reactions(to packet: [UInt8], from host: String? = nil) async throws -> Reactions {
        let counts = (first.log.count, second.log.count)
        if let host {
            let connection = try await first.connect(from: host)
            try await connection.write(packet)
            try await Task.sleep(for: .milliseconds(200))
            connection.close()
        } else {
            try await first.send(packet)
        }
        let isAnswered = try await settle()
        return Reactions(
            first: first.log.packets(after: counts.0), second: second.log.packets(after: counts.1),
            isAnswered: isAnswered)
    }

    /// Sends a packet from the first node, and expects that the second node receives it unchanged.
    /// - Parameter build: builds the packet. Its second parameter is the id of the second node.
    func expectForwarding(_ build: (PacketScript, Int32) throws -> [UInt8]) async throws -> ConformanceVerdict {
        try requireSecondNode()
        let packet = try first.make { try build($0, second.id) }
        // Version, capability and type, which begin at byte 8, identify the packet.
        let identity = 8..<(try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)).bodyOffset
        let seen = try await first.send(packet, awaitingAt: second) {
            $0.bytes.count >= identity.upperBound && $0.bytes[identity] == packet[identity] ? $0.bytes : nil
        }
        guard let seen else { return .failed("nothing in time") }
        return .check(seen == packet, seen == packet ? "the same bytes" : "\(seen.count) other bytes")
    }
}
