package import BINMessages
package import BINWire

// The capabilities that nodes announce (Spec/clusterer.md, CAP_UPDATE).

extension ClusterMember {
    /// Sends a neighbour the capabilities of all known nodes, those of this node first (CL-9).
    mutating func sendCapabilities(to index: Int, requiresReply: Bool) {
        var texts = TextArena()
        let own = announcement
        let ownOnly = own.isEmpty ? [] : [record(of: configuration.node, own, &texts)]
        var nodes = ownOnly
        for node in table.nodes where reportsLinks && node.id != table[index].id && !node.capabilities.isEmpty {
            // A server would sync from a node that is called synced, also if it has come back empty (CL-89).
            guard node.hasCurrentCapabilities, !node.mayHaveRestarted else { continue }
            nodes.append(record(of: node.id, node.capabilities.map { ($0.name, $0.isSynced) }, &texts))
        }
        guard !nodes.isEmpty || requiresReply, table[index].dialect.layout != .a else { return }
        var update = capabilityUpdate(nodes)
        update.requiresReply = requiresReply ? 1 : 0
        guard !send(update, texts: texts.bytes, to: index), !ownOnly.isEmpty else { return }
        update.nodes = ownOnly
        send(update, texts: texts.bytes, to: index)
    }

    /// Tells all neighbours whether this node can provide the data of a capability.
    mutating func announce(_ capability: Int) {
        let own = capabilities[capability]
        guard own.configuration.isAnnounced else { return }
        if !configuration.takesPings, own.name == GuestMark.contacts { return announceAll() }
        announce([(own.name, own.announcedState)])
    }

    /// Tells all neighbours the state of another node's capability, as servers do when they pass it on.
    package mutating func report(_ name: WireName, isSynced: Bool, of node: Int32, at now: Instant) {
        self.now = now
        announce([(name, isSynced)], of: node)
    }

    mutating func announce(_ states: [(name: WireName, isSynced: Bool)], of node: Int32? = nil) {
        guard dialect.layout != .a, dialect.layout != nil else { return }
        let neighbours = table.indices.filter { table[$0].isNeighbour }
        guard !neighbours.isEmpty else { return }
        var texts = TextArena()
        let update = capabilityUpdate([record(of: node ?? configuration.node, states, &texts)])
        for index in neighbours { send(update, texts: texts.bytes, to: index) }
    }

    private func record(
        of node: Int32, _ capabilities: [(name: WireName, isSynced: Bool)], _ texts: inout TextArena
    ) -> NodeCapabilities {
        var record = NodeCapabilities()
        record.node = node
        for capability in capabilities {
            var state = CapabilityState()
            state.capability = texts.add(capability.name.bytes)
            state.state = capability.isSynced ? 1 : 0
            record.capabilities.append(state)
        }
        return record
    }

    private mutating func capabilityUpdate(_ nodes: [NodeCapabilities]) -> CapabilityUpdate {
        capabilitySequence &+= 1
        var update = CapabilityUpdate()
        update.origin = origin
        update.sequence = capabilitySequence
        update.timestamp = now.timestamp
        update.nodes = nodes
        // Other members with this id send higher numbers. A flooded 0 would meet them, and circle for minutes (CL-93).
        update.path = configuration.sharesID && capabilitySequence == 0 ? .unforwarded(from: origin.source) : ownPath
        return update
    }

    mutating func takeCapabilities(_ update: CapabilityUpdate, _ index: Int, _ opened: OpenedPacket) throws(Refusal) {
        let packet = opened.bytes
        let source = table[index].id
        let isSequenced = table[index].dialect.layout?.hasSequencedCapabilities ?? true
        if !isSequenced {
            // Old releases do not number updates. Two updates are equal if all bytes before the reply flag are equal.
            let end = packet.byteCount - 4 * update.path.nodes.count - 8
            let isNew = end > opened.body.lowerBound && flooded.allows(packet.extracting(0..<end).digest, at: now)
            guard isNew || update.path.isDirect else { throw Refusal(.staleUpdate, node: source) }
            guard isNew else {
                // When a link comes up again, the neighbour repeats its last update and still expects a reply.
                takeUnknownCapabilities(update, index, opened)
                replyIfAsked(update, index)
                return
            }
        }
        let read = try Self.capabilities(in: update, opened, of: source)
        if isSequenced {
            table[index].capabilityRule.store(update.sequence, update.timestamp, at: now)
            // Number 0 marks the first update after a restart (CL-21). Earlier capabilities no longer apply.
            if update.sequence == 0 { (table[index].capabilities, table[index].acceptsEnvelopes) = ([], false) }
        }
        var namesStranger = false
        for (id, name, isSynced) in read where id != configuration.node {
            guard let other = table.index(of: id) else {
                namesStranger = true
                continue
            }
            // What a node announced itself takes precedence over what other nodes report about it.
            guard id == source || table[other].isReachable && !table[other].announcesItself else { continue }
            if id == source { (table[other].announcesItself, table[other].mayHaveRestarted) = (true, false) }
            // A forwarded update may be older than the link.
            if id == source, name == .envelopes, update.path.isDirect || !isSynced {
                table[other].acceptsEnvelopes = isSynced
            }
            switch table[other].announce(name, isSynced: isSynced) {
            case true?: actions.append(.event(.capabilityChanged(node: id, name, isSynced: isSynced)))
            case false?: break
            case nil: note(Refusal(.tooManyCapabilities, node: source))
            }
        }
        updateAnnouncement()
        replyIfAsked(update, index)
        requestPendingSyncs()
        // Like OpenSIPS, does not forward an update that names an unknown node.
        guard !namesStranger else { throw Refusal(.namesUnknownNode, node: source) }
        floodWithoutMark(packet, path: update.path.nodes)
    }

