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
    var entries: [Entry]
    /// The memory that the batch occupies, in bytes.
    private(set) var footprint: Int
    /// Nil unless the batch has envelopes that are still to be unpacked.
    private var intake: PacketIntake?
    /// Nil unless the listener acknowledges.
    var receipt: ReceivedStream.Receipt?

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
        footprint = buffer.storageCapacity + gathered.count
    }

    /// The number of packets. Batches of a ``PacketInbox`` have at least one.
    @inlinable
    public var count: Int { entries.count }

    public var byteCount: Int { entries.reduce(0) { $0 + $1.header.length } }

    /// The total size of the packets, and whether any of them is an envelope. One pass over the entries finds both.
    var survey: (bytes: Int, hasEnvelope: Bool) {
        let nameLength = UInt32(Envelope.capability.utf8.count)
        var bytes = 0
        var candidates = 0
        for entry in entries {
            bytes &+= entry.header.length
            if entry.header.capability.length == nameLength { candidates &+= 1 }
        }
        return (bytes, candidates > 0 && (0..<count).contains { withPacket(at: $0) { Envelope.isEnvelope($1, $0) } })
    }

    /// Returns some of the packets. All parts share one buffer, which counts for the last part.
    func part(_ range: Range<Int>, unpackedBy intake: PacketIntake) -> InboundPackets {
        var part = self
        (part.entries, part.intake) = (Array(entries[range]), intake)
        if range.upperBound < count { part.footprint = 0 }
        return part
    }

    /// The host in whose turn the inbox passes the batch on.
    var host: IPAddress { receipt?.stream.host ?? connection.host }

    /// The batch as the consumer gets it: without envelopes, and without packets that it has got before. Nil if none is left.
    var unpacked: InboundPackets? {
        guard receipt?.isWithdrawn != true, var batch = intake.map({ $0.unpack(self) }) ?? self else { return nil }
        batch.entries.removeFirst(receipt?.repeated ?? 0)
        batch.receipt = receipt
        return batch
    }

    /// Tells the sender that the consumer has handled the batch. This needs ``TCPServer/Configuration/acknowledges``.
    /// - Parameter count: the number of handled packets, from the first one on; by default all.
    public func acknowledge(first count: Int = .max) {
        guard let receipt, count > 0 else { return }
        receipt.finish(first: count < self.count ? count : receipt.numbers.count)
    }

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
