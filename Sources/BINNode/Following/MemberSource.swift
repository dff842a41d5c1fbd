package import BINCluster
import BINMessages
import BINReplica
import BINTransport
import BINWire

/// Feeds a follower from a cluster member: packets, syncs, and every sign that packets were lost.
///
/// Packets have no sequence numbers. They are complete only while a sender keeps both its link and its connection.
package final class MemberSource: Sendable {
    private typealias Kind = ClusterRecord.Kind

    private struct State {
        var roster = Roster()
        /// The latest connections on which each node has sent.
        var connections: [Int32: [UInt64]] = [:]
        /// The nodes that have sent contacts since they came up. Gaps of a producer matter like those of a server.
        var senders = SortedIDs()
        /// The number of failed syncs in a row, which selects the next donor.
        var failures: [Kind: Int] = [:]
        var guards: [Int32: CrashGuard] = [:]

        /// Returns why changes of a kind cannot be complete at present.
        func obstacle(to kind: Kind) -> ClusterGap? {
            let servers = roster.servers(of: kind.capability)
            let producers = kind != .contact ? [] : roster.peers.filter { !$0.isServer && senders.contains($0.id) }
            if let peer = (servers + producers).first(where: { $0.isAlive && !$0.isLinked }) {
                return ClusterGap("node \(peer.id) has no working link with this node", node: peer.id)
            }
            guard (servers.isEmpty ? roster.peers : servers).contains(where: \.isLinked) else {
                return ClusterGap("no server is reachable")
            }
            guard kind.subject != nil, !servers.isEmpty, roster.donors(of: kind.capability).isEmpty else { return nil }
            return ClusterGap("no server has synced its \(kind)s")
        }
    }

    let follower: LiveFollower
    private let state = SharedValue(State())

    package init(_ follower: LiveFollower) { self.follower = follower }

    /// Creates the node that feeds the follower. It takes neither work nor routes from the servers.
    package func makeNode(_ configuration: ClusterNode.Configuration) throws -> ClusterNode {
        var configuration = configuration
        configuration.source = self
        configuration.sendsDirectly = true
        configuration.member.takesPings = false
        configuration.member.attractsRoutes = false
        // Only the next packet of a node shows that its connection was reset, so there must always be one soon.
        configuration.member.timing.pingInterval = .seconds(1)
        configuration.member.timing.pingTimeout = .seconds(2)
        configuration.member.timing.nodeTimeout = .seconds(2)
        configuration.member.capabilities = ReplicaChunks.Subject.allCases.map { subject in
            var capability = CapabilityConfiguration(WireName(subject.capability))
            (capability.delaysLivePackets, capability.repeatsSyncs) = (false, false)
            return capability
        }
        return try ClusterNode(configuration, handlers: Kind.allCases.map { Handler(kind: $0, source: self) })
    }

    package var roster: Roster { state.act { $0.roster } }

    /// Returns a guard that knows the profiles which a node has broadcast since its link came up.
    package func crashGuard(of node: Int32) -> CrashGuard { state.act { $0.guards[node] } ?? CrashGuard() }

    // MARK: Calls of the node

    func tick(_ member: inout ClusterMember, at now: Instant) {
        let state = state.act { state in
            state.roster.update(from: member)
            return state
        }
        for kind in Kind.allCases {
            if let gap = state.obstacle(to: kind) { follower.act { $0.note(gap, in: [kind]) } }
        }
        follower.tick()
        for kind in follower.act({ $0.due }) {
            let donors = kind.subject == nil ? [] : state.roster.donors(of: kind.capability)
            follower.act { $0.beginReading(kind) }
            if donors.isEmpty {
                follower.act { $0.endReading(kind) }
            } else {
                let donor = donors[state.failures[kind, default: 0] % donors.count]
                member.requestSync(WireName(kind.capability), from: donor, at: now)
            }
        }
    }

    func note(connection: UInt64, of node: Int32) {
        let known = state.act { $0.connections[node] ?? [] }
        guard !known.contains(connection) else { return }
        state.act { $0.connections[node] = known.suffix(15) + [connection] }
        noteBreak(of: node)
    }

    func note(_ event: ClusterEvent) {
        switch event {
        case .linkChanged(let node, .up), .linkedBack(let node): noteBreak(of: node)
        case .nodeDown(let node), .nodeRemoved(let node):
            noteBreak(of: node)
            state.act {
                $0.senders.remove(node)
                $0.connections[node] = nil
            }
        case .sync(let name, let step):
            if let kind = Kind.allCases.first(where: { $0.capability == "\(name)" }) { note(step, of: kind) }
        default: break
        }
    }

    /// Notes that packets of a node may be lost, and that it may have restarted.
    func noteBreak(of node: Int32) {
        let kinds: [Kind] = state.act { state in
            state.guards[node] = nil
            if state.roster.peers.contains(where: { $0.id == node && $0.isServer }) { return Kind.allCases }
            return state.senders.contains(node) ? [.contact] : []
        }
        follower.act {
            $0.releases.forget(node)
            if !kinds.isEmpty {
                $0.note(ClusterGap("the link with node \(node) was interrupted", node: node), in: kinds)
            }
        }
    }

    private func note(_ step: SyncStep, of kind: Kind) {
        let failure: ClusterGap?
        switch step {
        case .finished: failure = nil
        case .failed(let donor, _): failure = ClusterGap("node \(donor) did not send all its \(kind)s", node: donor)
        case .waiting: failure = ClusterGap("no server sends its \(kind)s")
        default: return
        }
        state.act { $0.failures[kind] = failure == nil ? 0 : $0.failures[kind, default: 0] + 1 }
        follower.act { $0.endReading(kind, failure: failure) }
    }

    private struct Handler: CapabilityHandler {
        let kind: Kind
        let source: MemberSource

        var capability: String { kind.capability }

        func receive(_ delivery: Delivery, on connection: PacketConnection?) {
            let (packet, header, node) = (delivery.packet, delivery.header, delivery.source)
            source.state.act { state in
                if kind == .contact { state.senders.insert(node) }
                if kind == .profile { state.guards[node, default: CrashGuard()].learn(from: packet.span.bytes, header) }
            }
            source.follower.actQuietly { $0.receive(packet.span.bytes, header, of: kind, from: node) }
        }

        func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int {
            source.follower.act {
                $0.read(part.packet.span.bytes, part.header, of: kind, from: part.donor, chunks: part.count)
            }
        }
    }
}
