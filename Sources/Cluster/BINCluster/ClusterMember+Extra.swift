package import BINMessages
import BINWire

// Cluster messages with a routing trailer, which other nodes can relay (Spec/clusterer.md, messages: extra).

extension ClusterMember {
    mutating func takeExtra(_ packet: OpenedPacket, _ source: PacketSource) throws(Refusal) {
        let id = packet.node ?? 0
        // Bridges carry only packets of modules, not messages about the cluster itself.
        guard packet.routing?.destinationCluster == nil else { throw Refusal(.noBridge, node: id) }
        guard let index = try admitRouted(packet, source) else { return }
        let dialect = table[index].dialect
        guard let layout = dialect.layout else { throw Refusal(.unknownType, node: id) }
        switch dialect.messages.kind(of: packet) {
        case .removeNode: try takeRemoval(try decode(RemoveNode.self, packet, layout), id)
        case .genericMessage:
            let message = try decode(GenericMessage.self, packet, layout)
            guard configuration.permissions.genericMessages else { throw Refusal(.notPermitted, node: id) }
            let event = ScriptMessage(
                source: id, isRequest: message.isRequest != 0, tag: copy(message.tag, packet.bytes),
                message: copy(message.message, packet.bytes))
            actions.append(.event(.message(event)))
        case .managementCommand: try takeCommand(try decode(ManagementCommand.self, packet, layout), packet.bytes, id)
        case .syncRequest: try takeSyncRequest(try decode(SyncRequest.self, packet, layout), index, packet.bytes)
        case .syncPacket:
            try checkSyncVersion(SyncPacket.self, packet, layout)
            try takeSync(try decode(SyncPacket.self, packet, layout), index, layout, packet)
        case .syncEnd:
            try checkSyncVersion(SyncEnd.self, packet, layout)
            try takeSyncEnd(try decode(SyncEnd.self, packet, layout), index, layout, packet.bytes)
        case .sharingTagActive: try takeTag(try decode(SharingTagActive.self, packet, layout), index, packet.bytes)
        default: throw Refusal(.unknownType, node: id)
        }
    }

    private func copy(_ text: Text, _ packet: RawSpan) -> [UInt8] {
        guard let bytes = try? text.bytes(in: packet) else { return [] }
        return bytes.array
    }

    private func checkSyncVersion<Body: Message>(
        _ type: Body.Type, _ packet: OpenedPacket, _ layout: ClustererLayout
    ) throws(Refusal) where Body.Layout == ClustererLayout {
        guard Body.reading(version: packet.version, in: layout) != nil else {
            throw Refusal(.syncVersion, node: packet.node ?? 0)
        }
    }

    /// Processes a REMOVE_NODE message from a peer (CL-13).
    private mutating func takeRemoval(_ message: RemoveNode, _ id: Int32) throws(Refusal) {
        guard configuration.permissions.removesNodes, configuration.discoversNodes else {
            throw Refusal(.notPermitted, node: id)
        }
        if message.node == configuration.node {
            setEnabled(false, at: now)
            actions.append(.event(.removed(by: id)))
        } else {
            guard table.index(of: message.node) != nil else { throw Refusal(.namesUnknownNode, node: id) }
            removeNode(message.node, at: now)
        }
    }

    private mutating func takeCommand(_ message: ManagementCommand, _ packet: RawSpan, _ id: Int32) throws(Refusal) {
        let name = WireName(bytes: copy(message.command, packet))
        guard configuration.permissions.commands.contains(name) else { throw Refusal(.notPermitted, node: id) }
        guard let parameters = try? message.parameters.texts(in: packet) else { throw Refusal(.malformed, node: id) }
        actions.append(.runCommand(name, parameters: parameters.map { copy($0, packet) }, from: id))
    }

    // MARK: Sending

    /// Sends a message to the script of another node (CL-14).
    /// - Parameter tag: a new, unique text for each request. A reply repeats the tag of its request.
    public mutating func sendMessage(
        _ message: [UInt8], tag: [UInt8], isRequest: Bool, to id: Int32
    ) throws(SendFailure) {
        var generic = GenericMessage()
        var texts = TextArena()
        generic.isRequest = isRequest ? 1 : 0
        generic.tag = texts.add(tag)
        generic.message = texts.add(message)
        try sendOwn(generic, texts, tag.count + message.count, to: id)
    }

    /// Asks another node to run a management command. The node sends no result (CL-15).
    /// - Parameter parameters: at most 20; before release 3.6.7 at most 15.
    package mutating func sendCommand(_ command: WireName, parameters: [[UInt8]], to id: Int32) throws(SendFailure) {
        guard let index = table.index(of: id) else { throw .unknownNode }
        let most = table[index].dialect.release >= Release(3, 6, 7) ? Int(ClustererLimits.parameters) : 15
        guard parameters.count <= most else { throw .tooLong }
        var message = ManagementCommand()
        var texts = TextArena()
        message.command = texts.add(command.bytes)
        message.parameters = texts.addList(parameters)
        try sendOwn(message, texts, command.bytes.count + parameters.reduce(0) { $0 + $1.count + 2 }, to: id)
    }

    /// Tells all nodes to remove `node` from the cluster (release 3.2 and later, CL-13).
    package mutating func announceRemoval(of node: Int32, at now: Instant) throws(SendFailure) {
        self.now = now
        guard dialect.layout?.isDialectC == true else { throw .notInRelease }
        guard isStarted, isEnabled else { throw .disabled }
        var message = RemoveNode()
        message.node = node
        for index in table.indices { sendExtra(message, texts: [], to: index) }
        removeNode(node, at: now)
    }

    private mutating func sendOwn<Body: Message>(
        _ message: Body, _ texts: TextArena, _ size: Int, to id: Int32
    ) throws(SendFailure) where Body.Layout == ClustererLayout {
        guard isStarted, isEnabled else { throw .disabled }
        guard let index = table.index(of: id) else { throw .unknownNode }
        guard table[index].isEnabled else { throw .disabled }
        guard let layout = table[index].dialect.layout, Body.identity(in: layout) != nil else { throw .notInRelease }
        guard size <= table[index].dialect.maximumLength - 128 else { throw .tooLong }
        guard sendExtra(message, texts: texts.bytes, to: index) else { throw .unreachable }
    }
}
