package import BINWire

/// A capability of a node, and whether the node has all data of the capability.
package struct CapabilityState: FieldGroup, Hashable {
    package var capability = Text()
    package var state: Int32 = 0

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("capabilityName", &capability, .capability, "name of the capability")
        try visitor.integer(
            "state", &state, .capabilityState, "1 if the node has all data of the capability, otherwise 0")
    }
}

/// The capabilities of one node (Spec/clusterer.md, CAP_UPDATE).
package struct NodeCapabilities: FieldGroup, Hashable {
    package var node: Int32 = 0
    package var capabilities: [CapabilityState] = []

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.integer("nodeId", &node, .node, "id of the node")
        try visitor.records(
            "caps", &capabilities, countedBy: "nCaps", atMost: ClustererLimits.capabilities, in: layout,
            "capabilities of the node")
    }
}

/// The capabilities of several nodes, and whether each is synced (Spec/clusterer.md, CAP_UPDATE; 2.4 and later).
package struct CapabilityUpdate: Message {
    package static let name: StaticString = "CAP_UPDATE"

    package var origin = ClustererOrigin()
    /// The sequence number of the update. Present in 3.2.4 and later, and in the 3.1 series from 3.1.7 on.
    package var sequence: Int32 = 0
    /// The time of the update. Sent together with ``sequence``.
    package var timestamp: Int32 = 0
    package var nodes: [NodeCapabilities] = []
    package var requiresReply: Int32 = 0
    package var path = FloodPath()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout > .a ? layout.internalIdentity(type: 9) : nil
    }

    package static func layoutName(in layout: ClustererLayout) -> String {
        "\(layout.name) \(layout.hasSequencedCapabilities ? "new" : "old")"
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
        if layout.hasSequencedCapabilities {
            try visitor.integer("seq", &sequence, .plain, "sequence number, 0 after a restart")
            try visitor.integer("timestamp", &timestamp, .unixTime, "Unix time in seconds")
        }
        try visitor.records(
            "nodes", &nodes, countedBy: "nNodes", atMost: ClustererLimits.nodes, in: layout,
            "nodes that the message describes")
        try visitor.integer(
            "requireReply", &requiresReply, .boolean, "1 asks the receiver to send its own capabilities")
        try path.fields(&visitor, in: layout)
    }
}
