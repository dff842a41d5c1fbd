public import BINMessages
public import BINWire

/// A buffer for the texts of messages that are built by hand.
public struct Arena {
    /// The bytes that the texts refer to.
    public private(set) var bytes: [UInt8] = []

    public init() {}

    public mutating func text(_ string: String) -> Text { data(Array(string.utf8)) }

    /// Adds a text of arbitrary bytes.
    public mutating func data(_ content: [UInt8]) -> Text {
        let start = bytes.count
        bytes += content
        return Text(offset: UInt32(start), length: UInt32(bytes.count - start))
    }

    public mutating func list(_ strings: [String]) -> TextList {
        let start = bytes.count
        for string in strings {
            bytes.append(littleEndian: UInt16(string.utf8.count))
            bytes.append(contentsOf: string.utf8)
        }
        let extent = Text(offset: UInt32(start), length: UInt32(bytes.count - start))
        return TextList(extent: extent, count: Int32(strings.count))
    }
}

/// Returns `message` as a whole packet, or no bytes if the message exists only inside other packets.
public func packet<M: Message>(
    _ message: M, in layout: M.Layout, from arena: [UInt8],
    routing: Routing? = Routing(cluster: 1, source: 1, destination: 2)
) throws -> [UInt8] {
    guard let identity = M.identity(in: layout), let type = identity.type else { return [] }
    var message = message
    var writer = PacketWriter()
    let name = Array(identity.capability.utf8)
    try writer.begin(capability: name.span.bytes, type: type, version: identity.version ?? 0, framing: layout.framing)
    try message.encode(from: arena.span.bytes, in: layout, into: &writer)
    try writer.finish(routing: identity.routing == .trailer ? routing : nil)
    return writer.copyBytes()
}

/// A sync packet with one more chunk after its last: a marker without a size, as sync v1 has it, and no content.
public func withEmptyLastChunk(_ packet: [UInt8]) -> [UInt8] {
    var packet = packet
    packet.insert(contentsOf: [UInt8](littleEndian: SyncChunks.marker), at: packet.count - 12)
    packet.store(littleEndian: UInt32(packet.count), at: 4)
    return packet
}
