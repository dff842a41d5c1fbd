public import BINMessages
import BINWire

// Sending packets of modules, and relaying packets for other nodes (Spec/clusterer.md, topology and routing).

/// The reason why a packet was not sent.
public enum SendFailure: String, Error, Hashable, Sendable {
    case unknownNode
    /// The receiver, this node or the capability is disabled.
    case disabled
    case unreachable
    /// The packet, including its routing trailer, is longer than the receiver accepts.
    case tooLong
    /// The bytes are not exactly one packet in the framing of the cluster's release.
    case notAPacket
    /// The release of the cluster does not support the message or operation.
    case notInRelease
    /// The sharing tag that the bridge requires is not active on this node.
    case tagNotActive
    /// The other node no longer waits for the data of this sync.
    case notAsked
}

/// The receivers of a broadcast, chosen by their SIP address (Spec/clusterer.md, CL-47).
public enum BroadcastScope: Hashable, Sendable {
    case all
    /// The nodes with the same SIP address as this node.
    case ownSite
    /// The nodes whose SIP address differs from that of this node.
    case otherSites
}

extension ClusterMember {
    /// Sends a packet of a module to a node, directly or through other nodes.
    /// - Parameter packet: one packet in the layout of the receiver's release. A trailer that names this cluster and
    ///   this node as the source is replaced.
    public mutating func send(_ packet: RawSpan, to id: Int32, at now: Instant) throws(SendFailure) {
        self.now = now
        try checkOwn(packet)
        guard let index = table.index(of: id) else { throw .unknownNode }
        try send(packet, toPlace: index)
    }

    /// Sends a packet of a module to every reachable node in `scope`.
    /// - Parameter packet: one packet, as for ``send(_:to:at:)``.
    /// - Returns: the nodes to which the packet was sent. Nodes for which it is too long are skipped.
    /// - Throws: ``SendFailure`` if the packet is invalid, or if this node or the capability is disabled.
    public mutating func broadcast(
        _ packet: RawSpan, to scope: BroadcastScope = .all, at now: Instant
    ) throws(SendFailure) -> [Int32] {
        self.now = now
        try checkOwn(packet)
        let ownSite = Array(configuration.sipAddress.utf8)
        var reached: [Int32] = []
        for index in table.indices where table[index].isEnabled && table[index].isReachable {
            switch scope {
            case .all: break
            case .ownSite: guard table[index].sipAddress == ownSite else { continue }
            case .otherSites: guard table[index].sipAddress != ownSite else { continue }
            }
            do throws(SendFailure) {
                try send(packet, toPlace: index)
                reached.append(table[index].id)
            } catch {
                continue
            }
        }
        return reached
    }

    /// Checks the conditions for sending that do not depend on the receiver.
    func checkOwn(_ packet: RawSpan) throws(SendFailure) {
        guard isStarted, isEnabled else { throw .disabled }
        guard let header = try? PacketHeader(parsing: packet, framing: dialect.framing),
            header.length == packet.byteCount
        else { throw .notAPacket }
        let name = packet.extracting(Int(header.capability.offset)..<header.typeOffset)
        if let own = capabilities.first(where: { $0.name.isEqual(to: name) }), own.isDisabled { throw .disabled }
    }

    private mutating func send(_ packet: RawSpan, toPlace index: Int) throws(SendFailure) {
        guard table[index].isEnabled else { throw .disabled }
        guard let hop = routes.hop(at: index) else { throw .unreachable }
        guard dialect.layout != nil else {
            actions.append(.send(packet.array, to: hop))
            return
        }
        let routing = Routing(cluster: configuration.cluster, source: configuration.node, destination: table[index].id)
        actions.append(.send(try Self.add(routing, to: packet, for: table[index].dialect), to: hop))
    }

    /// Returns the size of the trailer that a producer of this node has written; 0 if the packet has none.
    private static func trailerSize(of packet: RawSpan, like own: Routing) -> Int {
        guard let header = try? PacketHeader(datagram: packet, framing: .v2_3),
            let trailer = try? Routing(trailerOf: packet, header: header),
            trailer.cluster == own.cluster, trailer.source == own.source,
            // The last fields of a message can have the same numbers.
            (try? OpenedPacket(packet, header))?.isWholeMessage == true
        else { return 0 }
        return trailer.size
    }

