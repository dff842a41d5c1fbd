import BINMessages
import BINWire

// Messages about the links between nodes (Spec/clusterer.md, LS_UPDATE and FULL_TOP_UPDATE).

extension ClusterMember {
    mutating func announceLink(_ index: Int, isUp: Bool) {
        guard reportsLinks else { return }
        announceLink(index, isUp: isUp, to: table.indices.filter { $0 != index && table[$0].isNeighbour })
    }

    /// - Parameter path: the nodes to which the receivers do not forward the update, beginning with this node.
    mutating func announceLink(_ index: Int, isUp: Bool, to receivers: [Int], path: FloodPath? = nil) {
        // The first update after a start must have number 0 (CL-21), so unsent updates must not use up numbers.
        guard !receivers.isEmpty else { return }
        linkSequence &+= 1
        var update = LinkStateUpdate()
        update.origin = origin
        update.timestamp = now.timestamp
        update.neighbour = table[index].id
        update.state = isUp ? 0 : 1
        update.path = path ?? ownPath
        for receiver in receivers {
            // A receiver that gets no 0 keeps the number of an earlier run, and ignores the update (CL-23).
            update.sequence = path != nil && !table[receiver].hasLinkNumber ? 0 : linkSequence
            table[receiver].hasLinkNumber = true
            send(update, to: receiver)
        }
        // The receivers pass it on to all others.
        if path == nil { for other in table.indices { table[other].hasLinkNumber = true } }
    }

    /// Sends a neighbour the links of all nodes, and a description of each node that is not in `knows` (CL-7).
    mutating func sendTopology(to index: Int, knows: [Int32]) {
        topologySequence &+= 1
        var update = FullTopologyUpdate()
        update.origin = origin
        update.sequence = topologySequence
        update.timestamp = now.timestamp
        update.path = ownPath
        var own = TopologyNode()
        own.node = configuration.node
        own.sequence = linkSequence
        // A node with a single peer is a dead end, so that link attracts no route.
        if reportsLinks || (table.count == 1 && !configuration.discoversNodes && !configuration.sharesID) {
            own.neighbours = table.nodes.filter(\.isNeighbour).map(\.id)
        }
        update.nodes = [own]
        let ownOnly = update
        let known = SortedIDs(knows)
        var texts = TextArena()
        // A brief observer knows less than the servers. They would store its mistakes, such as a wrong node ID.
        for node in table.nodes where reportsLinks && node.id != table[index].id {
            var record = TopologyNode()
            record.node = node.id
            record.hasDescription = known.contains(node.id) ? 0 : 1
            if record.hasDescription == 1 {
                record.description = NodeProperties(node.url, node.sipAddress, node.priority, node.pingRetries, &texts)
            }
            record.sequence = node.linkRule.sequence
            record.timestamp = node.linkRule.timestamp
            record.neighbours = node.neighbours.ids
            // In release 2.3, the record of a node also lists its link to this node (CL-7).
            if dialect.layout == .a, node.isNeighbour { record.neighbours.append(configuration.node) }
            update.nodes.append(record)
        }
        // The topology of over a hundred nodes may not fit into a packet. Then sends only this node's links (CL-76).
        if !send(update, texts: texts.bytes, to: index) { send(ownOnly, to: index) }
    }

    // MARK: Receiving

    mutating func takeLinkState(_ update: LinkStateUpdate, _ index: Int, _ packet: RawSpan) throws(Refusal) {
        let source = table[index].id
        guard update.state == 0 || update.state == 1, update.neighbour != source else {
            throw Refusal(.malformed, node: source)
        }
        let isUp = update.state == 0
        if update.neighbour == configuration.node {
            table[index].linkRule.store(update.sequence, update.timestamp, at: now)
            try linkReported(by: index, isUp: isUp)
        } else {
            guard let other = table.index(of: update.neighbour) else {
                if !isUp {
                    table[index].strangers.remove(update.neighbour)
                } else if update.neighbour > 0, table[index].strangers.ids.count < Int(ClustererLimits.nodes) {
                    table[index].strangers.insert(update.neighbour)
                }
                throw Refusal(.namesUnknownNode, node: source)
            }
            table[index].linkRule.store(update.sequence, update.timestamp, at: now)
            setLink(index, to: update.neighbour, isUp)
            if dialect.layout == .a { setLink(other, to: source, isUp) }
        }
        flood(packet, path: update.path.nodes)
    }

    private mutating func setLink(_ index: Int, to id: Int32, _ isUp: Bool) {
        if isUp ? table[index].neighbours.insert(id) : table[index].neighbours.remove(id) { routesAreStale = true }
    }

