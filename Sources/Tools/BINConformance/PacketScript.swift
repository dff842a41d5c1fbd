import BINMessages
import BINWire

/// Builds the packets of one of the runner's nodes. Does not use `ClusterMember`, because the runner also tests that.
struct PacketScript: Sendable {
    let cluster: Int32
    let node: Int32
    let layout: ClustererLayout
    let maximumLength: Int
    let unixTime: @Sendable () -> Int64
    // The sequence number of the last update of each kind (CL-21).
    private var linkSequence: Int32 = -1
    private var topologySequence: Int32 = -1
    private var capabilitySequence: Int32 = -1
    private var lastTimestamp: Int32 = 0

    /// The name of a capability that no implementation has.
    static let privateCapability = "conformance-test"

    init(_ target: ConformanceTarget, node: Int32, layout: ClustererLayout) {
        cluster = target.cluster
        maximumLength = target.maximumLength
        unixTime = target.unixTime
        self.node = node
        self.layout = layout
    }

    private func origin(_ source: Int32? = nil, cluster: Int32? = nil) -> ClustererOrigin {
        var origin = ClustererOrigin()
        origin.cluster = cluster ?? self.cluster
        origin.source = source ?? node
        return origin
    }

    private func path(_ nodes: [Int32]? = nil) -> FloodPath {
        var path = FloodPath()
        path.nodes = nodes ?? [node]
        return path
    }

    /// Returns a timestamp for an update: the current time, but at least one second more than in the previous update.
    private mutating func timestamp() -> Int32 {
        lastTimestamp = max(Int32(clamping: unixTime()), lastTimestamp &+ 1)
        return lastTimestamp
    }

    private func packet<Body: Message>(
        _ message: Body, _ texts: TextArena = TextArena(), to destination: Int32 = 0, from source: Int32? = nil,
        cluster: Int32? = nil
    ) throws -> [UInt8] where Body.Layout == ClustererLayout {
        let routing = Routing(cluster: cluster ?? self.cluster, source: source ?? node, destination: destination)
        return try message.packet(texts, in: layout, routing, maximumLength: maximumLength)
    }

    func ping(list: Bool = false, from source: Int32? = nil, cluster: Int32? = nil) throws -> [UInt8] {
        var ping = Ping()
        ping.origin = origin(source, cluster: cluster)
        ping.requestsNodeList = list ? 1 : 0
        return try packet(ping)
    }

    func pong(_ nodes: [Int32] = []) throws -> [UInt8] {
        var pong = Pong()
        pong.origin = origin()
        pong.nodes = nodes
        return try packet(pong)
    }

    func unknownID() throws -> [UInt8] {
        var message = UnknownID()
        message.origin = origin()
        return try packet(message)
    }

    func description(url: String, node: Int32? = nil, cluster: Int32? = nil) throws -> [UInt8] {
        var message = NodeDescription()
        var texts = TextArena()
        message.origin = origin(node, cluster: cluster)
        message.properties = properties(url, &texts)
        message.path = path([node ?? self.node])
        return try packet(message, texts)
    }

    private func properties(_ url: String, _ texts: inout TextArena) -> NodeProperties {
        var properties = NodeProperties()
        properties.url = texts.add(url)
        properties.priority = 50
        properties.pingRetries = 3
        return properties
    }

    mutating func linkState(
        _ neighbour: Int32, isUp: Bool = true, sequence: Int32? = nil, path: [Int32]? = nil
    ) throws -> [UInt8] {
        linkSequence = sequence ?? linkSequence &+ 1
        var update = LinkStateUpdate()
        update.origin = origin()
        update.sequence = linkSequence
        update.timestamp = timestamp()
        update.neighbour = neighbour
        update.state = isUp ? 0 : 1
        update.path = self.path(path)
        return try packet(update)
    }

    /// Returns a FULL_TOP_UPDATE with the links of this node and the descriptions of other nodes.
    mutating func topology(
        neighbours: [Int32], describing others: [(node: Int32, url: String)] = []
    ) throws -> [UInt8] {
        topologySequence &+= 1
        var update = FullTopologyUpdate()
        update.origin = origin()
        update.sequence = topologySequence
        update.timestamp = timestamp()
        var own = TopologyNode()
        own.node = node
        own.sequence = linkSequence
        own.neighbours = neighbours
        update.nodes = [own]
        var texts = TextArena()
        for other in others {
            var record = TopologyNode()
            record.node = other.node
            record.hasDescription = 1
            record.description = properties(other.url, &texts)
            record.sequence = -1
            update.nodes.append(record)
        }
        update.path = path()
        return try packet(update, texts)
    }

