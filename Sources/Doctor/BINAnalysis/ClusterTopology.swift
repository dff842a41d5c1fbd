package import BINCapture
package import BINCluster
package import BINMessages
package import BINWire

/// The nodes of a cluster and their links, capabilities and sharing tags.
package struct ClusterTopology: Hashable, Sendable {
    package struct Node: Hashable, Sendable {
        /// The address at which the node listens, such as `bin:10.0.0.1:5555`.
        package var url: String?
        /// The releases that fit all packets of the node; nil if it sent none.
        package var releases: ReleaseSet?
        /// The nodes to which this node reports a link.
        package var neighbours: Set<Int32> = []
        /// The capabilities of the node, by name. The value is true if the node has all data of the capability.
        package var capabilities: [String: Bool] = [:]
        /// The sharing tags that are active on this node, according to the latest report.
        package var tags: Set<String> = []
        /// The sharing tags that a server lists as backup.
        package var backupTags: Set<String> = []

        package init(url: String? = nil, neighbours: Set<Int32> = []) {
            self.url = url
            self.neighbours = neighbours
        }
    }

    package var cluster: Int32
    /// The nodes of the cluster, by id.
    package var nodes: [Int32: Node] = [:]
    /// The sharing tags that are active on no node, because several nodes gave them up.
    package var idleTags: Set<String> = []
    /// The sharing tags that may be active on a node which has not said so.
    package var unplacedTags: Set<String> = []
    /// The links of which a capture has no packet, each with the lower id first. They may be up or down.
    package var unobservedLinks: [NodePair] = []

    package init(cluster: Int32) { self.cluster = cluster }

    /// Creates the topology that a member of a live cluster sees, including the member itself.
    /// - Parameter url: the address at which the member listens.
    package init(_ snapshot: ClusterSnapshot, url: BINEndpoint) {
        cluster = snapshot.cluster
        var own = Node(url: url.description)
        for peer in snapshot.nodes {
            var node = Node(url: peer.url.description, neighbours: Set(peer.neighbours))
            for capability in peer.capabilities { node.capabilities[capability.name.description] = capability.isSynced }
            nodes[peer.node] = node
            if peer.link == .up { own.neighbours.insert(peer.node) }
        }
        for capability in snapshot.capabilities { own.capabilities[capability.name.description] = capability.isSynced }
        nodes[snapshot.node] = own
        for tag in snapshot.tags {
            let holder = tag.isActive ? snapshot.node : tag.holder
            if holder.flatMap({ nodes[$0]?.tags.insert("\(tag.name)") }) == nil { unplacedTags.insert("\(tag.name)") }
        }
    }

    /// Returns whether both nodes report a link to each other.
    package func isMutual(_ one: Int32, _ other: Int32) -> Bool {
        nodes[one]?.neighbours.contains(other) == true && nodes[other]?.neighbours.contains(one) == true
    }

    /// Updates the topology from a packet of the clusterer module. Ignores packets of other clusters.
    mutating func apply(_ packet: OpenedPacket, _ kind: MessageKind, in layout: ClustererLayout) throws(WireError) {
        guard packet.cluster == cluster, let source = packet.node else { return }
        let bytes = packet.bytes
        switch kind {
        case .ping, .pong, .joinRequest: nodes[source] = nodes[source] ?? Node()
        case .linkStateUpdate:
            let update = try LinkStateUpdate(decoding: packet, in: layout)
            if update.state == 0 {
                nodes[source, default: Node()].neighbours.insert(update.neighbour)
            } else {
                nodes[source, default: Node()].neighbours.remove(update.neighbour)
            }
        case .nodeDescription:
            let description = try NodeDescription(decoding: packet, in: layout)
            nodes[source, default: Node()].url = description.properties.url.string(in: bytes)
        case .sharingTagActive:
            let tag = try SharingTagActive(decoding: packet, in: layout).tag.string(in: bytes) ?? ""
            for id in nodes.keys { nodes[id]?.tags.remove(tag) }
            nodes[source, default: Node()].tags.insert(tag)
        case .fullTopologyUpdate:
            for node in try FullTopologyUpdate(decoding: packet, in: layout).nodes {
                // A node lists all its own links, but only some links of other nodes. So only its own list is complete,
                // and replaces the links known before.
                if node.node == source { nodes[source, default: Node()].neighbours = [] }
                nodes[node.node, default: Node()].neighbours.formUnion(node.neighbours)
                if node.hasDescription != 0 { nodes[node.node]?.url = node.description.url.string(in: bytes) }
            }
        case .capabilityUpdate:
            for node in try CapabilityUpdate(decoding: packet, in: layout).nodes {
                for capability in node.resolved(in: bytes) {
                    nodes[node.node, default: Node()].capabilities["\(capability.name)"] = capability.isSynced
                }
            }
        default:
            // Busy servers send no PINGs, but data.
            guard let routing = packet.routing, routing.destinationCluster == nil else { break }
            for id in [source, routing.destination] where nodes.count < ClusterObserver.limit {
                nodes[id] = nodes[id] ?? Node()
            }
        }
    }
}

