package import BINWire

/// A request to join the cluster (Spec/clusterer.md, dialect A; 2.3 only).
package struct JoinRequest: Message {
    package static let name: StaticString = "JOIN_REQUEST"

    package var origin = ClustererOrigin()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout == .a ? layout.internalIdentity(type: 5) : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
    }
}

/// The permission to join the cluster (Spec/clusterer.md, dialect A; 2.3 only).
package struct JoinAccept: Message {
    package static let name: StaticString = "JOIN_ACCEPT"

    package var origin = ClustererOrigin()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout == .a ? layout.internalIdentity(type: 6) : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
    }
}

/// The description of a node that has joined (Spec/clusterer.md, dialect A; 2.3 only).
package struct JoinConfirm: Message {
    package static let name: StaticString = "JOIN_CONFIRM"

    package var origin = ClustererOrigin()
    package var description = Text()
    package var properties = NodeProperties()
    package var linkStateSequence: Int32 = 0
    package var topologySequence: Int32 = 0
    package var isOriginalSource: Int32 = 0
    package var path = FloodPath()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout == .a ? layout.internalIdentity(type: 7) : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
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
package struct TopologyDescription: Message {
    package static let name: StaticString = "TOP_DESCRIPTION"

    package var origin = ClustererOrigin()
    package var nodes: [NodeLinks] = []

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout == .a ? layout.internalIdentity(type: 8) : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
        try visitor.records(
            "nodes", &nodes, countedBy: "noNodes", atMost: ClustererLimits.nodes, in: layout,
            "nodes that the message describes")
    }
}

package struct NodeLinks: FieldGroup, Hashable {
    package var node: Int32 = 0
    package var neighbours: [Int32] = []

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.integer("nodeId", &node, .node, "id of the node")
        try visitor.integers(
            "neigh", &neighbours, countedBy: "noNeigh", atMost: ClustererLimits.nodes, .node,
            "nodes to which this node has a link")
    }
}
