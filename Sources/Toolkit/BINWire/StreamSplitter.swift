/// Splits a byte stream, read in chunks of any size, into packets.
///
/// Copies only packets that span several chunks. After a framing error, every further call throws the same error.
///
/// ```swift
/// var splitter = StreamSplitter()     // once for each stream
///
/// var position = 0                    // for each chunk
/// while let frame = try splitter.next(in: chunk, at: &position) {
///     print(frame.header.type, splitter.bytes(of: frame, in: chunk).byteCount)
/// }
/// ```
public struct StreamSplitter: Sendable {
    /// A packet found by ``StreamSplitter/next(in:at:)``.
    @frozen
    public struct Frame: Hashable, Sendable {
        public let header: PacketHeader
        /// The offset of the packet in the chunk; nil if it spans several chunks.
        public let chunkOffset: Int?

        @inlinable
        init(header: PacketHeader, chunkOffset: Int?) {
            self.header = header
            self.chunkOffset = chunkOffset
        }
    }

    /// The generation of the stream: 2.2 or 2.3. Packets of 2.1 are datagrams.
    public let framing: Framing
    /// The maximum packet size in bytes.
    public let maximumLength: Int
    /// The position in the stream of the incomplete packet; after an error, the position of the refused packet.
    public var packetOffset: UInt64 { streamOffset }
    /// The number of null strings that were skipped between packets. In 2.2, the packet length does not include a null
    /// string at the end of the packet.
    package private(set) var skippedNullStrings = 0

    @usableFromInline
    var streamOffset: UInt64 = 0
    @usableFromInline
    var carry: [UInt8] = []
    @usableFromInline
    var deliveredFromCarry = false
    @usableFromInline
    var failure: WireError?

    /// Creates a splitter. Packets have at most 65,535 bytes up to release 3.6, and 65,515 since 4.0.
    public init(framing: Framing = .v2_3, maximumLength: Int = Framing.maximumLength) {
        precondition(framing != .v2_1, "2.1 packets are datagrams; read them with PacketHeader(datagram:framing:)")
        self.framing = framing
        self.maximumLength = maximumLength
    }

    /// The number of buffered bytes of an incomplete packet.
    package var pendingBytes: Int { deliveredFromCarry ? 0 : carry.count }

    /// The buffered bytes of the incomplete or refused packet. To find the next packet after a framing error, search
    /// these bytes first, then the unread rest of the chunk.
    public var pending: RawSpan {
        @_lifetime(borrow self)
        borrowing get {
            let bytes = unsafe carry.span.bytes.extracting(first: pendingBytes)
            return unsafe _overrideLifetime(bytes, borrowing: self)
        }
    }

    /// Returns the next packet, or nil if all of `chunk` was consumed.
    /// - Parameter position: the offset in `chunk` at which to continue; 0 for a new chunk. The call advances it.
    @inlinable @inline(__always)
    public mutating func next(in chunk: RawSpan, at position: inout Int) throws(WireError) -> Frame? {
        // The fast path, inlined into the caller: the next packet is complete in this chunk.
        if carry.isEmpty, failure == nil, position < chunk.byteCount,
            let header = try? PacketHeader(
                parsing: chunk.extracting(position..<chunk.byteCount), framing: framing, maximumLength: maximumLength)
        {
            let start = position
            position += header.length
            streamOffset += UInt64(header.length)
            return Frame(header: header, chunkOffset: start)
        }
        return try nextSlowly(in: chunk, at: &position)
    }

    /// Passes the header and the offset of each further packet that is whole in the chunk to `body`. This is faster than
    /// ``next(in:at:)``, which goes on after it. It does nothing for the framing of 2.2.
    @inlinable @inline(__always)
    package mutating func skipWholePackets(
        in chunk: RawSpan, at position: inout Int, _ body: (PacketHeader, Int) -> Void
    ) {
        guard carry.isEmpty, failure == nil, framing == .v2_3 else { return }
        var start = position
        let maximumLength = maximumLength
        while let header = try? PacketHeader(
            parsing: chunk.extracting(start..<chunk.byteCount), framing: .v2_3, maximumLength: maximumLength)
        {
            body(header, start)
            start &+= header.length
        }
        streamOffset += UInt64(start - position)
        position = start
    }

    @usableFromInline
    mutating func nextSlowly(in chunk: RawSpan, at position: inout Int) throws(WireError) -> Frame? {
        if let failure { throw failure }
        do throws(WireError) {
            if deliveredFromCarry {
                streamOffset += UInt64(carry.count)
                carry.removeAll(keepingCapacity: true)
                deliveredFromCarry = false
            }
            if !carry.isEmpty { return try nextFromCarry(chunk, &position) }
            return try nextFromChunk(chunk, &position)
        } catch {
            failure = error
            throw error
        }
    }

