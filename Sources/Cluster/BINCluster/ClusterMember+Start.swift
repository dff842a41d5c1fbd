package import BINMessages

// What keeps a member with a shared id out of the start and the stop of a server (GU-13, GU-15).

extension ClusterMember {
    /// Returns the packets that tell a starting server of the routes to this id (GU-13).
    ///
    /// The id then comes up together with the server's first link, while the server still waits for a donor.
    /// - Parameter servers: the nodes that have a link to a member with this id.
    package func routeNotice(through servers: [Int32]) -> [[UInt8]] {
        guard !servers.isEmpty else { return [] }
        // A server without a database ignores an id until it has its description.
        var (description, texts) = (NodeDescription(), TextArena())
        (description.origin, description.properties, description.path) = (origin, ownProperties(&texts), ownPath)
        // Each true update is newer than these numbers, so a running server drops them.
        var topology = FullTopologyUpdate()
        (topology.origin, topology.sequence, topology.timestamp) = (origin, 0, -1)
        topology.path = .unforwarded(from: configuration.node)
        var own = TopologyNode()
        (own.node, own.sequence) = (configuration.node, -1)
        topology.nodes = [own]
        for server in servers {
            var record = TopologyNode()
            (record.node, record.sequence, record.neighbours) = (server, 1, [configuration.node])
            topology.nodes.append(record)
        }
        return [packet(description, texts: texts.bytes, for: dialect), packet(topology, for: dialect)].compactMap(
            \.self)
    }

    /// Sets the nodes that the ``routeNotice(through:)`` names after a restart of the own server.
    package mutating func note(otherServers: [Int32]) { self.otherServers = otherServers }

    /// Call this when a node accepts a connection after it has refused one.
    mutating func noteStart(of index: Int) {
        for packet in routeNotice(through: otherServers) { actions.append(.send(packet, to: table[index].id)) }
    }

    /// Ends the server's link to this member, which then stays down until the server has restarted (GU-15).
    package mutating func unlinkUntilRestart(at now: Instant) {
        setComesUp(false, at: now)
        (self.now, awaitsStop) = (now, true)
        for index in table.indices {
            // The server has stored the numbers of the other members with this id, and accepts only 0 for certain (CL-22).
            table[index].hasLinkNumber = false
            reportLinkDown(to: index)
        }
    }
}
