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

    /// The place of a packet. The consumer reads the header again, which is faster than getting it from another thread.
    @usableFromInline
    struct Entry: Sendable {
        /// The offset of the packet in `buffer`; -1 if the packet is in `gathered`.
        @usableFromInline
        let start: Int32
        @usableFromInline
        let length: UInt32
        @usableFromInline
        let framing: Framing
        /// Whether the name of the capability is as long as that of envelopes.
        let mayBeEnvelope: Bool

        @inline(__always)
        init(header: PacketHeader, start: Int) {
            self.start = Int32(truncatingIfNeeded: start)
            length = UInt32(truncatingIfNeeded: header.length)
            framing = header.framing
            mayBeEnvelope = header.capability.length == "ext-deflate".utf8.count
        }
    }

    init(connection: PacketConnection, buffer: ByteBuffer, gathered: [UInt8] = [], entries: [Entry]) {
        self.connection = connection
        self.buffer = PooledBuffer(buffer)
        self.gathered = gathered
        self.entries = entries
        footprint = buffer.storageCapacity + gathered.capacity
    }

    /// The number of packets. Batches of a ``PacketInbox`` have at least one.
    @inlinable
    public var count: Int { entries.count }

    public var byteCount: Int { entries.reduce(0) { $0 + Int($1.length) } }

    /// The total size of the packets, and whether any of them is an envelope. One pass over the entries finds both.
    var survey: (bytes: Int, hasEnvelope: Bool) {
        var bytes = 0
        var candidates = 0
        for entry in entries {
            bytes &+= Int(entry.length)
            if entry.mayBeEnvelope { candidates &+= 1 }
        }
        return (bytes, candidates > 0 && (0..<count).contains { withPacket(at: $0) { Envelope.isEnvelope($1, $0) } })
    }

    /// Returns some of the packets. All parts share one buffer, which counts for the last part.
    func part(_ range: Range<Int>, unpackedBy intake: PacketIntake) -> InboundPackets {
        var part = self
        part.entries = Array(entries[range])
        part.intake = intake
        if range.upperBound < count { part.footprint = 0 }
        return part
    }

    /// The host under which the inbox queues the batch.
    var host: IPAddress { receipt?.stream.host ?? connection.host }

    /// The batch as the consumer gets it: without envelopes, and without packets that it has got before. Nil if none is left.
    var unpacked: InboundPackets? {
        guard receipt?.isWithdrawn != true, var batch = intake.map({ $0.unpack(self) }) ?? self else { return nil }
        batch.entries.removeFirst(receipt?.repeated ?? 0)
        batch.receipt = receipt
        return batch
    }

    /// Whether the sender waits for ``acknowledge(first:)``.
    package var needsAcknowledgement: Bool { receipt != nil }

    /// Tells the sender that the consumer has handled the batch. This needs ``TCPServer/Configuration/acknowledges``.
    /// - Parameter count: the number of handled packets, from the first one on; by default all.
    public func acknowledge(first count: Int = .max) { acknowledge(first: count, ending: nil) }

    func acknowledge(first count: Int, ending progress: BatchProgress?) {
        guard let receipt else { return }
        receipt.finish(first: count < self.count ? count : receipt.numbers.count, ending: progress)
    }

    /// Calls `body` with one packet after the other, for as long as it returns true.
    @inline(always)
    func forEach(while body: (RawSpan) throws -> Bool) rethrows {
        let buffer = buffer.bytes
        let bytes = buffer.readableBytesSpan
        for entry in entries {
            let start = Int(entry.start)
            let packet = start < 0 ? gathered.span.bytes : bytes.extracting(start..<(start + Int(entry.length)))
            guard try body(packet) else { return }
        }
    }

    public func header(at index: Int) -> PacketHeader { withPacket(at: index) { $1 } }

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
        if entry.start < 0 { return try body(gathered.span.bytes, Self.header(of: gathered.span.bytes, entry.framing)) }
        let start = Int(entry.start)
        let packet = buffer.readableBytesSpan.extracting(start..<(start + Int(entry.length)))
        return try body(packet, Self.header(of: packet, entry.framing))
    }

    @inlinable @inline(__always)
    static func header(of packet: RawSpan, _ framing: Framing) -> PacketHeader {
        guard let header = try? PacketHeader(parsing: packet, framing: framing, maximumLength: .max) else {
            preconditionFailure("a batch has only packets whose headers were checked")
        }
        return header
    }

    /// Returns a copy of one packet.
    public func bytes(at index: Int) -> [UInt8] {
        withPacket(at: index) { bytes, _ in bytes.array }
    }
}
