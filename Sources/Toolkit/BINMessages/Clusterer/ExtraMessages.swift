package import BINWire

/// The message that tells nodes to forget a node (Spec/clusterer.md, REMOVE_NODE; 3.2 and later).
package struct RemoveNode: Message {
    package static let name: StaticString = "REMOVE_NODE"

    package var node: Int32 = 0

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout.isDialectC ? layout.extraIdentity(type: 6) : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.integer("nodeId", &node, .node, "the node to forget")
    }
}

/// A message between the configuration scripts of two nodes (Spec/clusterer.md, GENERIC_MSG).
package struct GenericMessage: Message {
    package static let name: StaticString = "GENERIC_MSG"

    package var isRequest: Int32 = 0
    package var tag = Text()
    package var message = Text()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? { layout.extraIdentity(type: 7) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.integer("reqLike", &isRequest, .boolean, "1 if the message is a request, 0 if it is a reply")
        try visitor.text("tag", &tag, .plain, "text that the reply repeats from its request")
        try visitor.text("message", &message, .plain, "text of the message")
    }
}

/// A management command that the receiver runs (Spec/clusterer.md, MI_CMD).
package struct ManagementCommand: Message {
    package static let name: StaticString = "MI_CMD"

    package var command = Text()
    package var parameters = TextList()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? { layout.extraIdentity(type: 8) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("command", &command, .plain, "name of the command")
        try visitor.texts(
            "parameters", &parameters, countedBy: "n", atMost: ClustererLimits.parameters,
            "parameters of the command, in order")
    }
}

/// The announcement that a sharing tag became active on the sender (Spec/clusterer.md, SHTAG_ACTIVE; 3.0 and later).
package struct SharingTagActive: Message {
    package static let name: StaticString = "SHTAG_ACTIVE"

    package var tag = Text()

    package init() {}

    package static func identity(in layout: ClustererLayout) -> MessageIdentity? {
        layout.hasSharingTags ? layout.extraIdentity(type: 13) : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: ClustererLayout) throws(WireError) {
        try visitor.text("tagName", &tag, .plain, "name of the sharing tag")
    }
}
