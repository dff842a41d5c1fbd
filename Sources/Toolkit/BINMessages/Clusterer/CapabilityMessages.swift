public import BINWire

/// A capability of a node, and whether the node has all data of the capability.
public struct CapabilityState: FieldGroup, Hashable {
    public var capability = Text()
    public var state: Int32 = 0

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("capabilityName", &capability, .capability, "name of the capability")
        try visitor.integer(
            "state", &state, .capabilityState, "1 if the node has all data of the capability, otherwise 0")
    }
}

/// The capabilities of one node (Spec/clusterer.md, CAP_UPDATE).
public struct NodeCapabilities: FieldGroup, Hashable {
    public var node: Int32 = 0
    public var capabilities: [CapabilityState] = []

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.integer("nodeId", &node, .node, "id of the node")
        try visitor.records(
            "caps", &capabilities, countedBy: "nCaps", atMost: ClustererLimits.capabilities, in: layout,
            "capabilities of the node")
    }
}

/// The capabilities of several nodes, and whether each is synced (Spec/clusterer.md, CAP_UPDATE; 2.4 and later).
public struct CapabilityUpdate: Message {
    public static let name: StaticString = "CAP_UPDATE"

    public var origin = ClustererOrigin()
    /// The sequence number of the update. Present in 3.2.4 and later, and in the 3.1 series from 3.1.7 on.
    public var sequence: Int32 = 0
    /// The time of the update. Sent together with ``sequence``.
    public var timestamp: Int32 = 0
    public var nodes: [NodeCapabilities] = []
    public var requiresReply: Int32 = 0
    public var path = FloodPath()

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout > .a ? layout.internalIdentity(type: 9) : nil
    }

    public static func layoutName(in layout: ClustererLayout) -> String {
        "\(layout.name) \(layout.hasSequencedCapabilities ? "new" : "old")"
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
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