    /// - Parameter subject: the node that has the capabilities; nil for this node.
    mutating func capabilities(
        _ states: [(name: String, state: Int32)], of subject: Int32? = nil, requiresReply: Bool = false,
        sequence: Int32? = nil
    ) throws -> [UInt8] {
        capabilitySequence = sequence ?? capabilitySequence &+ 1
        var update = CapabilityUpdate()
        update.origin = origin()
        update.sequence = capabilitySequence
        update.timestamp = timestamp()
        var texts = TextArena()
        var record = NodeCapabilities()
        record.node = subject ?? node
        record.capabilities = states.map { name, state in
            var capability = CapabilityState()
            capability.capability = texts.add(name)
            capability.state = state
            return capability
        }
        update.nodes = [record]
        update.requiresReply = requiresReply ? 1 : 0
        update.path = path()
        return try packet(update, texts)
    }

    func syncRequest(_ capability: String, to destination: Int32) throws -> [UInt8] {
        var request = SyncRequest()
        var texts = TextArena()
        request.capability = texts.add(capability)
        return try packet(request, texts, to: destination)
    }

    func syncEnd(_ capability: String, total: Int32, to destination: Int32) throws -> [UInt8] {
        var end = SyncEnd()
        var texts = TextArena()
        end.capability = texts.add(capability)
        end.chunkCount = total
        return try packet(end, texts, to: destination)
    }

    /// Returns SYNC packets with one chunk of four bytes, whose stated size is negative or too large.
    func brokenSyncs(_ capability: String, to destination: Int32) throws -> [[UInt8]] {
        try [Int32.min, -8, -1, 5, 1 << 16, .max].map { size in
            var packet = SyncPacket()
            var texts = TextArena()
            packet.capability = texts.add(capability)
            packet.dataVersion = 1
            packet.chunks = texts.add(
                [UInt8](littleEndian: size) + [UInt8](littleEndian: SyncChunks.marker) + [0, 0, 0, 0])
            return try self.packet(packet, texts, to: destination)
        }
    }

    func tagActive(_ tag: String, to destination: Int32) throws -> [UInt8] {
        var message = SharingTagActive()
        var texts = TextArena()
        message.tag = texts.add(tag)
        return try packet(message, texts, to: destination)
    }

    /// Returns a GENERIC_MSG with `number` in its tag. Nodes of every release forward such packets.
    func message(
        _ number: Int32, to destination: Int32, from source: Int32? = nil, cluster: Int32? = nil, length: Int = 1
    ) throws -> [UInt8] {
        var message = GenericMessage()
        var texts = TextArena()
        message.tag = texts.add("\(self.cluster)-\(node)-conformance\(number)")
        message.message = texts.add([UInt8](repeating: UInt8(ascii: "x"), count: length))
        return try packet(message, texts, to: destination, from: source, cluster: cluster)
    }

    /// Returns a module packet whose body is a number, followed by zeros until the packet has `length` bytes.
    func module(
        _ number: Int32, to destination: Int32, length: Int = 0, version: Int16 = 1, type: Int32 = 1,
        capability: String = PacketScript.privateCapability
    ) throws -> [UInt8] {
        var writer = PacketWriter(maximumLength: Framing.maximumLength)
        try writer.begin(
            capability: Array(capability.utf8).span.bytes, type: type, version: version, framing: .v2_3)
        try writer.write(number)
        let padding = length - writer.offset - 12
        if padding > 0 { try writer.writeRaw([UInt8](repeating: 0, count: padding).span.bytes) }
        try writer.finish(routing: Routing(cluster: cluster, source: node, destination: destination))
        return writer.copyBytes()
    }
}

extension Message {
    /// Encodes the message as a packet with the framing of 2.3 and later.
    func packet(
        _ texts: TextArena, in layout: Layout, _ routing: Routing, maximumLength: Int = Framing.maximumLength
    ) throws -> [UInt8] {
        guard let identity = Self.identity(in: layout), let type = identity.type else {
            throw ConformanceFault(description: "\(Self.name) does not exist in \(layout.name)")
        }
        var message = self
        var writer = PacketWriter(maximumLength: maximumLength)
        try writer.begin(
            capability: Array(identity.capability.utf8).span.bytes, type: type, version: identity.version ?? 1,
            framing: .v2_3)
        try message.encode(from: texts.span, in: layout, into: &writer)
        try writer.finish(routing: identity.routing == .trailer ? routing : nil)
        return writer.copyBytes()
    }
}

extension [UInt8] {
    /// Returns the packet with its length field set to its actual length.
    func withOwnLength() -> [UInt8] {
        var packet = self
        packet.store(littleEndian: Int32(count), at: 4)
        return packet
    }
}

/// The reason why a case or the whole run cannot continue.
typealias ConformanceFault = ConformanceRunner.Failure

/// The error that a case throws if it does not apply to the target.
struct SkippedCase: Error {
    let reason: String

    init(_ reason: String) { self.reason = reason }
}
