package import BINWire

/// A node in a topology update (Spec/clusterer.md, FULL_TOP_UPDATE).
package struct TopologyNode: FieldGroup, Hashable {
    package var node: Int32 = 0
    /// Whether the description of the node follows. Sent by 2.4 and later.
    package var hasDescription: Int32 = 0
    package var description = NodeProperties()
    package var sequence: Int32 = 0
    /// The time of the node's last link state update. Sent by 2.4 and later.
    package var timestamp: Int32 = 0
    package var neighbours: [Int32] = []

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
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
package struct NodeProperties: FieldGroup, Hashable {
    package var url = Text()
    /// The SIP address of the node, which all nodes of a site share.
    package var sipAddress = Text()
    package var priority: Int32 = 0
    package var pingRetries: Int32 = 0

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("url", &url, .plain, "address on which the node listens, such as bin:host:port")
        try visitor.text("sipAddr", &sipAddress, .plain, "SIP address of the node, may be empty")
        try visitor.integer(
            "priority", &priority, .plain, "priority of the node for forwarding packets; the lowest value is preferred")
        try visitor.integer(
            "noPingRetries", &pingRetries, .plain, "number of ping retries before the node counts as down")
    }
}

/// All nodes that the source knows, with their links (Spec/clusterer.md, FULL_TOP_UPDATE).
package struct FullTopologyUpdate: Message {
    package static let name: StaticString = "FULL_TOP_UPDATE"

    package var origin = ClustererOrigin()
    package var sequence: Int32 = 0
    /// The Unix time of the update. Sent by 2.4 and later.
    package var timestamp: Int32 = 0
    package var nodes: [TopologyNode] = []
    package var path = FloodPath()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? { layout.internalIdentity(type: 3) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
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
package struct NodeDescription: Message {
    package static let name: StaticString = "NODE_DESCRIPTION"

    package var origin = ClustererOrigin()
    package var properties = NodeProperties()
    package var path = FloodPath()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout > .a ? layout.internalIdentity(type: 5) : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
        try properties.fields(&visitor, in: layout)
        try path.fields(&visitor, in: layout)
    }
}