    private static func add(
        _ routing: Routing, to packet: RawSpan, for dialect: Dialect
    ) throws(SendFailure) -> [UInt8] {
        let packet = packet.extracting(droppingLast: trailerSize(of: packet, like: routing))
        let length = packet.byteCount + routing.size
        guard length <= dialect.maximumLength else { throw .tooLong }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(length)
        bytes.append(packet)
        bytes.append(littleEndian: routing.cluster)
        if let destinationCluster = routing.destinationCluster { bytes.append(littleEndian: destinationCluster) }
        bytes.append(littleEndian: routing.source)
        bytes.append(littleEndian: routing.destination)
        bytes.store(littleEndian: Int32(length), at: 4)
        return bytes
    }

    /// Sends a packet of a module to another cluster (Spec/clusterer.md, bridges).
    /// - Parameter packet: one packet, as for ``send(_:to:at:)``.
    public mutating func sendOverBridge(_ packet: RawSpan, to cluster: Int32) throws(SendFailure) {
        guard dialect.hasBridges else { throw .notInRelease }
        try checkOwn(packet)
        guard let bridge = configuration.bridgesOut.first(where: { $0.destinationCluster == cluster }) else {
            throw .unknownNode
        }
        guard tags.isActive(bridge.tag) else { throw .tagNotActive }
        guard !bridge.urls.isEmpty else { throw .unreachable }
        let routing = Routing(bridgeFrom: configuration.cluster, to: cluster, source: configuration.node)
        actions.append(.sendOverBridge(try Self.add(routing, to: packet, for: dialect), to: bridge.urls))
    }

    // MARK: Relaying

    /// Relays a packet to the node that it is addressed to (CL-36), unless the packet loops (RX-10).
    mutating func relay(_ packet: OpenedPacket, _ source: PacketSource) throws(Refusal) {
        let id = packet.node ?? 0
        guard configuration.relays else { throw Refusal(.notRelayed, node: id) }
        guard let destination = packet.routing?.destination, let index = table.index(of: destination),
            table[index].isEnabled
        else { throw Refusal(.namesUnknownNode, node: id) }
        // The packet must not go back to the node that forwarded it, because that node would send it here again.
        guard let hop = routes.hop(at: index), hop != id, hop != table.onlyNode(at: source.address) else {
            throw Refusal(.noRoute, node: id)
        }
        let bytes = packet.bytes
        guard bytes.byteCount <= table[index].dialect.maximumLength else { throw Refusal(.tooLong, node: id) }
        guard relayed.allows(bytes.digest, at: now) else { throw Refusal(.relayedBefore, node: id) }
        actions.append(.send(bytes.array, to: hop))
    }

    /// Sends a packet through another neighbour, after sending it through node `id` failed.
    mutating func sendAnotherWay(_ packet: [UInt8], avoiding id: Int32) {
        let bytes = unsafe packet.span.bytes
        guard let header = try? PacketHeader(datagram: bytes, framing: dialect.framing),
            let routing = (try? OpenedPacket(bytes, header))?.routing, routing.destinationCluster == nil,
            let index = table.index(of: routing.destination), let hop = routes.hop(at: index), hop != id
        else { return }
        actions.append(.send(packet, to: hop))
    }

    // MARK: Bridges

    /// Processes a packet from another cluster, if a configured bridge permits it (CL-70).
    mutating func takeBridged(_ packet: OpenedPacket, _ source: PacketSource) throws(Refusal) {
        let id = packet.node ?? 0
        let cluster = packet.cluster ?? 0
        guard dialect.hasBridges else { throw Refusal(.noBridge, node: id) }
        guard packet.routing?.destinationCluster == configuration.cluster else {
            throw Refusal(.wrongCluster, node: id)
        }
        guard id > 0, cluster > 0 else { throw Refusal(.badID) }
        guard id != configuration.node else { throw Refusal(.ownID, node: id) }
        let name = packet.capability
        let isAllowed = configuration.bridgesIn.contains {
            $0.sourceCluster == cluster && $0.addresses.contains(source.address)
                && $0.capabilities.contains { $0.isEqual(to: name) }
        }
        guard isAllowed else { throw Refusal(.noBridge, node: id) }
        try deliver(packet)
    }

    /// Returns the next hop to a node: the node itself if the direct link is up; nil if the node is unreachable.
    package func nextHop(to id: Int32) -> Int32? {
        // A closure here would make the compiler copy the whole member.
        guard let index = table.index(of: id) else { return nil }
        return routes.hop(at: index)
    }
}
