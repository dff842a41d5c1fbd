public import BINMessages
public import BINWire

extension ClusterMember {
    public mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from source: PacketSource, at now: Instant) {
        self.now = now
        do throws(Refusal) {
            guard isStarted, isEnabled else { throw Refusal(.selfDisabled) }
            guard header.framing == dialect.framing else { throw Refusal(.wrongFraming) }
            try take(open(bytes, header), source)
        } catch {
            var refusal = error
            refusal.address = source.address
            note(refusal)
        }
        settle()
    }

    @_lifetime(copy bytes)
    private func open(_ bytes: RawSpan, _ header: PacketHeader) throws(Refusal) -> OpenedPacket {
        do throws(WireError) {
            return try OpenedPacket(bytes, header)
        } catch {
            throw Refusal(.malformed, wire: error)
        }
    }

    private mutating func take(_ packet: OpenedPacket, _ source: PacketSource) throws(Refusal) {
        if dialect.layout == nil {
            try takeWithoutCluster(packet, source)
        } else if packet.routing == nil {
            try takeInternal(packet, source)
        } else if packet.belongsToCluster {
            try takeExtra(packet, source)
        } else if packet.routing?.destinationCluster != nil {
            try takeBridged(packet, source)
        } else if try admitRouted(packet, source) != nil {
            try deliver(packet)
        }
    }

    /// Checks that a packet comes from a known node and an address that may send it (CL-19, CL-20).
    /// - Parameter directly: whether the packet must come from the node itself, without being relayed.
    /// - Returns: the index of the source node in ``table``.
    mutating func admit(_ packet: OpenedPacket, _ source: PacketSource, directly: Bool) throws(Refusal) -> Int {
        let id = try node(of: packet)
        guard packet.cluster ?? configuration.cluster == configuration.cluster else {
            throw Refusal(.wrongCluster, node: id)
        }
        guard id > 0 else { throw Refusal(.badID) }
        guard id != configuration.node else { throw Refusal(.ownID, node: id) }
        guard let index = table.index(of: id) else { throw Refusal(.unknownNode, node: id) }
        let isItself = table[index].addresses.contains(source.address)
        guard isItself || (!directly && table.contains(source.address)) else { throw Refusal(.wrongAddress, node: id) }
        guard table[index].isEnabled else { throw Refusal(.disabledNode, node: id) }
        if isItself { table[index].link.noteReceived(at: now) }
        noteSignOfLife(index)
        return index
    }

    private func node(of packet: OpenedPacket) throws(Refusal) -> Int32 {
        guard let node = packet.node else {
            throw Refusal(.malformed, wire: WireError(.integerPastEnd, at: packet.bytes.byteCount))
        }
        return node
    }

    /// Checks the path of a flooded packet. It must begin with the source node and must not contain this node.
    func checkPath(_ path: [Int32], of id: Int32) throws(Refusal) {
        guard path.first == id, !path.contains(configuration.node), path.allSatisfy({ $0 > 0 }) else {
            throw Refusal(.badPath, node: id)
        }
    }

    func decode<Body: Message>(
        _ type: Body.Type, _ packet: OpenedPacket, _ layout: ClustererLayout
    ) throws(Refusal) -> Body where Body.Layout == ClustererLayout {
        do throws(WireError) {
            return try Body(decoding: packet, in: layout)
        } catch {
            throw Refusal(.malformed, node: packet.node ?? 0, wire: error)
        }
    }

    /// Checks the certificate of a connection on which a packet arrived, and refuses the packet if necessary. Call this
    /// before ``receive(_:_:from:at:)``.
    ///
    /// A certificate that names nodes is valid only for the addresses of these nodes. Certificates of servers often name
    /// none, and are then valid for all nodes.
    /// - Parameter nodes: the nodes that the certificate names.
    /// - Returns: false if the packet must be dropped.
    package mutating func checkCertificate(naming nodes: Set<Int32>, of source: PacketSource, at now: Instant) -> Bool {
        guard !nodes.isEmpty else { return true }
        let known = table.nodes.filter { $0.addresses.contains(source.address) }.map(\.id)
        guard let first = known.first, nodes.isDisjoint(with: known) else { return true }
        self.now = now
        note(Refusal(.wrongCertificate, node: first))
        return false
    }

    // MARK: Links and topology

    private mutating func takeInternal(_ packet: OpenedPacket, _ source: PacketSource) throws(Refusal) {
        let id = try node(of: packet)
        if try takeJoin(packet, id, source) { return }
        let dialect = table.index(of: id).map { table[$0].dialect } ?? dialect
        let kind = dialect.messages.kind(of: packet)
        let introduces = kind == .ping || kind == .nodeDescription
        guard let index = table.index(of: id), !introduces || !mayIntroduceItself(id, from: source) else {
            return try takeFromStranger(packet, id, source)
        }
        guard let layout = dialect.layout else { throw Refusal(.unknownType, node: id) }
        let isFlooded =
            switch kind {
            case .linkStateUpdate, .fullTopologyUpdate, .capabilityUpdate, .nodeDescription: true
            default: false
            }
        _ = try admit(packet, source, directly: !isFlooded)
        switch kind {
        case .ping:
            let ping = try decode(Ping.self, packet, layout)
            askForDescription(index, answering: source)
            takePing(ping, index, source)
        case .pong:
            let pong = try decode(Pong.self, packet, layout)
            askForDescription(index, answering: nil)
            takePong(pong, index)
        case .linkStateUpdate:
            if let stale = staleness(table[index].linkRule, packet, layout) { throw stale }
            let update = try decode(LinkStateUpdate.self, packet, layout)
            try checkPath(update.path.nodes, of: id)
            if update.neighbour == configuration.node, table.onlyNode(at: source.address) == id {
                table[index].hasLeft = update.state == 1
            }
            try takeLinkState(update, index, packet.bytes)
        case .fullTopologyUpdate:
            if let stale = staleness(table[index].topologyRule, packet, layout) { throw stale }
            let update = try decode(FullTopologyUpdate.self, packet, layout)
            try checkPath(update.path.nodes, of: id)
            try takeTopology(update, index, packet.bytes)
        case .capabilityUpdate:
            let stale = layout.hasSequencedCapabilities ? staleness(table[index].capabilityRule, packet, layout) : nil
            // Even an outdated update gets the requested reply, if it comes directly from the neighbour.
            if let stale, !table[index].addresses.contains(source.address) { throw stale }
            let update = try decode(CapabilityUpdate.self, packet, layout)
            try checkPath(update.path.nodes, of: id)
            noteSharers(in: update, packet.bytes, of: index, from: source)
            if let stale {
                takeUnknownCapabilities(update, index, packet)
                replyIfAsked(update, index)
                throw stale
            }
            try takeCapabilities(update, index, packet)
        case .unknownID:
            _ = try decode(UnknownID.self, packet, layout)
            try takeUnknownID(index)
        case .nodeDescription:
            guard let description = try? decode(NodeDescription.self, packet, layout) else { return }
            table[index].isDescribed = true
            takeSite(description.properties, of: index, packet.bytes)
        default: throw Refusal(.unknownType, node: id)
        }
    }

    private mutating func takeFromStranger(_ packet: OpenedPacket, _ id: Int32, _ source: PacketSource) throws(Refusal)
    {
        guard let layout = dialect.layout else { throw Refusal(.unknownNode, node: id) }
        try checkStranger(id, packet.cluster ?? 0)
        switch dialect.messages.kind(of: packet) {
        case .ping:
            _ = try decode(Ping.self, packet, layout)
            try takeStranger(id, source)
        case .nodeDescription:
            let description = try decode(NodeDescription.self, packet, layout)
            let path = description.path
            try takeIntroduction(
                description.origin, description.properties, path, packet.bytes, source, isItself: path.nodes.count == 1)
            flood(packet.bytes, path: path.nodes)
        default: throw Refusal(.unknownNode, node: id)
        }
    }

    /// Checks the sequence number before decoding the update, because flooding delivers each update several times.
    /// - Returns: the reason to refuse the update; nil if it is new.
    private func staleness(_ rule: SequenceRule, _ packet: OpenedPacket, _ layout: ClustererLayout) -> Refusal? {
        // A packet that is too short for sequence number and time is refused later, when it is decoded.
        guard packet.body.count >= 16 else { return nil }
        let start = packet.body.lowerBound
        let sequence = Int32(bitPattern: packet.bytes.uint32(uncheckedAt: start + 8))
        let timestamp = layout > .a ? Int32(bitPattern: packet.bytes.uint32(uncheckedAt: start + 12)) : 0
        return rule.accepts(sequence, timestamp, at: now) ? nil : Refusal(.staleUpdate, node: packet.node ?? 0)
    }

    // MARK: Packets of modules

    /// Checks a packet that has a routing trailer, and relays it if it is addressed to another node.
    /// - Returns: the index of the source node; nil if the packet was relayed.
    mutating func admitRouted(_ packet: OpenedPacket, _ source: PacketSource) throws(Refusal) -> Int? {
        let index = try admit(packet, source, directly: false)
        table[index].hasLeft = false
        reviveLink(index)
        // A busy server keeps its link through a cut, and then sends data but no PING (CL-85).
        if table.missesLinkBack(at: index), table[index].resetUntil <= now.nanoseconds,
            table.onlyNode(at: source.address) == packet.node
        {
            noteLinkBack(index, isUp: true)
        }
        guard packet.routing?.destination == configuration.node else {
            try relay(packet, source)
            return nil
        }
        return index
    }

    /// Delivers a packet to its handler, or holds it back while its capability is being synced.
    mutating func deliver(_ packet: OpenedPacket) throws(Refusal) {
        let source = packet.node ?? 0
        let own = ownCapability(packet.capability)
        if let own, capabilities[own].isDisabled { throw Refusal(.disabledCapability, node: source) }
        let delivery = Delivery(
            packet: packet.bytes.array, header: packet.header, body: packet.body, source: source,
            cluster: packet.cluster ?? configuration.cluster, isBridged: packet.routing?.destinationCluster != nil)
        if let own, capabilities[own].holdsBack {
            hold(delivery, at: own)
        } else {
            actions.append(.deliver(delivery))
        }
    }

    func ownCapability(_ name: RawSpan) -> Int? { capabilities.firstIndex { $0.name.isEqual(to: name) } }

    /// Processes a packet of release 2.2, which names the source node but no cluster (CL-3, CL-5).
    private mutating func takeWithoutCluster(_ packet: OpenedPacket, _ source: PacketSource) throws(Refusal) {
        let index = try admit(packet, source, directly: true)
        if let own = ownCapability(packet.capability), let limit = capabilities[own].configuration.silenceLimit,
            !table[index].isHeard(capabilities[own].name, limit: limit, at: now)
        {
            throw Refusal(.silentNode, node: table[index].id)
        }
        try deliver(packet)
    }
}
