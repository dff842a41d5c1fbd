import BINMessages
public import BINWire

extension GossipPacket {
    /// Encodes the packet. Throws an error if the packet is longer than the writer allows.
    public func encode(into writer: inout PacketWriter) throws(WireError) {
        try message.encode(routing, into: &writer)
    }

    var routing: Routing { Routing(cluster: cluster, source: sender, destination: destination) }
}

extension GossipMessage {
    func encode(_ routing: Routing, into writer: inout PacketWriter) throws(WireError) {
        var texts = TextArena()
        switch self {
        case .summary(let ranges):
            var message = GossipSummary()
            message.ranges = ranges.map { part in
                var sums = GossipRangeSums()
                sums.prefix = Int32(bitPattern: part.range.prefix)
                sums.bits = Int32(part.range.bits)
                sums.sums = texts.add(part.sums.flatMap { [UInt8](littleEndian: $0) })
                return sums
            }
            try writer.write(message, texts, routing)
        case .digest(let ranges, let members):
            var message = GossipDigest()
            message.ranges = ranges.map { part in
                var range = GossipRange()
                range.prefix = Int32(bitPattern: part.prefix)
                range.bits = Int32(part.bits)
                return range
            }
            message.members = members.map { GossipKnowledge($0) }
            try writer.write(message, texts, routing)
        case .delta(let delta):
            var message = GossipDelta()
            message.hasMore = delta.hasMore ? 1 : 0
            message.news = delta.updates.map { GossipNews($0, &texts) }
            message.wants = delta.wants.map { GossipKnowledge($0) }
            try writer.write(message, texts, routing)
        case .heartbeatRequest(let message): try writer.write(message, texts, routing)
        case .heartbeat(let message): try writer.write(message, texts, routing)
        case .probeRequest(let message): try writer.write(message, texts, routing)
        case .probeResult(let message): try writer.write(message, texts, routing)
        case .leaseRequest(let sequence, let purpose, let flag, let fence):
            var message = LeaseRequest()
            (message.sequence, message.purpose, message.fence) = (sequence, purpose.rawValue, fence)
            message.flag = texts.add(flag.bytes)
            try writer.write(message, texts, routing)
        case .leaseAnswer(let sequence, let outcome, let flag, let fence):
            var message = LeaseAnswer()
            (message.sequence, message.outcome, message.highestFence) = (sequence, outcome.rawValue, fence)
            message.flag = texts.add(flag.bytes)
            try writer.write(message, texts, routing)
        }
    }
}

extension PacketWriter {
    /// Writes a complete packet with one gossip message, whose texts are in `texts`.
    mutating func write<Body: Message>(
        _ message: Body, _ texts: TextArena, _ routing: Routing
    ) throws(WireError) where Body.Layout == GossipLayout {
        guard let identity = Body.identity(in: .a), let type = identity.type else { return }
        var message = message
        let name = Array(identity.capability.utf8)
        try unsafe begin(
            capability: name.span.bytes, type: type, version: GossipLayout.version, framing: GossipLayout.a.framing)
        try message.encode(from: texts.span, in: .a, into: &self)
        try finish(routing: routing)
    }
}

extension GossipKnowledge {
    init(_ knowledge: Knowledge) {
        self.init()
        node = knowledge.node
        generation = knowledge.generation
        version = knowledge.version
        incarnation = knowledge.standing.incarnation
        status = knowledge.standing.status.rawValue
    }
}

extension GossipNews {
    init(_ update: MemberUpdate, _ texts: inout TextArena) {
        self.init()
        knowledge = GossipKnowledge(update.knowledge)
        base = update.base
        floor = update.floor
        for entry in update.entries {
            var field = GossipEntry()
            field.version = entry.version
            field.isDeleted = entry.value == nil ? 1 : 0
            field.key = texts.add(entry.key)
            if let value = entry.value { field.value = texts.add(value) }
            entries.append(field)
        }
    }
}
