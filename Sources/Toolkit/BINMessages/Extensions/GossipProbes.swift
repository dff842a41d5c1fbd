package import BINWire

/// A direct probe, answered by ``Heartbeat`` (Spec/extensions/gossip.md, type 4).
package struct HeartbeatRequest: Message {
    package static let name: StaticString = "HEARTBEAT_REQ"

    package var sequence: Int32 = 0
    package var generation: Int32 = 0
    package var incarnation: Int32 = 0
    package var status: Int32 = 0

    package init() {}

    package static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 4) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("sequence", &sequence, .plain, "number of the request, which the answer repeats")
        try visitor.integer(
            "generation", &generation, .unixTime, "generation of the receiver that the sender knows, or 0")
        try visitor.integer("incarnation", &incarnation, .plain, "incarnation of the receiver that the sender knows")
        try visitor.integer("status", &status, .memberStatus, "status of the receiver in the view of the sender")
    }
}

/// The answer to a ``HeartbeatRequest`` (Spec/extensions/gossip.md, type 5).
package struct Heartbeat: Message {
    package static let name: StaticString = "HEARTBEAT"

    package var sequence: Int32 = 0
    package var generation: Int32 = 0
    package var incarnation: Int32 = 0

    package init() {}

    package static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 5) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("sequence", &sequence, .plain, "number of the request that this answers")
        try visitor.integer("generation", &generation, .unixTime, "generation of the sender")
        try visitor.integer("incarnation", &incarnation, .plain, "incarnation of the sender")
    }
}

/// A request to probe another node, answered by ``ProbeResult`` (Spec/extensions/gossip.md, type 6).
package struct ProbeRequest: Message {
    package static let name: StaticString = "PROBE_REQ"

    package var sequence: Int32 = 0
    package var node: Int32 = 0

    package init() {}

    package static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 6) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("sequence", &sequence, .plain, "number of the request, which the answer repeats")
        try visitor.integer("nodeId", &node, .node, "the node to reach")
    }
}

/// The answer to a ``ProbeRequest`` (Spec/extensions/gossip.md, type 7).
package struct ProbeResult: Message {
    package static let name: StaticString = "PROBE_RESULT"

    package var sequence: Int32 = 0
    package var node: Int32 = 0
    package var isReached: Int32 = 0
    package var generation: Int32 = 0
    package var incarnation: Int32 = 0

    package init() {}

    package static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 7) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("sequence", &sequence, .plain, "number of the request that this answers")
        try visitor.integer("nodeId", &node, .node, "the node to reach")
        try visitor.integer("isReached", &isReached, .boolean, "1 if the node answered, 0 if it has not answered yet")
        try visitor.integer("generation", &generation, .unixTime, "generation in the answer of the node, or 0")
        try visitor.integer("incarnation", &incarnation, .plain, "incarnation in the answer of the node")
    }
}
