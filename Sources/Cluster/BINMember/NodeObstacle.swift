import BINCluster
import BINMessages
import BINTransport
public import BINWire

/// The reason why a node of the cluster is not reachable.
public enum NodeObstacle: Error, Hashable, Sendable, CustomStringConvertible {
    case notConnected(Int32, BINEndpoint, reason: String)
    /// The address belongs to a node with another ID.
    case otherNode(Int32, BINEndpoint, found: Int32)
    /// The node is in another cluster than `own`.
    case otherCluster(Int32, BINEndpoint, found: Int32, own: Int32)
    /// The node answers unknown nodes, but not this one: it knows another address for the ID `own`.
    case idInUse(Int32, BINEndpoint, own: Int32)
    /// The node accepts connections, but does not answer.
    case silent(Int32, BINEndpoint, cluster: Int32)

    /// Whether the node accepts connections but does not answer.
    var isSilence: Bool { if case .silent = self { true } else { false } }

    public var description: String {
        switch self {
        case .notConnected(let node, let url, let reason): "cannot connect to node \(node) at \(url): \(reason)"
        case .otherNode(let node, let url, let found): "the node at \(url) has the id \(found), not \(node)"
        case .otherCluster(let node, let url, let found, let own):
            "node \(node) at \(url) is in cluster \(found), not \(own)"
        case .idInUse(let node, let url, let own):
            "node \(node) at \(url) knows another address for the id \(own): the id is probably in use, or this node has "
                + "moved. Choose a free one, or let the servers forget the address with clusterer_remove_node"
        case .silent(let node, let url, let cluster):
            "node \(node) at \(url) accepts connections but does not answer: it is starting, its database does not list this "
                + "node, or it is not in cluster \(cluster)"
        }
    }
}

extension ClusterNode {
    /// How long a node may take to become reachable before ``obstacle(to:)`` looks for a reason. Together with that
    /// search, users learn the reason within three seconds.
    static let patience = Duration.milliseconds(1500)

    /// Finds out why a node has no direct link to this one. This takes up to 1.5 seconds. The caller must report the result.
    /// - Returns: nil if there is a link, or if the reason is unknown.
    package func obstacle(to node: Int32) async -> NodeObstacle? {
        guard member.nextHop(to: node) != node, let url = member.url(of: node) else { return nil }
        reportedObstacles.insert(node)
        let own = configuration.member
        var answer = await ask([own.cluster], of: node, at: url)
        // Servers ignore packets of unknown clusters. Most clusters have a low number.
        if case .nothing = answer { answer = await ask((1...9).filter { $0 != own.cluster }, of: node, at: url) }
        if case .node(node, own.cluster) = answer {
            // The node answers others at once, so it also had time to answer this one.
            try? await waitUntilUp(node, .seconds(1))
            answer = member.nextHop(to: node) == nil ? answer : nil
        }
        // A cancelled search has found nothing out.
        guard let answer, !Task.isCancelled, member.nextHop(to: node) != node else { return nil }
        // The probe has a short timeout, so it can fail although the connection of the member is open.
        if case .notConnected = answer, connections.client(to: url)?.isConnected == true {
            return .silent(node, url, cluster: own.cluster)
        }
        return switch answer {
        case .notConnected(let reason): .notConnected(node, url, reason: reason)
        case .node(let found, _) where found != node: .otherNode(node, url, found: found)
        case .node(_, own.cluster): .idInUse(node, url, own: own.node)
        case .node(_, let cluster): .otherCluster(node, url, found: cluster, own: own.cluster)
        case .nothing: .silent(node, url, cluster: own.cluster)
        }
    }

    /// Sends a PING in each of some clusters, as a node that no other node knows. Nodes answer it with their ID on the same
    /// connection (CL-16), even if they ignore this node.
    private func ask(_ clusters: [Int32], of node: Int32, at url: BINEndpoint) async -> PeerConnections.Answer? {
        let own = configuration.member
        let pings = clusters.compactMap { cluster -> [UInt8]? in
            var stranger = MemberConfiguration(
                cluster: cluster, node: .random(in: 1 << 30 ... .max), url: own.url, release: own.release)
            stranger.nodes = [NodeConfiguration(node: node, url: url)]
            guard var member = try? ClusterMember(stranger) else { return nil }
            member.start(at: clock.now)
            for case .send(let packet, _) in member.actions { return packet }
            return nil
        }
        return await connections.ask(pings, at: url)
    }

    /// Reports each configured node that still has no link to this one shortly after the start.
    func reportObstacles() {
        guard let report = configuration.reportObstacle, clock.now.nanoseconds > Self.patience.wholeNanoseconds else {
            return
        }
        for node in configuration.member.nodes where node.isEnabled && reportedObstacles.insert(node.node).inserted {
            tasks.start { if let obstacle = await self.obstacle(to: node.node) { report(obstacle) } }
        }
    }
}
