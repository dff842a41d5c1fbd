public import BINWire

/// A node in a topology update (Spec/clusterer.md, FULL_TOP_UPDATE).
public struct TopologyNode: FieldGroup, Hashable {
    public var node: Int32 = 0
    /// Whether the description of the node follows. Sent by 2.4 and later.
    public var hasDescription: Int32 = 0
    public var description = NodeProperties()
    public var sequence: Int32 = 0
    /// The time of the node's last link state update. Sent by 2.4 and later.
    public var timestamp: Int32 = 0
    public var neighbours: [Int32] = []

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.integer("nodeId", &node, .node, "id of the node")
        if layout > .a {
            try visitor.integer("hasDescr", &hasDescription, .boolean, "1 if the description follows")
            if visitor.begin(.differs(from: 0), on: "hasDescr", value: hasDescription) {
                try description.fields(&visitor, in: layout)
                visitor.endCondition()
            }
        }
        try visitor.integer("lsSeq", &sequence, .plain, "sequence number of the last link state update of the node")
        if layout > .a {
            try visitor.integer(
                "lsTimestamp", &timestamp, .unixTime, "Unix time of the last link state update of the node, in seconds")
        }
        try visitor.integers(
            "neigh", &neighbours, countedBy: "noNeigh", atMost: ClustererLimits.nodes, .node,
            "nodes to which this node has a link")
    }
}

/// The addresses and settings that a node announces (Spec/clusterer.md, NODE_DESCRIPTION).
public struct NodeProperties: FieldGroup, Hashable {
    public var url = Text()
    /// The SIP address of the node, which all nodes of a site share.
    public var sipAddress = Text()
    public var priority: Int32 = 0
    public var pingRetries: Int32 = 0

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("url", &url, .plain, "address on which the node listens, such as bin:host:port")
        try visitor.text("sipAddr", &sipAddress, .plain, "SIP address of the node, may be empty")
        try visitor.integer(
            "priority", &priority, .plain, "priority of the node for forwarding packets; the lowest value is preferred")
        try visitor.integer(
            "noPingRetries", &pingRetries, .plain, "number of ping retries before the node counts as down")
    }
}

/// All nodes that the source knows, with their links (Spec/clusterer.md, FULL_TOP_UPDATE).
public struct FullTopologyUpdate: Message {
    public static let name: StaticString = "FULL_TOP_UPDATE"

    public var origin = ClustererOrigin()
    public var sequence: Int32 = 0
    /// The Unix time of the update. Sent by 2.4 and later.
    public var timestamp: Int32 = 0
    public var nodes: [TopologyNode] = []
    public var path = FloodPath()

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? { layout.internalIdentity(type: 3) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
        try visitor.integer("seq", &sequence, .plain, "sequence number, 0 after a restart")
        if layout > .a {
            try visitor.integer("timestamp", &timestamp, .unixTime, "Unix time in seconds")
        }
        try visitor.records(
            "nodes", &nodes, countedBy: "noNodes", atMost: ClustererLimits.nodes, in: layout,
            "nodes that the source knows, itself first")
        try path.fields(&visitor, in: layout)
    }
}

/// The addresses and settings of one node (Spec/clusterer.md, NODE_DESCRIPTION; 2.4 and later).
public struct NodeDescription: Message {
    public static let name: StaticString = "NODE_DESCRIPTION"

    public var origin = ClustererOrigin()
    public var properties = NodeProperties()
    public var path = FloodPath()

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout > .a ? layout.internalIdentity(type: 5) : nil
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
        try properties.fields(&visitor, in: layout)
        try path.fields(&visitor, in: layout)
    }
}
