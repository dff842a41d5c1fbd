public import BINMessages
import BINWire

// Former names, which released programs use.

@available(*, deprecated, message: "take the property 'actions' instead of the result")
extension GossipMember {
    @_disfavoredOverload
    public mutating func start(at now: Instant) -> [GossipAction] {
        start(at: now) as Void
        return exchange(&actions, with: [])
    }

    @_disfavoredOverload
    public mutating func tick(at now: Instant) -> [GossipAction] {
        tick(at: now) as Void
        return exchange(&actions, with: [])
    }

    @_disfavoredOverload
    public mutating func leave(at now: Instant) -> [GossipAction] {
        leave(at: now) as Void
        return exchange(&actions, with: [])
    }

    @_disfavoredOverload
    public mutating func setExternal(_ flag: WireName, fence: UInt64?, until end: Int64, at now: Instant)
        -> [GossipAction]
    {
        setExternal(flag, fence: fence, until: end, at: now) as Void
        return exchange(&actions, with: [])
    }

    public mutating func receive(_ packet: RawSpan, from source: PacketSource, overStream: Bool, at now: Instant)
        -> [GossipAction]
    {
        guard let header = try? PacketHeader(datagram: packet, framing: .v2_3) else {
            return [.event(.refused(.malformed))]
        }
        receive(
            packet, header,
            from: PacketSource(address: source.address, connection: source.connection, isStream: overStream), at: now)
        return exchange(&actions, with: [])
    }
}

extension GossipMember {
    @available(*, deprecated, message: "use members(at:)")
    public var presentMembers: [Int32] {
        table.records.filter(\.isPresent).map(\.node)
    }
}
