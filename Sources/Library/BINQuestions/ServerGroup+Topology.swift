package import BINAnalysis
package import BINManagement
import BINMessages
import BINNode
import BINWire
import ManagementProtocol

extension ServerGroup {
    /// Returns the enabled nodes of a cluster that were not asked.
    package func unasked(in cluster: Int32) -> [Int32] {
        let listed = servers.flatMap { ($0.clusters[cluster]?.peers ?? [:]).filter(\.value.isEnabled).keys }
        return Set(listed).subtracting(servers.compactMap(\.id)).sorted()
    }

    /// Returns the sharing tags of a cluster by name, each with whether it is active on the servers that know it.
    package func tags(of cluster: Int32) -> [String: [Int32: Bool]] {
        var tags: [String: [Int32: Bool]] = [:]
        for server in servers {
            guard let id = server.id else { continue }
            for (tag, isActive) in server.clusters[cluster]?.tags ?? [:] { tags[tag, default: [:]][id] = isActive }
        }
        return tags
    }

    /// Returns the topologies of clusters. The releases of nodes that were not asked come from the traffic.
    /// - Returns: also the reason why the traffic could not be read.
    package func topologies(of clusters: [Int32], watchingFor duration: Duration) async -> (
        [ClusterTopology], obstacle: String?
    ) {
        var topologies = clusters.map(topology)
        guard !clusters.flatMap(unasked).isEmpty else { return (topologies, nil) }
        guard let traffic = await LocalTraffic(of: self) else { return (topologies, LocalTraffic.elsewhere) }
        let reader = SharedValue((interpreter: Interpreter(), description: PacketDescription()))
        var obstacle: String?
        do {
            try await traffic.watch(cluster: nil, for: duration) { packet, header, source in
                reader.act { $0.interpreter.interpret(packet, header, from: source, into: &$0.description) }
            }
        } catch {
            obstacle = error.description
        }
        let senders = reader.act { $0.interpreter.senders }
        for (index, topology) in topologies.enumerated() {
            for (id, var node) in topology.nodes {
                node.releases = node.releases ?? senders[.node(cluster: topology.cluster, node: id)]
                if id == traffic.server.id, traffic.listening.count == 1 {
                    node.url = node.url ?? "\(traffic.listening[0])"
                }
                topologies[index].nodes[id] = node
            }
        }
        return (topologies, obstacle)
    }

    private func topology(of cluster: Int32) -> ClusterTopology {
        var topology = ClusterTopology(cluster: cluster)
        for listing in servers.compactMap({ $0.clusters[cluster] }) {
            for (id, peer) in listing.peers {
                topology.nodes[id, default: ClusterTopology.Node(url: peer.url?.description)]
                    .neighbours.formUnion(listing.neighbours[id] ?? [])
            }
        }
        for server in servers {
            guard let id = server.id, let listing = server.clusters[cluster] else { continue }
            let linked = listing.peers.filter { $0.value.link == "Up" }.keys
            var node = ClusterTopology.Node(url: topology.nodes[id]?.url, neighbours: Set(linked))
            node.releases = server.release.flatMap { $0.isKnown ? ReleaseSet($0) : nil }
            node.capabilities = listing.capabilities
            node.tags = Set(listing.tags.filter(\.value).keys)
            topology.nodes[id] = node
        }
        if unasked(in: cluster).isEmpty {
            topology.idleTags = Set(tags(of: cluster).filter { !$0.value.values.contains(true) }.keys)
        }
        return topology
    }
}
