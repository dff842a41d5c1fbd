import BINCapture
package import BINWire

extension ClusterObserver {
    /// Returns the observations so far; nil before the first packet of a cluster (2.3 and later).
    public func cluster() -> ObservedCluster? { links.isEmpty ? nil : observations() }

    /// Returns the observations, even if no connection has come about; nil before the first packet or attempt to connect.
    /// - Parameters:
    ///   - known: the nodes at addresses that other sources name.
    ///   - local: the node of the recording host. It makes the attempts that come from unknown addresses.
    package func observations(knowing known: [IPAddress: Int32] = [:], around local: Int32? = nil) -> ObservedCluster? {
        guard let first = capture.firstTime ?? signs.values.first?.first, case let last = capture.lastTime ?? first
        else { return nil }
        // A failed connection may be the last event.
        let end = signs.values.reduce(last) { max($0, $1.last) }
        let start = signs.values.reduce(first) { min($0, $1.first) }
        var cluster = ObservedCluster(period: start...end)
        let directory = directory(known, local)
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
        (cluster.roles, cluster.standbys) = (roles.dictionary, standbys)
        cluster.detours = detours.dictionary
        cluster.syncs = syncs.sorted { ($0.key.requester, $0.key.capability) < ($1.key.requester, $1.key.capability) }
            .map(\.value)
        cluster.tags = tags
        cluster.pipes = pipes.limits
        cluster.prematureRemovals = registrations?.removals ?? []
        cluster.missedChanges = broadcasts.missedChanges
        cluster.misreadings = misreadings
        cluster.unusualRecords = unusual.records { _ in true }
        (cluster.isCaptured, cluster.isHealed) = (true, hasRepairs)
        cluster.coverage = coverage(directory)
        (cluster.sharedIDs, cluster.translations, cluster.owners) = (claims.shared, claims.translations, owners)
        cluster.unansweredRoutes = unansweredRoutes(directory, at: end)
        (cluster.calls, cluster.overloadedPipes, cluster.gateways) = (calls, pipes.overloads, gateways)
        cluster.settings = pipes.addingAlgorithms(to: settings)
        return cluster
    }

    private func unansweredRoutes(_ directory: NodeDirectory, at end: CaptureTime) -> [UnansweredRoute] {
        func isSame(_ one: IPAddress, _ other: IPAddress) -> Bool {
            one == other || directory.node(at: one).map { $0 == directory.node(at: other) } == true
        }
        // A host may ping in several clusters. The lowest one stands for all.
        var routes: Set<Route> = []
        let silent = links.filter { $1.missesPong(at: end) && $0.route.from != $0.route.to }
            .sorted { $0.key.cluster < $1.key.cluster }.filter { routes.insert($0.key.route).inserted }
        return silent.prefix(64).compactMap { key, link in
            // A node can send from one address, and get its answers at another.
            let sent = links.filter { $0.key.cluster == key.cluster && isSame($0.key.route.from, key.route.to) }
            var back = sent.filter { isSame($0.key.route.to, key.route.from) }
            guard let pings = link.unanswered,
                !back.contains(where: { $0.value.lastPong.map { $0 > pings.first } == true })
            else { return nil }
            // Its PONGs then answer PINGs that went to an address of which no packet comes.
            if back.isEmpty, link.lastPong != nil { back = sent.filter { directory.node(at: $0.key.route.to) == nil } }
            return UnansweredRoute(
                source: key.route.from, destination: key.route.to, pings: pings,
                from: directory.node(at: key.route.from),
                to: directory.node(at: key.route.to),
                listed: back.first { $0.key.route.to != key.route.from }?.key.route.to)
        }
    }

    private func addConnections(to cluster: inout ObservedCluster, _ directory: NodeDirectory) {
        let end = cluster.end
        let services = connections.map { (key: $0.key, value: $0.value.aged(to: end)) }.sorted { one, other in
            let (left, right) = (one.key.route, other.key.route)
            if left.to != right.to { return left.to.isBefore(right.to) }
            return one.key.port == other.key.port ? left.from.isBefore(right.from) : one.key.port < other.key.port
        }
        var strays: [ObservedCluster.StrayConnections] = []
        let hosts = Set(links.keys.flatMap { [$0.route.from, $0.route.to] })
        for (service, state) in services {
            let (client, server) = (service.route.from, service.route.to)
            if hosts.isEmpty
                || hosts.contains(client)
                    && (service.port == 0 || ports.isEmpty || ports.contains(service.port) || hosts.contains(server))
                || directory.node(at: client) != nil
            {
                cluster.paths.append(
                    ConnectionPath(
                        client: client, server: IPEndpoint(server, port: service.port), state: state,
                        from: directory.node(at: client),
                        to: directory.node(at: server)))
            }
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
    private func directory(_ known: [IPAddress: Int32], _ local: Int32?) -> NodeDirectory {
        let addresses = Set(links.keys.flatMap { [$0.route.from, $0.route.to] })
        let nodes = addresses.compactMap { address in
            capture.node(at: address).flatMap { $0.isNumbered ? (address, $0.id) : nil }
        }
        var certain = Dictionary(nodes) { first, _ in first }.merging(known) { own, _ in own }
        for service in connections.keys where service.port != 0 && known[service.route.to].map({ $0 != local }) == true
        {
            certain[service.route.from] = certain[service.route.from] ?? local
        }
        var directory = NodeDirectory(certain: certain, mentioned: described)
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
            node.clockOffset = node.likeliestClockOffset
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
