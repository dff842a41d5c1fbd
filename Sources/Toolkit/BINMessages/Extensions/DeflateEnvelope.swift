package import BINWire

/// The layout of compressed packets (Spec/extensions/deflate.md), which no release of OpenSIPS sends.
package enum DeflateLayout: UInt8, WireLayout {
    case a

    package var name: String { "DX-A" }
    package var releases: ReleaseSet { ReleaseSet() }
}

/// Several packets compressed into one (Spec/extensions/deflate.md, type 1).
///
/// Use ``BINWire/EnvelopePacker`` to compress packets, and ``BINWire/EnvelopeOpener`` to restore them.
package struct DeflateEnvelope: Message {
    package static let name: StaticString = "ENVELOPE"

    package var dictionary: Int32 = 0
    package var packetCount: Int32 = 0
    package var inflatedSize: Int32 = 0
    package var checksum: Int32 = 0
    package var payload = Text()

    package init() {}

    package static func identity(in layout: DeflateLayout) -> MessageIdentity? {
        .packet(Envelope.capability, type: Envelope.type, version: Envelope.version, routing: .trailer)
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: DeflateLayout) throws(WireError) {
        try visitor.integer("dictionary", &dictionary, .bits, "Adler-32 of the dictionary, 0 for none")
        // Not declared with `count`, because the message has no list with this number of elements.
        try visitor.integer("packetCount", &packetCount, .plain, "number of packets inside, 1 to 65535")
        try visitor.integer("inflatedSize", &inflatedSize, .plain, "size of the packets inside, in bytes")
        try visitor.integer("checksum", &checksum, .bits, "CRC-32 of the packets inside")
        try visitor.rest("payload", &payload, .opaque, "the packets, concatenated, in raw deflate format")
    }
}
