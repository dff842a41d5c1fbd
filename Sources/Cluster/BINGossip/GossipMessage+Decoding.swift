package import BINMessages
import BINWire

extension OpenedPacket {
    /// Gossip messages are the same in all releases, so any release can be used here.
    private static let messages = ReleaseMessages(Release(4, 0, 0))

    /// The kind of the gossip message in the packet; nil for other packets.
    package var gossipKind: MessageKind? {
        version == GossipLayout.version ? OpenedPacket.messages.kind(of: self) : nil
    }
}

extension GossipMessage {
    /// Decodes a packet of the capability `ext-gossip`.
    init(_ packet: OpenedPacket) throws(GossipRefusal) {
        let bytes = packet.bytes
        func read<Body: Message>(_ message: Body.Type) throws(GossipRefusal) -> Body
        where Body.Layout == GossipLayout {
            guard let body = try? Body(decoding: packet, in: .a) else { throw .malformed }
            return body
        }
        switch packet.gossipKind {
        case .gossipSummary: self = .summary(try GossipMessage.ranges(try read(GossipSummary.self), bytes))
        case .gossipDigest:
            let message = try read(GossipDigest.self)
            var ranges: [HashRange] = []
            for range in message.ranges {
                guard let range = HashRange(prefix: range.prefix, bits: range.bits, atMost: 28) else {
                    throw .implausible
                }
                ranges.append(range)
            }
            var members: [Knowledge] = []
            members.reserveCapacity(message.members.count)
            for member in message.members { members.append(try Knowledge(member)) }
            self = .digest(ranges: ranges, members: members)
        case .gossipDelta:
            let message = try read(GossipDelta.self)
            var delta = Delta()
            delta.hasMore = message.hasMore != 0
            let isTable = (message.news.first?.knowledge ?? message.wants.first).map { $0.node < 0 } ?? false
            for update in message.news { delta.updates.append(try MemberUpdate(update, bytes, isTable: isTable)) }
            for want in message.wants { delta.wants.append(try Knowledge(want, isTable: isTable)) }
            self = .delta(delta)
        case .heartbeatRequest:
            let message = try read(HeartbeatRequest.self)
            try GossipMessage.check(message.incarnation)
            guard message.generation >= 0, MemberStatus(rawValue: message.status) != nil else { throw .implausible }
            self = .heartbeatRequest(message)
        case .heartbeat:
            let message = try read(Heartbeat.self)
            try GossipMessage.check(message.incarnation)
            self = .heartbeat(message)
        case .probeRequest: self = .probeRequest(try read(ProbeRequest.self))
        case .probeResult:
            let message = try read(ProbeResult.self)
            try GossipMessage.check(message.incarnation)
            self = .probeResult(message)
        case .leaseRequest:
            let message = try read(LeaseRequest.self)
            guard let purpose = LeasePurpose(rawValue: message.purpose) else { throw .implausible }
            self = .leaseRequest(
                sequence: message.sequence, purpose: purpose, flag: WireName(bytes: try copy(message.flag, bytes)),
                fence: message.fence)
        case .leaseAnswer:
            let message = try read(LeaseAnswer.self)
            guard let outcome = LeaseOutcome(rawValue: message.outcome) else { throw .implausible }
            self = .leaseAnswer(
                sequence: message.sequence, outcome: outcome, flag: WireName(bytes: try copy(message.flag, bytes)),
                highestFence: message.highestFence)
        case .gossipSealed: throw .unreadable
        case nil: throw .malformed
        default: throw .implausible
        }
    }

    private static func ranges(_ message: GossipSummary, _ bytes: RawSpan) throws(GossipRefusal) -> [RangeSums] {
        var ranges: [RangeSums] = []
        for part in message.ranges {
            guard let range = HashRange(prefix: part.prefix, bits: part.bits, atMost: HashRange.maximumSplit) else {
                throw .implausible
            }
            let start = Int(part.sums.offset)
            let sums = (0..<16).map { bytes.uint64(uncheckedAt: start + 8 * $0) }
            ranges.append(RangeSums(range: range, sums: sums))
        }
        return ranges
    }

    private static func check(_ incarnation: Int32) throws(GossipRefusal) {
        guard incarnation >= 0, incarnation <= Standing.maximumIncarnation else { throw .implausible }
    }
}

func copy(_ text: Text, _ bytes: RawSpan) throws(GossipRefusal) -> [UInt8] {
    guard let span = try? text.bytes(in: bytes) else { throw .malformed }
    return span.array
}

extension Knowledge {
    init(_ fields: GossipKnowledge, isTable: Bool = false) throws(GossipRefusal) {
        guard isTable ? fields.node < 0 : fields.node > 0, fields.generation >= 0, fields.version >= 0,
            fields.incarnation >= 0,
            fields.incarnation <= Standing.maximumIncarnation, let status = MemberStatus(rawValue: fields.status)
        else { throw .implausible }
        self.init(
            node: fields.node, generation: fields.generation, version: fields.version,
            standing: Standing(status, incarnation: fields.incarnation))
    }
}

extension MemberUpdate {
    init(_ fields: GossipNews, _ bytes: RawSpan, isTable: Bool = false) throws(GossipRefusal) {
        let knowledge = try Knowledge(fields.knowledge, isTable: isTable)
        guard fields.base >= 0, fields.base <= knowledge.version, fields.floor >= 0,
            isTable || fields.floor <= knowledge.version
        else { throw .implausible }
        var entries: [StateEntry] = []
        var last = fields.base
        for entry in fields.entries {
            guard entry.version > last, entry.version <= knowledge.version else { throw .implausible }
            last = entry.version
            let value = entry.isDeleted == 0 ? try copy(entry.value, bytes) : nil
            entries.append(StateEntry(key: try copy(entry.key, bytes), version: entry.version, value: value))
        }
        self.init(knowledge: knowledge, base: fields.base, floor: fields.floor, entries: entries)
    }
}
