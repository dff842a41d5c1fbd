public import BINWire

/// The layout of packets from the presence user agent module, pua (Spec/pua.md).
public enum PuaLayout: UInt8, WireLayout {
    case a

    public var name: String { "PUA-A" }
    public var releases: ReleaseSet { ReleaseSet(.from((3, 2), through: (4, 1))) }
}

/// The notice that a record of the presence user agent changed in the shared database (Spec/pua.md, type 1).
public struct PuaUpdate: Message {
    public static let name: StaticString = "CL_PUA_UPDATE_PRES"

    public var presentityURI = Text()
    public var flags: Int32 = 0
    public var id = Text()
    public var event: Int32 = 0
    public var eTag = Text()

    public init() {}

    public static func identity(in layout: PuaLayout) -> MessageIdentity? {
        .packet("pua", type: 1, version: 1, routing: .trailer)
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: PuaLayout) throws(WireError) {
        try visitor.text("presUri", &presentityURI, .uri, "URI of the presentity")
        try visitor.integer("flag", &flags, .puaFlags, "source and kind of the record")
        try visitor.text("id", &id, .plain, "id of the record")
        try visitor.integer("event", &event, .puaEvents, "event package")
        try visitor.text("etag", &eTag, .plain, "ETag, one space for none")
    }
}
