import BINCluster
import BINMember
import BINMessages
import BINReplica
import BINSources
import BINTransport
import BINWire
import Scheduling

/// The member through which a program publishes, and the nodes that it sends to.
final class Publisher: Sendable {
    /// A node that gets published values.
    struct Receiver: Sendable {
        let peer: Roster.Peer
        var release: Release
        let routing: Routing
    }

    let node: ClusterNode
    let source: MemberSource
    let follower: LiveFollower
    let options: Cluster.Options
    /// The routing of the packets that the follower gets from this node. Servers do not send them back.
    let own: Routing
    /// The kinds whose state was current once.
    let known = SharedValue<Set<ClusterRecord.Kind>>([])
    let counts = SharedValue(OwnCounts())
    let held = SharedValue(HeldContacts())
    let hasWarned = SharedValue(false)
    /// Gives all servers the changes of contacts in the same order.
    let turns = Turns()

    /// Creates a publisher over a member that another part runs.
    init(over source: MemberSource, _ follower: LiveFollower, _ options: Cluster.Options) {
        (self.source, node, self.follower, self.options) = (source, source.node, follower, options)
        let (cluster, id) = (source.member?.cluster ?? 1, source.member?.node ?? 0)
        own = Routing(cluster: cluster, source: id, destination: id)
        follower.act { $0.lapsed = $0.lapsed ?? LapsedContacts() }
    }

    convenience init(_ configuration: ClusterNode.Configuration, _ follower: LiveFollower, _ options: Cluster.Options)
        throws(ClusterError)
    {
        let member = configuration.member
        guard member.release >= Release(2, 4, 0) else {
            throw ClusterError(.invalidSetting, "servers of \(member.release) cannot send their state; that needs 2.4")
        }
        guard !["0.0.0.0", "::"].contains(member.url.host) else {
            throw ClusterError(
                .invalidSetting, "servers cannot connect to \(member.url): name an address of this machine")
        }
        var configuration = configuration
        configuration.confirmationTimeout = options.timeout
        // Leaves room for the repeated counts in the 200 packets that a server can queue (TR-10).
        configuration.window = 200 - OwnCounts.packetLimit
        var looking = MemberSource.Options()
        looking.timeout = options.timeout
        looking.others = MemberSource.signalCapabilities
        let source: MemberSource
        do { source = try MemberSource(configuration, looking) } catch {
            throw ClusterError(.invalidSetting, "\(error)")
        }
        self.init(over: source, follower, options)
        follower.act { $0.follow([.profile, .pipe]) }
    }

    /// Waits for the first state of a kind, which tells the servers, their releases and their profiles.
    func learnState(of kind: ClusterRecord.Kind) async throws(ClusterError) {
        guard !follower.isEnded else { throw .ended }
        guard !known.act({ $0.contains(kind) }) else { return }
        // Publishing does not depend on later changes.
        try await follower.answer(
            kind, within: options.timeout, unless: { $0.hasRead(kind) ? nil : $0.gap(in: [kind]) }
        ) { _ in }
        known.act { _ = $0.insert(kind) }
    }

    /// Lets the member go on after `clusterer_remove_node` has named it. Only its program ends it.
    func outlastRemovals() async {
        for await report in node.events() { if case .removed = report.event { await node.setEnabled(true) } }
    }

    /// Returns all servers of a kind, and the other linked members that may keep a copy.
    func receivers(of kind: ClusterRecord.Kind) -> [Receiver] {
        let roster = source.roster
        let guests = roster.peers.filter {
            !$0.isServer && $0.isNeighbour && ($0.isGuest || $0.capabilities[kind.capability] != nil)
        }
        let releases = follower.act { $0.releases }
        return (roster.servers(of: kind.capability) + guests).map { peer in
            Receiver(
                peer: peer, release: releases.safest(for: peer.id),
                routing: Routing(cluster: own.cluster, source: own.source, destination: peer.id))
        }
    }

    /// Sends one packet through the servers to each guest that has missed a change. The guest then knows that it is stale.
    /// - Parameter reached: the guests that have got the change directly.
    func signalGuests(except reached: [Int32], on node: isolated ClusterNode, _ packet: (Routing) -> [UInt8]?) {
        for peer in source.roster.peers
        where peer.isGuest && peer.isAlive && !peer.isServer && !reached.contains(peer.id) {
            guard let packet = packet(Routing(cluster: own.cluster, source: own.source, destination: peer.id)) else {
                continue
            }
            try? node.send(packet, to: peer.id)
        }
    }

    /// Throws an error unless a server would keep records of a kind.
    func requireServer(of kind: ClusterRecord.Kind, among receivers: [Receiver]) throws(ClusterError) {
        guard !receivers.contains(where: \.peer.isServer) else { return }
        throw ClusterError(.refused, "no server shares \(kind)s in cluster \(own.cluster)")
    }

    /// Runs `send` for all receivers at once, each until it has confirmed.
    /// - Parameter skipsDown: whether a server that no node reaches may miss the change, as long as another gets it.
    func deliver(
        to receivers: [Receiver], skipsDown: Bool, _ send: @escaping @Sendable (Receiver) async throws -> Void
    ) async throws(ClusterError) {
        // A node is judged when it fails. The links can change while the others confirm.
        let wasDown: [Int32: Bool] = await withTaskGroup(of: (Int32, Bool?).self) { group in
            for receiver in receivers {
                let id = receiver.peer.id
                group.addTask { (id, await self.deliver(to: receiver, send) ? nil : self.isDown(id)) }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
        let servers = receivers.filter(\.peer.isServer).map(\.peer.id)
        var missing = servers.filter { wasDown[$0] != nil }
        if skipsDown, missing.count < servers.count { missing.removeAll { wasDown[$0] == true } }
        guard !missing.isEmpty else { return }
        if Task.isCancelled || follower.isEnded { throw .ended }
        let reasons = missing.map {
            "node \($0) \(wasDown[$0] == true ? "is down" : "did not confirm the change in time")"
        }
        throw ClusterError(.notConfirmed, reasons.joined(separator: "; "), nodes: missing)
    }

    private func deliver(to receiver: Receiver, _ send: @escaping @Sendable (Receiver) async throws -> Void) async
        -> Bool
    {
        let id = receiver.peer.id
        guard !isDown(id) else { return false }
        let watch: @Sendable () async throws -> Void = {
            while !self.isDown(id) { try await Task.wait(for: .milliseconds(100)) }
            throw NodeError.notReached(id)
        }
        return (try? await race([{ @Sendable in try await send(receiver) }, watch])) != nil
    }

    /// Returns whether waiting for a node is useless. If no server is reachable, the fault may be here, and short.
    private func isDown(_ id: Int32) -> Bool {
        let peers = source.roster.peers
        guard let peer = peers.first(where: { $0.id == id }) else { return true }
        return peer.isServer ? !peer.isAlive && peers.contains { $0.isServer && $0.isSettled } : !peer.isNeighbour
    }
}

extension Follower {
    /// Applies packets that this node has made.
    mutating func receive(own packets: [[UInt8]], of kind: Kind, from node: Int32, in release: Release) {
        for packet in packets {
            guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { continue }
            receive(packet.span.bytes, header, of: kind, from: node, in: release)
        }
    }
}
