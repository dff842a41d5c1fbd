public import BINWire
public import NIOCore

/// Packets that arrived together from one peer, in order and with checked headers.
public struct InboundPackets: Sendable {
    /// The connection on which the packets arrived. It can also send answers.
    public let connection: PacketConnection
    @usableFromInline
    let buffer: PooledBuffer
    /// The first packet if it spans several reads, otherwise empty.
    @usableFromInline
    let gathered: [UInt8]
    @usableFromInline
    let entries: [Entry]

    @usableFromInline
    struct Entry: Sendable {
        @usableFromInline
        var header: PacketHeader
        /// The offset of the packet in `buffer`; -1 if the packet is in `gathered`.
        @usableFromInline
        var start: Int
    }

    init(connection: PacketConnection, buffer: ByteBuffer, gathered: [UInt8] = [], entries: [Entry]) {
        self.connection = connection
        self.buffer = PooledBuffer(buffer)
        self.gathered = gathered
        self.entries = entries
    }

    /// The number of packets. Batches of a ``PacketInbox`` have at least one.
    @inlinable
    public var count: Int { entries.count }

    public var byteCount: Int { entries.reduce(0) { $0 + $1.header.length } }

    /// The memory that the batch occupies, in bytes.
    var footprint: Int { buffer.bytes.storageCapacity + gathered.count }

    public func header(at index: Int) -> PacketHeader { entries[index].header }

    /// Calls `body` with each packet, in order.
    @inlinable
    public func forEach<E: Error>(_ body: (RawSpan, PacketHeader) throws(E) -> Void) throws(E) {
        let buffer = buffer.bytes
        for entry in entries { try withBytes(of: entry, in: buffer, body) }
    }

    @inlinable
    public func withPacket<Result, E: Error>(
        at index: Int, _ body: (RawSpan, PacketHeader) throws(E) -> Result
    ) throws(E) -> Result {
        try withBytes(of: entries[index], in: buffer.bytes, body)
    }

    @inlinable @inline(__always)
    func withBytes<Result, E: Error>(
        of entry: Entry, in buffer: ByteBuffer, _ body: (RawSpan, PacketHeader) throws(E) -> Result
    ) throws(E) -> Result {
        if entry.start < 0 { return try body(gathered.span.bytes, entry.header) }
        let bytes = buffer.readableBytesSpan
        return try body(bytes.extracting(entry.start..<(entry.start + entry.header.length)), entry.header)
    }

    /// Returns a copy of one packet.
    public func bytes(at index: Int) -> [UInt8] {
        withPacket(at: index) { bytes, _ in bytes.array }
    }
}
