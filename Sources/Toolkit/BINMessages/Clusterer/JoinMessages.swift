public import BINWire

/// A request to join the cluster (Spec/clusterer.md, dialect A; 2.3 only).
public struct JoinRequest: Message {
    public static let name: StaticString = "JOIN_REQUEST"

    public var origin = ClustererOrigin()

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout == .a ? layout.internalIdentity(type: 5) : nil
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
    }
}

/// The permission to join the cluster (Spec/clusterer.md, dialect A; 2.3 only).
public struct JoinAccept: Message {
    public static let name: StaticString = "JOIN_ACCEPT"

    public var origin = ClustererOrigin()

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout == .a ? layout.internalIdentity(type: 6) : nil
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
    }
}

/// The description of a node that has joined (Spec/clusterer.md, dialect A; 2.3 only).
public struct JoinConfirm: Message {
    public static let name: StaticString = "JOIN_CONFIRM"

    public var origin = ClustererOrigin()
    public var description = Text()
    public var properties = NodeProperties()
    public var linkStateSequence: Int32 = 0
    public var topologySequence: Int32 = 0
    public var isOriginalSource: Int32 = 0
    public var path = FloodPath()

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout == .a ? layout.internalIdentity(type: 7) : nil
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
        try visitor.text("description", &description, .plain, "description of the node, free text")
        try properties.fields(&visitor, in: layout)
        try visitor.integer(
            "lsSeq", &linkStateSequence, .plain, "sequence number of the last link state update of the node")
        try visitor.integer(
            "topSeq", &topologySequence, .plain, "sequence number of the last topology update of the node")
        try visitor.integer(
            "isOrigSource", &isOriginalSource, .boolean, "1 from the joining node itself, 0 from a forwarder")
        try path.fields(&visitor, in: layout)
    }
}

/// The links of all nodes, sent to a node that joins (Spec/clusterer.md, dialect A; 2.3 only).
public struct TopologyDescription: Message {
    public static let name: StaticString = "TOP_DESCRIPTION"

    public var origin = ClustererOrigin()
    public var nodes: [NodeLinks] = []

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout == .a ? layout.internalIdentity(type: 8) : nil
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
        try visitor.records(
            "nodes", &nodes, countedBy: "noNodes", atMost: ClustererLimits.nodes, in: layout,
            "nodes that the message describes")
    }
}

public struct NodeLinks: FieldGroup, Hashable {
    public var node: Int32 = 0
    public var neighbours: [Int32] = []

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.integer("nodeId", &node, .node, "id of the node")
        try visitor.integers(
            "neigh", &neighbours, countedBy: "noNeigh", atMost: ClustererLimits.nodes, .node,
            "nodes to which this node has a link")
    }
}