    /// Takes the capabilities that a server lists as synced. The update at the end of its sync can get lost for good (CL-23).
    ///
    /// Request each list after the former one has arrived: the first one may be older than a restart, but not the second.
    package mutating func noteListing(of id: Int32, synced: [WireName], at now: Instant) {
        self.now = now
        guard let index = table.index(of: id) else { return }
        let missed = table[index].capabilities.filter { !$0.isSynced && synced.contains($0.name) }.map(\.name)
        let confirmed = exchange(&table[index].listedAsSynced, with: missed).filter(missed.contains)
        for name in confirmed where table[index].announce(name, isSynced: true) == true {
            actions.append(.event(.capabilityChanged(node: id, name, isSynced: true)))
        }
        if !confirmed.isEmpty { requestPendingSyncs() }
    }

    /// Takes the capabilities of a neighbour that only an outdated update names. A later update can overtake the full list (CL-23).
    mutating func takeUnknownCapabilities(_ update: CapabilityUpdate, _ index: Int, _ opened: OpenedPacket) {
        let id = table[index].id
        guard update.path.isDirect, table[index].announcesItself else { return }
        for (node, name, isSynced) in (try? Self.capabilities(in: update, opened, of: id)) ?? [] where node == id {
            defer { if name == .envelopes { table[index].acceptsEnvelopes = isSynced && table[index].hasSynced(name) } }
            guard !table[index].capabilities.contains(where: { $0.name == name }),
                table[index].announce(name, isSynced: isSynced) == true
            else { continue }
            actions.append(.event(.capabilityChanged(node: id, name, isSynced: isSynced)))
        }
    }

    private static func capabilities(in update: CapabilityUpdate, _ opened: OpenedPacket, of source: Int32)
        throws(Refusal) -> [(node: Int32, name: WireName, isSynced: Bool)]
    {
        var read: [(node: Int32, name: WireName, isSynced: Bool)] = []
        for record in update.nodes {
            guard record.node > 0 else { throw Refusal(.badID, node: source) }
            for state in record.capabilities {
                guard (1...WireName.maximumLength).contains(Int(state.capability.length)),
                    let name = try? state.capability.bytes(in: opened.bytes)
                else { throw Refusal(.badName, node: source) }
                read.append((record.node, WireName(bytes: name.array), state.state == 1))
            }
        }
        return read
    }

    mutating func replyIfAsked(_ update: CapabilityUpdate, _ index: Int) {
        guard update.requiresReply != 0, update.path.isDirect, table[index].replyLimit.allows(at: now) else {
            return
        }
        sendCapabilities(to: index, requiresReply: false)
    }

    /// Returns the trailer of envelopes for a neighbour; nil if the neighbour must not get any (DX-2).
    package func envelopeRouting(to id: Int32) -> Routing? {
        guard let index = table.index(of: id), table[index].isNeighbour, table[index].acceptsEnvelopes else {
            return nil
        }
        return Routing(cluster: configuration.cluster, source: configuration.node, destination: id)
    }

    /// Call this when the connection to a node has ended. Another program may answer the next one.
    package mutating func forgetEnvelopes(of id: Int32) {
        if let index = table.index(of: id) { table[index].acceptsEnvelopes = false }
    }

    /// Enables or disables a capability of this node. If disabled, its packets are neither sent nor accepted (CL-46).
    package mutating func setCapability(_ name: WireName, isEnabled: Bool, at now: Instant) {
        self.now = now
        guard let index = capabilities.firstIndex(where: { $0.name == name }),
            capabilities[index].isDisabled == isEnabled
        else { return }
        capabilities[index].isDisabled = !isEnabled
        if !isEnabled { stopSync(index) }
        announce(index)
    }

    /// Sets whether this node has all data of a capability. After a sync, this happens automatically.
    package mutating func setSynced(_ name: WireName, _ isSynced: Bool, at now: Instant) {
        self.now = now
        guard let index = capabilities.firstIndex(where: { $0.name == name }) else { return }
        let before = capabilities[index].announcedState
        if isSynced { stopSync(index) }
        capabilities[index].isSynced = isSynced
        if capabilities[index].announcedState != before { announce(index) }
    }

    /// Returns the position of this node among the nodes that share the work of a capability (CL-48).
    /// - Returns: the position, counted from 0, and the number of these nodes, including this one.
    package func workIndex(_ name: WireName) -> (index: Int, count: Int) {
        let others = table.nodes.filter { $0.isReachable && $0.isEnabled && $0.hasSynced(name) }
        return (others.count { $0.id < configuration.node }, others.count + 1)
    }
}

extension WireName {
    package static let envelopes = WireName(Envelope.capability)
}