/// A packet sink that collects the topology of a cluster, as it is at the end of a capture.
package struct CapturedTopology: CollectingSink, Sendable {
    package internal(set) var problems = CaptureProblems()
    private var reported: ClusterTopology
    private var observer: ClusterObserver

    /// - Parameter release: the release of all nodes; nil to detect it.
    package init(cluster: Int32, release: Release? = nil) {
        reported = ClusterTopology(cluster: cluster)
        observer = ClusterObserver(release: release)
    }

    /// Nodes report their links and tags only when these change, and some reports are wrong. So the links are those on which
    /// packets arrive, and tags that several nodes gave up are active nowhere.
    package var topology: ClusterTopology {
        guard let cluster = observer.cluster() else { return reported }
        let picture = ClusterPicture(cluster)
        let senders = observer.capture.interpreter.senders
        var topology = reported
        topology.idleTags = picture.idleTags
        topology.unobservedLinks = cluster.unrecordedLinks(among: reported.nodes.keys.sorted())
            .filter { !cluster.showsDetour($0) }
        for id in reported.nodes.keys {
            topology.nodes[id]?.releases = senders[.node(cluster: topology.cluster, node: id)]
            topology.nodes[id]?.tags.subtract(picture.idleTags)
            topology.nodes[id]?.neighbours = []
        }
        for finding in picture.findings {
            guard let tag = finding.place.tag, reported.nodes.values.contains(where: { $0.tags.contains(tag) }) else {
                continue
            }
            for id in finding.owners { topology.nodes[id]?.tags.insert(tag) }
        }
        for link in picture.links where link.state != .down {
            for pair in [link.pair, link.pair.reversed] where pair != link.broken && topology.nodes[pair.to] != nil {
                topology.nodes[pair.from]?.neighbours.insert(pair.to)
            }
        }
        guard cluster.coverage.isOneSided else { return topology }
        // Without the answers, only a link with packets in both directions is known.
        let open = picture.links.map(\.pair).filter { !topology.isMutual($0.from, $0.to) }
        topology.unobservedLinks = Set(topology.unobservedLinks + open).sorted()
        return topology
    }

    mutating func apply(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        observer.apply(bytes, header, from: origin)
        let description = observer.capture.description
        guard !description.hasFailure, let message = description.candidate, let layout = message.clustererLayout,
            let packet = try? OpenedPacket(bytes, header)
        else { return }
        try? reported.apply(packet, message.kind, in: layout)
    }

    package mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin) {
        problems.append(.notice(notice), origin)
        observer.notice(notice, from: origin)
    }

    package mutating func ended(from origin: PacketOrigin) { observer.ended(from: origin) }

    package mutating func connection(_ event: ConnectionEvent, from origin: PacketOrigin) {
        observer.connection(event, from: origin)
    }
}