    /// Processes a neighbour's report on the state of its link to this node.
    private mutating func linkReported(by index: Int, isUp: Bool) throws(Refusal) {
        noteLinkBack(index, isUp: isUp)
        if !isUp { noteSignOfLife(index) }
        switch table[index].link.state {
        case .down where isUp: reviveLink(index)
        case .up where !isUp:
            // Without a limit, a peer could keep a healthy link down by reporting it as down again and again (RX-12).
            guard table[index].flapLimit.allows(at: now) else {
                // Refuses the report without throwing, so that the update is still forwarded to the other nodes.
                note(Refusal(.rateLimited, node: table[index].id))
                return
            }
            restartLink(index)
        default: break
        }
    }

    mutating func takeTopology(_ update: FullTopologyUpdate, _ index: Int, _ packet: RawSpan) throws(Refusal) {
        let source = table[index].id
        // Checks the complete update before applying any part of it (RX-7).
        for record in update.nodes {
            guard record.node > 0, record.neighbours.allSatisfy({ $0 > 0 }) else { throw Refusal(.badID, node: source) }
        }
        table[index].topologyRule.store(update.sequence, update.timestamp, at: now)
        addDescribed(update.nodes, packet, source)
        for record in update.nodes where record.node != configuration.node {
            apply(record, of: source, sentAt: update.timestamp)
        }
        flood(packet, path: update.path.nodes)
    }

    private mutating func addDescribed(_ records: [TopologyNode], _ packet: RawSpan, _ source: Int32) {
        for record in records where record.hasDescription != 0 && record.node != configuration.node {
            if let index = table.index(of: record.node) { takeSite(record.description, of: index, packet) }
            guard configuration.discoversNodes, table.index(of: record.node) == nil else { continue }
            do throws(Refusal) {
                try addNode(record.node, record.description, packet, source)
            } catch {
                note(error)
            }
        }
    }

    /// Replaces the known links of a node by those in a topology update, unless the update is outdated.
    private mutating func apply(_ record: TopologyNode, of source: Int32, sentAt timestamp: Int32) {
        guard let index = table.index(of: record.node) else { return }
        if record.node == source {
            noteLinkBack(index, isUp: record.neighbours.contains(configuration.node))
            // True if a newer update about a single link arrived before this topology update.
            let isOvertaken =
                table[index].linkRule.timestamp >= timestamp
                && !table[index].linkRule.accepts(record.sequence, timestamp, at: now)
                && table[index].linkRule.sequence != record.sequence
            guard !isOvertaken else { return }
            table[index].linkRule.store(record.sequence, timestamp, at: now)
            table[index].strangers = SortedIDs(
                record.neighbours.filter { $0 != configuration.node && table.index(of: $0) == nil })
        } else {
            guard table[index].linkRule.accepts(record.sequence, record.timestamp, at: now) else { return }
            table[index].linkRule.store(record.sequence, record.timestamp, at: now)
        }
        if record.neighbours.contains(configuration.node) { reviveLink(index) }
        // Records of other nodes omit their links to the sender (CL-7), so the known state of these links is kept.
        var links = SortedIDs(
            record.neighbours.filter { $0 != configuration.node && $0 != record.node && table.index(of: $0) != nil })
        if record.node != source, dialect.layout != .a, table[index].neighbours.contains(source) {
            links.insert(source)
        }
        guard links != table[index].neighbours else { return }
        table[index].neighbours = links
        routesAreStale = true
    }

    // MARK: Flooding

    /// Forwards a flooded packet to each neighbour that has not received it yet (CL-25, CL-26).
    /// - Parameter path: the nodes that the packet has passed, as listed in its last field (RX-5).
    mutating func flood(_ packet: RawSpan, path: [Int32]) {
        guard path.count < Int(ClustererLimits.path), packet.byteCount + 4 <= dialect.maximumLength else { return }
        let receivers = table.nodes.filter { $0.isNeighbour && !path.contains($0.id) }
        guard !receivers.isEmpty else { return }
        var bytes = packet.array
        let pathOffset = bytes.count - 4 * path.count - 4
        bytes.store(littleEndian: Int32(path.count + 1), at: pathOffset)
        bytes.append(littleEndian: configuration.node)
        bytes.store(littleEndian: Int32(bytes.count), at: 4)
        for receiver in receivers { actions.append(.send(bytes, to: receiver.id)) }
    }

    /// Forwards a flooded packet, and clears its last flag, which is meant only for the first receiver.
    mutating func floodWithoutMark(_ packet: RawSpan, path: [Int32]) {
        var bytes = packet.array
        let markOffset = bytes.count - 4 * path.count - 8
        guard markOffset >= 0 else { return }
        bytes.store(littleEndian: Int32(0), at: markOffset)
        unsafe flood(bytes.span.bytes, path: path)
    }
}
