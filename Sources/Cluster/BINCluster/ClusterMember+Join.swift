import BINMessages

// How new nodes join a cluster of release 2.3 (Spec/clusterer.md, CL-11).

extension ClusterMember {
    mutating func sendJoinRequest(to index: Int) {
        var request = JoinRequest()
        request.origin = origin
        send(request, to: index)
    }

    /// Processes a message of the JOIN handshake. Returns false for all other messages.
    mutating func takeJoin(_ packet: OpenedPacket, _ id: Int32, _ source: PacketSource) throws(Refusal) -> Bool {
        switch dialect.messages.kind(of: packet) {
        case .joinRequest:
            _ = try decode(JoinRequest.self, packet, .a)
            try checkStranger(id, packet.cluster ?? 0)
            guard strangerLimit.allows(at: now) else { throw Refusal(.rateLimited, node: id) }
            var accept = JoinAccept()
            accept.origin = origin
            answer(accept, source, dialect)
        case .joinAccept:
            _ = try decode(JoinAccept.self, packet, .a)
            let index = try admit(packet, source, directly: true)
            guard table[index].replyLimit.allows(at: now) else { throw Refusal(.rateLimited, node: id) }
            sendJoinConfirm(to: index)
        case .joinConfirm: try takeJoinConfirm(try decode(JoinConfirm.self, packet, .a), packet.bytes, source)
        case .topologyDescription:
            let description = try decode(TopologyDescription.self, packet, .a)
            try takeTopologyDescription(description, try admit(packet, source, directly: true))
        default: return false
        }
        return true
    }

    private mutating func sendJoinConfirm(to index: Int) {
        var confirm = JoinConfirm()
        var texts = TextArena()
        confirm.origin = origin
        confirm.properties = ownProperties(&texts)
        confirm.linkStateSequence = linkSequence
        confirm.topologySequence = topologySequence
        confirm.isOriginalSource = 1
        confirm.path = ownPath
        send(confirm, texts: texts.bytes, to: index)
    }

    private mutating func takeJoinConfirm(
        _ confirm: JoinConfirm, _ packet: RawSpan, _ source: PacketSource
    ) throws(Refusal) {
        let id = confirm.origin.source
        let isItself = confirm.isOriginalSource != 0
        guard mayIntroduceItself(id, from: source) else { return }
        try takeIntroduction(confirm.origin, confirm.properties, confirm.path, packet, source, isItself: isItself)
        guard let index = table.index(of: id) else { return }
        table[index].linkRule.store(confirm.linkStateSequence, 0, at: now)
        table[index].topologyRule.store(confirm.topologySequence, 0, at: now)
        floodWithoutMark(packet, path: confirm.path.nodes)
        guard isItself else { return }
        var description = TopologyDescription()
        description.origin = origin
        var own = NodeLinks()
        own.node = configuration.node
        own.neighbours = table.nodes.filter(\.isNeighbour).map(\.id)
        description.nodes = [own]
        for node in table.nodes where node.id != id {
            var links = NodeLinks()
            links.node = node.id
            links.neighbours = node.neighbours.ids + (node.isNeighbour ? [configuration.node] : [])
            description.nodes.append(links)
        }
        send(description, to: index)
    }

    /// Adds the links that a peer reports between known nodes, and ignores unknown nodes.
    private mutating func takeTopologyDescription(_ description: TopologyDescription, _ index: Int) throws(Refusal) {
        for record in description.nodes {
            guard record.node > 0, record.neighbours.allSatisfy({ $0 > 0 }) else {
                throw Refusal(.badID, node: table[index].id)
            }
        }
        for record in description.nodes {
            guard let place = table.index(of: record.node) else { continue }
            for neighbour in record.neighbours
            where neighbour != configuration.node && neighbour != record.node && table.index(of: neighbour) != nil {
                if table[place].neighbours.insert(neighbour) { routesAreStale = true }
            }
        }
        for other in table.indices where table[other].isEnabled { reviveLink(other) }
        if table[index].link.state != .up { restartLink(index) }
    }
}
