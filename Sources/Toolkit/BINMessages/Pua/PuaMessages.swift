package import BINWire

/// The layout of packets from the presence user agent module, pua (Spec/pua.md).
package enum PuaLayout: UInt8, WireLayout {
    case a

    package var name: String { "PUA-A" }
    package var releases: ReleaseSet { ReleaseSet(.from((3, 2), through: (4, 1))) }
}

/// The notice that a record of the presence user agent changed in the shared database (Spec/pua.md, type 1).
package struct PuaUpdate: Message {
    package static let name: StaticString = "CL_PUA_UPDATE_PRES"

    package var presentityURI = Text()
    package var flags: Int32 = 0
    package var id = Text()
    package var event: Int32 = 0
    package var eTag = Text()

    package init() {}

    package static func identity(in layout: PuaLayout) -> MessageIdentity? {
        .packet("pua", type: 1, version: 1, routing: .trailer)
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: PuaLayout) throws(WireError) {
        try visitor.text("presUri", &presentityURI, .uri, "URI of the presentity")
        try visitor.integer("flag", &flags, .puaFlags, "source and kind of the record")
        try visitor.text("id", &id, .plain, "id of the record")
        try visitor.integer("event", &event, .puaEvents, "event package")
        try visitor.text("etag", &eTag, .plain, "ETag, one space for none")
    }
}
