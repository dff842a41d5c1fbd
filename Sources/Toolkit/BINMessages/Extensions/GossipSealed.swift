public import BINWire

/// An encrypted gossip packet (Spec/extensions/gossip.md, type 11).
public struct GossipSealed: Message {
    public static let name: StaticString = "SEALED"

    public var nonce = Text()
    public var box = Text()

    public init() {}

    public static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 11) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.fixedText(
            "nonce", &nonce, size: 24, .opaque, "time, number of the packet and number of the process run")
        try visitor.rest("box", &box, .opaque, "the encrypted packet, followed by its authentication tag")
    }
}
