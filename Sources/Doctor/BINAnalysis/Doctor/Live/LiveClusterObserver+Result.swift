import BINMessages
import BINReplica
import BINWire
import ManagementProtocol
import ServerFacts

extension LiveClusterObserver {
    /// Returns the cluster as observed so far.
    package func cluster() -> ObservedCluster {
        var cluster = ObservedCluster(period: start...max(start, now))
        let traffic = local == nil ? nil : packets.observations(knowing: addresses, around: local?.node)
        if let traffic { add(traffic, to: &cluster) }
        cluster.links[clusterID] = cluster.links[clusterID] ?? [:]
        for (id, known) in nodes where id != node { cluster.nodes[id] = completed(known, traffic) }
        cluster.roles = packets.roles.dictionary
        // While a named node runs, its packets show whether it is a guest.
        for id in namedNodes where !(nodes[id]?.isRunning(at: now) ?? false) { cluster.roles[id] = .server }
        cluster.pipes = packets.pipes.limits.mapValues { $0.filter { $0.key != node } }
        cluster.overloadedPipes = packets.pipes.overloads
        (cluster.gateways, cluster.calls) = (packets.gateways, packets.calls)
        (cluster.settings, cluster.owners) = (packets.pipes.addingAlgorithms(to: packets.settings), packets.owners)
        cluster.prematureRemovals = packets.registrations?.removals ?? []
        // An agent reads all records of its server. Otherwise, a record counts for a while after its latest packet.
        cluster.unusualRecords = live.unusualRecords
        if lastingDifferences == nil {
            cluster.unusualRecords.merge(packets.unusual.records { now.seconds(since: $0) < Self.outageMemory })
        }
        cluster.misreadings = misreadings(among: cluster.nodes)
        (cluster.live, cluster.isHealed, cluster.id) = (live, isHealed, clusterID)
        cluster.live.differences += lastingDifferences ?? []
        cluster.live.hasAgents = lastingDifferences != nil
        for id in namedGuests.union(rowsOfGuests) where cluster.roles[id] != .server { cluster.roles[id] = .observer }
        for id in Set(live.servers.keys).union(live.silences.keys) { cluster.roles[id] = .server }
        cluster.standbys = packets.standbys.subtracting(live.servers.keys).subtracting(live.silences.keys)
        cluster.configurations = live.examined.sorted { $0.key < $1.key }.compactMap { id, server in
            var settings = server.latest.settings
            if settings?.node == nil { settings?.name(id) }
            return settings
        }
        if let local, live.servers[local.node] != nil {
            (cluster.live.localNode, cluster.live.stalls) = (local.node, local.stalls(at: now))
            cluster.live.reached[local.node] = local.reached(at: now)
            cluster.nodes[local.node]?.clockOffset = 0
        }
        return cluster
    }

    /// Returns the misreadings between other nodes that have not changed their releases since.
    private func misreadings(among nodes: [Int32: ObservedCluster.Node]) -> [ObservedCluster.Misreading] {
        func runs(_ id: Int32, _ releases: ReleaseSet) -> Bool {
            id != node && nodes[id]?.releases.overlaps(releases) != false
        }
        return packets.misreadings.filter {
            runs($0.message.sender, $0.message.senderReleases) && runs($0.message.receiver, $0.message.receiverReleases)
        }
    }

    /// The nodes on loopback addresses in a cluster of several machines. Other machines cannot reach them, so they are no servers.
    private var rowsOfGuests: [Int32] {
        let areLocal = live.servers.values.flatMap(\.urls).map {
            ($0.key, IPAddress($0.value.host)?.isLoopback == true)
        }
        return areLocal.contains { !$0.1 } ? areLocal.filter(\.1).map(\.0) : []
    }

    /// Adds what a capture of the local server would show, except where other sources know the present better.
    private func add(_ traffic: ObservedCluster, to cluster: inout ObservedCluster) {
        func isListed(_ pair: NodePair) -> Bool { nodes[pair.from] != nil && nodes[pair.to] != nil }
        cluster.links = traffic.links.mapValues { links in
            links.filter { isListed($0.key) }.mapValues { link in
                var link = link
                link.outages.removeAll { now.seconds(since: $0.upperBound) > Self.outageMemory }
                return link
            }
        }
        (cluster.connections, cluster.detours) = (
            traffic.connections.filter { isListed($0.key) }, traffic.detours.filter { isListed($0.key) }
        )
        // The server has stopped trying a node that it no longer lists, so no later packet would end such a failure.
        func isRetired(_ id: Int32?) -> Bool { id.map { nodes[$0] == nil } ?? false }
        cluster.paths = traffic.paths.filter { !isRetired($0.to) }
        cluster.unansweredRoutes = traffic.unansweredRoutes.filter { route in
            !isRetired(route.to) && (!isRetired(route.from) || now.seconds(since: route.pings.last) < Self.outageMemory)
        }
        (cluster.sharedIDs, cluster.translations) = (traffic.sharedIDs, traffic.translations)
        // Agents compare tags and records all the time.
        guard lastingDifferences == nil else { return }
        (cluster.syncs, cluster.missedChanges) = (traffic.syncs, traffic.missedChanges)
        if live.servers.count < 2 { cluster.tags = traffic.tags }
    }

    /// The time for which a pause of a node counts, in seconds.
    private static let outageMemory = 120.0

    private func completed(_ known: ObservedCluster.Node, _ traffic: ObservedCluster?) -> ObservedCluster.Node {
        var node = known
        let (id, captured) = (known.id, traffic?.nodes[known.id])
        if let seen = packets.nodes[id] {
            (node.aors, node.dialogSockets, node.starts, node.sent) = (
                seen.aors, seen.dialogSockets, seen.starts, seen.sent
            )
            node.runs = seen.runs
            // One update that a cut has delayed looks like a slow clock. The agent on a slow host sees fast peers instead.
            let isDoubtful = lastingDifferences != nil && seen.clockOffset ?? 0 < -2
            node.clockOffset = isDoubtful ? seen.clock.offset : seen.likeliestClockOffset
            // A node without a management interface announces its capabilities when a link comes up.
            if live.isPassive, live.servers[id] == nil, !live.hasReported.contains(id) {
                (node.capabilities, node.hasAnnouncedAll) = (seen.capabilities, seen.hasAnnouncedAll)
                (node.lastChanges, node.clusters) = (seen.lastChanges, seen.clusters)
            }
        }
        (node.address, node.port) = (node.address ?? captured?.address, node.port ?? captured?.port)
        (node.lastClosure, node.restartedAt) = (captured?.lastClosure, captured?.restartedAt)
        if live.isPassive {
            // The word of other servers holds until the traffic contradicts it (CL-88).
            let isDoubted = live.servers[id] == nil && traffic?.fails(toReach: id) == true
            node.lastSign =
                isDoubted
                ? captured?.lastSign
                : live.unreached[id] == nil ? now : [node.lastSign, captured?.lastSign].compactMap(\.self).max()
            if live.servers[id] != nil { node.hasAnnouncedAll = true }
        }
        node.dialogSockets.merge(dialogSockets[id] ?? [:]) { own, _ in own }
        node.releases = packets.capture.releases(of: CapturedNode(id: id))
        if let release = live.servers[id]?.release, release.treatedAs != nil { node.releases = ReleaseSet(release) }
        return node
    }
}
