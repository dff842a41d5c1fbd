package import BINWire

/// The first fields of every internal packet of the clusterer: the cluster, and the node that created the packet.
package struct ClustererOrigin: FieldGroup, Hashable {
    package var cluster: Int32 = 0
    package var source: Int32 = 0

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.integer("clusterId", &cluster, .cluster, "id of the cluster")
        try visitor.integer("sourceNodeId", &source, .node, "node that created the packet; forwarders keep it")
    }
}

/// The nodes that a flooded packet has passed, sent as its last field (Spec/clusterer.md, flooding).
package struct FloodPath: FieldGroup, Hashable {
    package var nodes: [Int32] = []

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.integers(
            "path", &nodes, countedBy: "pathLen", atMost: ClustererLimits.path, .node,
            "nodes that the packet has passed, the originator first")
    }

    /// Returns a path that is too long for the receiver to forward (CL-26).
    package static func unforwarded(from node: Int32) -> FloodPath {
        var path = FloodPath()
        path.nodes = Array(repeating: node, count: Int(ClustererLimits.path))
        return path
    }

    /// Whether the path names only the originator.
    package var isDirect: Bool { !nodes.isEmpty && nodes.allSatisfy { $0 == nodes.first } }
}

/// A probe of a link, answered by ``Pong`` (Spec/clusterer.md, PING).
package struct Ping: Message {
    package static let name: StaticString = "PING"

    package var origin = ClustererOrigin()
    /// Whether the ``Pong`` should list all nodes that its sender knows. Sent by 2.4 and later.
    package var requestsNodeList: Int32 = 0

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? { layout.internalIdentity(type: 0) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
        if layout > .a {
            try visitor.integer("reqNodeList", &requestsNodeList, .boolean, "1 asks for the list of known nodes")
        }
    }
}

/// The answer to ``Ping`` (Spec/clusterer.md, PONG).
package struct Pong: Message {
    package static let name: StaticString = "PONG"

    package var origin = ClustererOrigin()
    /// The other nodes that the sender knows, if the ``Ping`` asked for them. Sent by 2.4 and later.
    package var nodes: [Int32] = []

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? { layout.internalIdentity(type: 1) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
        if layout > .a {
            try visitor.integers(
                "nodeIds", &nodes, countedBy: "n", atMost: ClustererLimits.nodes, .node,
                "other nodes that the sender knows")
        }
    }
}

/// The answer to a packet from a node that is unknown to the receiver (Spec/clusterer.md, UNKNOWN_ID).
package struct UnknownID: Message {
    package static let name: StaticString = "UNKNOWN_ID"

    package var origin = ClustererOrigin()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? { layout.internalIdentity(type: 4) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
    }
}

/// The new state of the link between the source node and a neighbour (Spec/clusterer.md, LS_UPDATE).
package struct LinkStateUpdate: Message {
    package static let name: StaticString = "LS_UPDATE"

    package var origin = ClustererOrigin()
    package var sequence: Int32 = 0
    /// The Unix time of the update. Sent by 2.4 and later.
    package var timestamp: Int32 = 0
    package var neighbour: Int32 = 0
    package var state: Int32 = 0
    package var path = FloodPath()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? { layout.internalIdentity(type: 2) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try origin.fields(&visitor, in: layout)
        try visitor.integer("seq", &sequence, .plain, "sequence number, 0 after a restart")
        if layout > .a {
            try visitor.integer("timestamp", &timestamp, .unixTime, "Unix time in seconds")
        }
        try visitor.integer("neighbourId", &neighbour, .node, "node at the other end of the link")
        try visitor.integer("state", &state, .linkState, "state of the link: 0 up, 1 down")
        try path.fields(&visitor, in: layout)
    }
}
