package import BINAnalysis
import BINCapture
import BINCluster
package import BINManagement
import BINMember
package import BINMessages
package import BINSources
import BINWire
import ManagementProtocol

/// The nodes, links and sharing tags of the clusters that a source shows.
package struct TopologyReport: Sendable {
    /// The origin of the knowledge, which decides what can be missing.
    package enum Basis: Sendable {
        /// The packets between the nodes.
        case traffic
        /// The reports of nodes to a new member.
        case announcements
        /// The answers of servers. They also name the tags that are backup.
        case answers
    }

    package struct Tag: Sendable {
        package let name: String
        package let cluster: Int32
        package let holders: [Int32]
        package let backups: [Int32]
        /// Whether the tag may be active on a node that has not said so.
        package let isUnplaced: Bool
    }

    package let basis: Basis
    package let topologies: [ClusterTopology]
    /// The enabled nodes that servers list, but that were not named. The row of the agents does not count.
    package var unasked: [Int32] = []
    /// Why the releases of those nodes are unknown, as a phrase after "because".
    package var trafficObstacle: TrafficObstacle?

    /// The tags, ordered by cluster and name.
    package var tags: [Tag] {
        topologies.flatMap { topology in
            let nodes = topology.nodes.sorted { $0.key < $1.key }
            let names = topology.idleTags.union(topology.unplacedTags).union(nodes.flatMap(\.value.tags))
            return names.sorted().map { name in
                Tag(
                    name: name, cluster: topology.cluster, holders: nodes.filter { $1.tags.contains(name) }.map(\.key),
                    backups: nodes.filter { $1.backupTags.contains(name) }.map(\.key),
                    isUnplaced: topology.unplacedTags.contains(name))
            }
        }
    }

    /// Runs a source, and watches it for as long as that can tell more.
    /// - Parameters:
    ///   - release: the release of all nodes; nil to detect it.
    ///   - needsReleases: whether to watch the traffic even if servers have answered.
    package static func read(
        from source: any ClusterSource, watching duration: Duration, release: Release?, needsReleases: Bool
    ) async throws -> TopologyReport {
        guard source.isLive else {
            let sink = CapturedTopology(cluster: source.clusters.first ?? 1, release: release)
            return TopologyReport(basis: .traffic, topologies: [try await source.traffic(into: sink).topology])
        }
        let watch = TopologyWatch(source, release: release)
        source.add(watch)
        let known = watch.report
        guard known.basis != .answers || (needsReleases && !known.unasked.isEmpty) else { return known }
        try await source.run { try await source.observe(for: duration) { watch.state.act { $0.obstacle != nil } } }
        try Task.checkCancellation()
        return watch.report
    }
}

/// Collects what a live source tells about the nodes, and their releases from its traffic.
private final class TopologyWatch: SourceObserver {
    struct State {
        var interpreter: Interpreter
        var description = PacketDescription()
        var snapshot: ClusterSnapshot?
        var servers: [Answer] = []
        var failed: Set<Int32> = []
        var ownURLs: [Int32: String] = [:]
        var obstacle: TrafficObstacle?
    }

    let state: SharedValue<State>
    private let clusters: [Int32]
    private let url: BINEndpoint?

    init(_ source: any ClusterSource, release: Release?) {
        (clusters, url) = (source.clusters, source.member?.url)
        state = SharedValue(State(interpreter: Interpreter(release: release)))
    }

    var interests: Interests { .traffic }

    func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        state.act { $0.interpreter.interpret(bytes, header, from: origin.source.address, into: &$0.description) }
    }

    func note(_ event: SourceEvent) {
        state.act { state in
            switch event {
            case .member(let snapshot): state.snapshot = snapshot
            case .server(let server, _):
                state.servers.append(Answer(id: server.id, release: server.release, clusters: server.clusters))
            case .reported(let listing, let release, let id, let cluster):
                state.servers.append(Answer(id: id, release: release, clusters: [cluster: listing]))
            case .silent((let id?, _), _): state.failed.insert(id)
            case .local(let id, let listening) where listening.count == 1: state.ownURLs[id] = "\(listening[0])"
            case .noTraffic(let reason, nil): state.obstacle = reason
            default: break
            }
        }
    }

    var report: TopologyReport {
        let state = state.act { $0 }
        var topologies = clusters.map(state.servers.topology)
        if let snapshot = state.snapshot, let url { topologies = [ClusterTopology(snapshot, url: url)] }
        for (index, topology) in topologies.enumerated() {
            for (id, node) in topology.nodes {
                let detected = state.interpreter.senders[.node(cluster: topology.cluster, node: id)]
                topologies[index].nodes[id]?.releases = node.releases ?? detected
                topologies[index].nodes[id]?.url = node.url ?? state.ownURLs[id]
            }
        }
        return TopologyReport(
            basis: state.servers.isEmpty ? .announcements : .answers, topologies: topologies,
            unasked: Set(clusters.flatMap(state.servers.unasked)).subtracting(state.failed).sorted(),
            trafficObstacle: state.obstacle)
    }
}

/// The listings of one server, from its management interface or from its agent.
private struct Answer {
    let id: Int32?
    let release: Release?
    let clusters: [Int32: ClusterListing]
}

extension [Answer] {
    fileprivate func unasked(in cluster: Int32) -> Set<Int32> {
        let listings = compactMap { $0.clusters[cluster] }
        return Set(listings.flatMap { $0.peers.filter(\.value.isEnabled).keys })
            .subtracting(compactMap(\.id) + listings.compactMap(\.loopbackRow?.node))
    }

    fileprivate func topology(of cluster: Int32) -> ClusterTopology {
        var topology = ClusterTopology(cluster: cluster)
        for listing in compactMap({ $0.clusters[cluster] }) {
            for (id, peer) in listing.peers {
                topology.nodes[id, default: ClusterTopology.Node(url: peer.url?.description)]
                    .neighbours.formUnion(listing.neighbours[id] ?? [])
            }
        }
        for server in self {
            guard let id = server.id, let listing = server.clusters[cluster] else { continue }
            let linked = listing.peers.filter { $0.value.link == .up }.keys
            var node = ClusterTopology.Node(url: topology.nodes[id]?.url, neighbours: Set(linked))
            node.releases = server.release.flatMap { $0.treatedAs == nil ? nil : ReleaseSet($0) }
            node.capabilities = listing.capabilities
            node.tags = listing.activeTags
            node.backupTags = Set(listing.tags.keys).subtracting(node.tags)
            topology.nodes[id] = node
        }
        let nodes = topology.nodes.values
        let inactive = Set(nodes.flatMap(\.backupTags)).subtracting(nodes.flatMap(\.tags))
        if unasked(in: cluster).isEmpty { topology.idleTags = inactive } else { topology.unplacedTags = inactive }
        return topology
    }
}