    /// Returns the bytes of `frame`, which must be the last result of ``next(in:at:)`` for the same chunk.
    @_lifetime(borrow self, copy chunk)
    public borrowing func bytes(of frame: Frame, in chunk: RawSpan) -> RawSpan {
        if let start = frame.chunkOffset {
            return unsafe _overrideLifetime(
                chunk.extracting(start..<(start + frame.header.length)), borrowing: self)
        }
        return unsafe _overrideLifetime(carry.span.bytes, borrowing: self)
    }

    /// Gives away the packet that spans several chunks, which must be the last result of ``next(in:at:)``.
    package mutating func takeGathered() -> [UInt8] {
        streamOffset += UInt64(carry.count)
        deliveredFromCarry = false
        return exchange(&carry, with: [])
    }

    /// Returns the next packet of the chunk without copying it. Buffers an incomplete packet at the end.
    private mutating func nextFromChunk(_ chunk: RawSpan, _ position: inout Int) throws(WireError) -> Frame? {
        let available = chunk.byteCount - position
        guard available > 0 else { return nil }
        var rest = chunk.extracting(position..<chunk.byteCount)
        switch try expectedLength(rest) {
        case .nullString:
            skipNullString()
            position += 4
            return try nextFromChunk(chunk, &position)
        case .packet(let length) where length <= available:
            rest = rest.extracting(first: length)
            let header = try PacketHeader(parsing: rest, framing: framing, maximumLength: maximumLength)
            let start = position
            position += length
            streamOffset += UInt64(length)
            return Frame(header: header, chunkOffset: start)
        case let expectation:
            // A peer that announces a large packet must send a part of it before it costs that memory.
            if case .packet(let length) = expectation, length <= 8 * available { carry.reserveCapacity(length) }
            carry.append(rest)
            position = chunk.byteCount
            return nil
        }
    }

    /// Completes the buffered packet with bytes from the chunk.
    private mutating func nextFromCarry(_ chunk: RawSpan, _ position: inout Int) throws(WireError) -> Frame? {
        while true {
            let wanted: Int
            switch try expectedLength(unsafe carry.span.bytes) {
            case .nullString:
                // The buffer holds a null string (four zero bytes), followed by the magic of the next packet.
                carry.removeFirst(4)
                skipNullString()
                continue
            case .packet(let length):
                if carry.count == length {
                    let header = try PacketHeader(
                        parsing: unsafe carry.span.bytes, framing: framing, maximumLength: maximumLength)
                    deliveredFromCarry = true
                    return Frame(header: header, chunkOffset: nil)
                }
                wanted = length - carry.count
            case .unknown:
                wanted = 1
            }
            let available = chunk.byteCount - position
            guard available > 0 else { return nil }
            let taken = Swift.min(wanted, available)
            carry.append(chunk.extracting(position..<(position + taken)))
            position += taken
        }
    }

    private enum Expectation {
        case packet(length: Int)
        case nullString
        case unknown
    }

    /// Checks the first bytes of a packet, as far as they have arrived, and returns its length.
    private func expectedLength(_ bytes: RawSpan) throws(WireError) -> Expectation {
        guard bytes.byteCount >= 4 else {
            try checkPartialMagic(bytes)
            return .unknown
        }
        if bytes.uint32(uncheckedAt: 0) != Framing.magic {
            guard framing == .v2_2, bytes.uint32(uncheckedAt: 0) == 0, packetOffset > 0 else {
                throw WireError(.badMagic, at: 0)
            }
            guard bytes.byteCount >= 8 else { return .unknown }
            guard bytes.uint32(uncheckedAt: 4) == Framing.magic else { throw WireError(.badMagic, at: 0) }
            return .nullString
        }
        guard bytes.byteCount >= framing.lengthPrefixSize else { return .unknown }
        let length = framing == .v2_2 ? Int(bytes.uint16(uncheckedAt: 4)) : Int(bytes.uint32(uncheckedAt: 4))
        guard length >= framing.minimumLength else { throw WireError(.packetTooShort, at: 4) }
        guard length <= maximumLength else { throw WireError(.packetTooLong, at: 4) }
        return .packet(length: length)
    }

    /// Checks the beginning of a packet before all four bytes of the magic have arrived.
    private func checkPartialMagic(_ bytes: RawSpan) throws(WireError) {
        let mayBeNullString = framing == .v2_2 && packetOffset > 0
        var isMagic = true
        var isZero = true
        for index in 0..<bytes.byteCount {
            let byte = bytes.uint8(uncheckedAt: index)
            isMagic = isMagic && byte == UInt8(truncatingIfNeeded: Framing.magic >> (8 * UInt32(index)))
            isZero = isZero && byte == 0
        }
        guard isMagic || (mayBeNullString && isZero) else { throw WireError(.badMagic, at: 0) }
    }

    private mutating func skipNullString() {
        skippedNullStrings += 1
        streamOffset += 4
    }
}
