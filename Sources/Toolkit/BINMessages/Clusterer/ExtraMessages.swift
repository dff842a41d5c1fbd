public import BINWire

/// The message that tells nodes to forget a node (Spec/clusterer.md, REMOVE_NODE; 3.2 and later).
public struct RemoveNode: Message {
    public static let name: StaticString = "REMOVE_NODE"

    public var node: Int32 = 0

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout.isDialectC ? layout.extraIdentity(type: 6) : nil
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.integer("nodeId", &node, .node, "the node to forget")
    }
}

/// A message between the configuration scripts of two nodes (Spec/clusterer.md, GENERIC_MSG).
public struct GenericMessage: Message {
    public static let name: StaticString = "GENERIC_MSG"

    public var isRequest: Int32 = 0
    public var tag = Text()
    public var message = Text()

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? { layout.extraIdentity(type: 7) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.integer("reqLike", &isRequest, .boolean, "1 if the message is a request, 0 if it is a reply")
        try visitor.text("tag", &tag, .plain, "text that the reply repeats from its request")
        try visitor.text("message", &message, .plain, "text of the message")
    }
}

/// A management command that the receiver runs (Spec/clusterer.md, MI_CMD).
public struct ManagementCommand: Message {
    public static let name: StaticString = "MI_CMD"

    public var command = Text()
    public var parameters = TextList()

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? { layout.extraIdentity(type: 8) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("command", &command, .plain, "name of the command")
        try visitor.texts(
            "parameters", &parameters, countedBy: "n", atMost: ClustererLimits.parameters,
            "parameters of the command, in order")
    }
}

/// The announcement that a sharing tag became active on the sender (Spec/clusterer.md, SHTAG_ACTIVE; 3.0 and later).
public struct SharingTagActive: Message {
    public static let name: StaticString = "SHTAG_ACTIVE"

    public var tag = Text()

    public init() {}

    public static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout.hasSharingTags ? layout.extraIdentity(type: 13) : nil
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("tagName", &tag, .plain, "name of the sharing tag")
    }
}
