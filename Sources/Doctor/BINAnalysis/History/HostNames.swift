import BINCapture
import BINMessages
import BINWire

extension CapturedCluster {
    /// Returns the host names in the URLs that nodes announced, by node id. Reads all packets.
    package func hostNames() -> [Int32: String] {
        var sink = AnnouncedURLs(interpreter: nodes.interpreter)
        log.replay(from: 0, to: period.upperBound, into: &sink)
        let nodes = sink.clusters.sorted { $0.key < $1.key }.flatMap(\.value.nodes)
        return firstNames(
            in: nodes.compactMap { id, node in node.url.flatMap { BINEndpoint(nodeURL: $0) }.map { (id, $0) } })
    }
}

extension ObservedCluster {
    /// The host names in the URLs that the servers and the member have for the nodes, by node id.
    package var hostNames: [Int32: String] {
        let listed = live.servers.sorted { $0.key < $1.key }.flatMap(\.value.urls)
        return firstNames(in: (listed + live.urls).map { ($0.key, $0.value) })
    }
}

/// Returns the first host of each node that is not an IP address.
private func firstNames(in urls: [(node: Int32, url: BINEndpoint)]) -> [Int32: String] {
    Dictionary(urls.filter { $0.url.address == nil }.map { ($0.node, $0.url.host) }) { first, _ in first }
}

/// Collects the descriptions that nodes send of themselves and of others.
private struct AnnouncedURLs: PacketSink {
    var interpreter: Interpreter
    var clusters: [Int32: ClusterTopology] = [:]
    var description = PacketDescription()

    private static let clusterLimit = 64

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        guard let packet = try? OpenedPacket(bytes, header), packet.belongsToCluster, packet.routing == nil,
            let id = packet.cluster, clusters[id] != nil || clusters.count < Self.clusterLimit
        else { return }
        interpreter.interpret(bytes, header, from: origin.source.address, into: &description)
        guard !description.hasFailure, let message = description.candidate, let layout = message.clustererLayout,
            [.nodeDescription, .fullTopologyUpdate].contains(message.kind)
        else { return }
        try? clusters[id, default: ClusterTopology(cluster: id)].apply(packet, message.kind, in: layout)
    }
}
