package import BINWire

/// An encrypted gossip packet (Spec/extensions/gossip.md, type 11).
package struct GossipSealed: Message {
    package static let name: StaticString = "SEALED"

    package var nonce = Text()
    package var box = Text()

    package init() {}

    package static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 11) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.fixedText(
            "nonce", &nonce, size: 24, .opaque, "time, number of the packet and number of the process run")
        try visitor.rest("box", &box, .opaque, "the encrypted packet, followed by its authentication tag")
    }
}
