public import BINWire

/// A direct probe, answered by ``Heartbeat`` (Spec/extensions/gossip.md, type 4).
public struct HeartbeatRequest: Message {
    public static let name: StaticString = "HEARTBEAT_REQ"

    public var sequence: Int32 = 0
    public var generation: Int32 = 0
    public var incarnation: Int32 = 0
    public var status: Int32 = 0

    public init() {}

    public static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 4) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("sequence", &sequence, .plain, "number of the request, which the answer repeats")
        try visitor.integer(
            "generation", &generation, .unixTime, "generation of the receiver that the sender knows, or 0")
        try visitor.integer("incarnation", &incarnation, .plain, "incarnation of the receiver that the sender knows")
        try visitor.integer("status", &status, .memberStatus, "status of the receiver in the view of the sender")
    }
}

/// The answer to a ``HeartbeatRequest`` (Spec/extensions/gossip.md, type 5).
public struct Heartbeat: Message {
    public static let name: StaticString = "HEARTBEAT"

    public var sequence: Int32 = 0
    public var generation: Int32 = 0
    public var incarnation: Int32 = 0

    public init() {}

    public static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 5) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("sequence", &sequence, .plain, "number of the request that this answers")
        try visitor.integer("generation", &generation, .unixTime, "generation of the sender")
        try visitor.integer("incarnation", &incarnation, .plain, "incarnation of the sender")
    }
}

/// A request to probe another node, answered by ``ProbeResult`` (Spec/extensions/gossip.md, type 6).
public struct ProbeRequest: Message {
    public static let name: StaticString = "PROBE_REQ"

    public var sequence: Int32 = 0
    public var node: Int32 = 0

    public init() {}

    public static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 6) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("sequence", &sequence, .plain, "number of the request, which the answer repeats")
        try visitor.integer("nodeId", &node, .node, "the node to reach")
    }
}

/// The answer to a ``ProbeRequest`` (Spec/extensions/gossip.md, type 7).
public struct ProbeResult: Message {
    public static let name: StaticString = "PROBE_RESULT"

    public var sequence: Int32 = 0
    public var node: Int32 = 0
    public var isReached: Int32 = 0
    public var generation: Int32 = 0
    public var incarnation: Int32 = 0

    public init() {}

    public static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 7) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("sequence", &sequence, .plain, "number of the request that this answers")
        try visitor.integer("nodeId", &node, .node, "the node to reach")
        try visitor.integer("isReached", &isReached, .boolean, "1 if the node answered, 0 if it has not answered yet")
        try visitor.integer("generation", &generation, .unixTime, "generation in the answer of the node, or 0")
        try visitor.integer("incarnation", &incarnation, .plain, "incarnation in the answer of the node")
    }
}
