import BINCapture
import BINMessages
import BINWire

extension ClusterObserver {
    /// Returns the observations so far; nil before the first packet of a cluster (2.3 and later).
    public func cluster() -> ObservedCluster? {
        guard let first = capture.firstTime, let last = capture.lastTime, !links.isEmpty else { return nil }
        // A failed connection may be the last event.
        let end = signs.values.reduce(last) { max($0, $1.last) }
        let start = signs.values.reduce(first) { min($0, $1.first) }
        var cluster = ObservedCluster(period: start...end)
        let directory = directory()
        addNodes(to: &cluster, directory)
        // Several addresses can lead to one node. The latest packet decides.
        for (key, link) in links.sorted(by: {
            ($0.value.lastPacket, $0.value.packets) < ($1.value.lastPacket, $1.value.packets)
        }) {
            guard let from = directory.node(at: key.route.from), let to = directory.node(at: key.route.to), from != to
            else { continue }
            cluster.links[key.cluster, default: [:]][NodePair(from, to)] = link
        }
        addConnections(to: &cluster, directory)
        cluster.roles = roles.dictionary
        cluster.detours = detours.dictionary
        cluster.syncs = syncs.sorted { ($0.key.requester, $0.key.capability) < ($1.key.requester, $1.key.capability) }
            .map(\.value)
        cluster.tags = tags
        cluster.pipes = pipes
        cluster.prematureRemovals = registrations?.removals ?? []
        cluster.missedChanges = broadcasts.missedChanges
        cluster.misreadings = misreadings
        (cluster.isCaptured, cluster.isHealed) = (true, hasRepairs)
        cluster.coverage = coverage(directory)
        cluster.sharedIDs = claims.shared
        (cluster.calls, cluster.pipeLoads, cluster.gateways) = (calls, pipeLoads, gateways)
        cluster.settings = settings
        return cluster
    }

    private func addConnections(to cluster: inout ObservedCluster, _ directory: NodeDirectory) {
        let services = connections.sorted { one, other in
            let (left, right) = (one.key.route, other.key.route)
            if left.to != right.to { return left.to.isBefore(right.to) }
            return one.key.port == other.key.port ? left.from.isBefore(right.from) : one.key.port < other.key.port
        }
        var strays: [ObservedCluster.StrayConnections] = []
        for (service, state) in services {
            guard let from = directory.node(at: service.route.from) else { continue }
            if let to = directory.node(at: service.route.to) {
                if from != to { cluster.connections[NodePair(from, to), default: ObservedConnections()].merge(state) }
            } else if ports.contains(service.port) || ports.isEmpty {
                strays.append(
                    ObservedCluster.StrayConnections(node: from, address: service.route.to, state: state))
            }
        }
        let unknown = Set(strays.map(\.address)).count
        for index in strays.indices {
            strays[index].expectedNode = directory.expectedNode(at: strays[index].address, unknown: unknown)
        }
        cluster.strayConnections = strays
    }

    /// Finds the nodes at all addresses between which packets were sent.
    private func directory() -> NodeDirectory {
        let addresses = Set(links.keys.flatMap { [$0.route.from, $0.route.to] })
        let nodes = addresses.compactMap { address in
            capture.node(at: address).flatMap { $0.isNumbered ? (address, $0.id) : nil }
        }
        var directory = NodeDirectory(certain: Dictionary(nodes) { first, _ in first }, mentioned: described)
        let unknown = addresses.filter { directory.node(at: $0) == nil && capture.node(at: $0) != nil }
        for address in unknown.sorted(by: { $0.isBefore($1) }) {
            guard let id = directory.expectedNode(at: address, unknown: unknown.count) else { continue }
            directory.add(id, at: address)
        }
        return directory
    }

    private func addNodes(to cluster: inout ObservedCluster, _ directory: NodeDirectory) {
        for address in Set(links.keys.flatMap { [$0.route.from, $0.route.to] }).sorted(by: { $1.isBefore($0) }) {
            guard let id = directory.node(at: address) else { continue }
            var node = nodes[id] ?? ObservedCluster.Node(id: id)
            let captured = capture.node(at: address)
            node.isIDCertain = captured?.isNumbered == true
            node.address = address
            node.port = listeningPorts[address]
            node.firstSign = signs[address]?.first
            node.lastSign = signs[address]?.last
            node.lastClosure = signs[address]?.lastClosure
            if let captured, node.isIDCertain {
                node.releases = capture.releases(of: captured)
                node.restartedAt = capture.restarts(of: captured).last
            }
            cluster.nodes[id] = node
        }
    }
}
