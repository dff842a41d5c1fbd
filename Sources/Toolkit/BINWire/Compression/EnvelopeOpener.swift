/// Unpacks envelopes and passes all other packets through.
///
/// Checks an envelope completely before it delivers the first packet (Spec/extensions/deflate.md, DX-9 to DX-15). One
/// opener can serve many connections.
public struct EnvelopeOpener: ~Copyable, Sendable {
    /// The fields of an envelope before its payload.
    package struct Fields: Hashable, Sendable {
        /// The Adler-32 of the compression dictionary; 0 if none was used.
        package var dictionary: Int32
        package var packetCount: Int32
        /// The inflated size of the payload in bytes.
        package var inflatedSize: Int32
        /// The CRC-32 of the inflated payload.
        package var checksum: UInt32
        /// The position of the payload in the envelope.
        package var payload: Range<Int>
    }

    public let dictionaries: [DeflateDictionary]
    /// The maximum size of a packet inside an envelope, in bytes.
    public let maximumLength: Int
    private var inflater: Inflater

    public init(
        limits: InflationLimits = InflationLimits(), dictionaries: [DeflateDictionary] = [.bin1],
        maximumLength: Int = Framing.maximumLength
    ) {
        self.dictionaries = dictionaries
        self.maximumLength = maximumLength
        inflater = Inflater(limits: limits)
    }

    /// Passes each packet of an envelope to `receive`, or `packet` itself if it is not an envelope. The bytes are valid
    /// only while `receive` runs.
    /// - Throws: ``WireError`` before the first call of `receive`. Its offset counts from the start of the envelope.
    public mutating func open(
        _ packet: RawSpan, _ header: PacketHeader, _ receive: (RawSpan, PacketHeader) -> Void
    ) throws(WireError) {
        guard Envelope.isEnvelope(header, packet) else {
            receive(packet, header)
            return
        }
        let fields = try EnvelopeOpener.fields(packet, header)
        let sizeOffset = fields.payload.lowerBound - 8
        guard fields.packetCount >= 1, Int(fields.packetCount) <= Envelope.maximumPackets else {
            throw WireError(.countOutOfRange, at: sizeOffset - 4)
        }
        // The inflater also checks the size, but it would report the offset of the payload instead of the size field.
        guard fields.inflatedSize > 0, Int(fields.inflatedSize) <= inflater.limits.maximumSize else {
            throw WireError(.inflatedSizeOutOfRange, at: sizeOffset)
        }
        guard Int(fields.packetCount) * Framing.v2_3.minimumLength <= Int(fields.inflatedSize) else {
            throw WireError(.innerPacketCountMismatch, at: sizeOffset - 4)
        }
        try inflater.inflate(
            packet.extracting(fields.payload), exactly: Int(fields.inflatedSize),
            dictionary: try dictionary(fields.dictionary, sizeOffset - 8), offset: fields.payload.lowerBound)
        let inflated = inflater.bytes
        guard DeflateChecksums.crc32(inflated) == fields.checksum else {
            throw WireError(.badChecksum, at: sizeOffset + 4)
        }
        try check(inflated, fields)
        var splitter = StreamSplitter(framing: .v2_3, maximumLength: maximumLength)
        var position = 0
        while let frame = try splitter.next(in: inflated, at: &position) {
            receive(splitter.bytes(of: frame, in: inflated), frame.header)
        }
    }

    /// Reads the fields of an envelope without checking their values.
    package static func fields(_ packet: RawSpan, _ header: PacketHeader) throws(WireError) -> Fields {
        guard header.type == Envelope.type, header.version == Envelope.version else {
            throw WireError(.unknownEnvelope, at: header.typeOffset)
        }
        let routing = try Routing(trailerOf: packet, header: header)
        let end = header.length - routing.size
        var cursor = FieldCursor(packet, range: header.bodyOffset..<end, framing: .v2_3)
        return Fields(
            dictionary: try cursor.readInt32(), packetCount: try cursor.readInt32(),
            inflatedSize: try cursor.readInt32(),
            checksum: UInt32(bitPattern: try cursor.readInt32()), payload: cursor.offset..<end)
    }

    private func dictionary(_ id: Int32, _ offset: Int) throws(WireError) -> DeflateDictionary? {
        guard id != 0 else { return nil }
        guard let known = dictionaries.first(where: { $0.id == id }) else {
            throw WireError(.unknownDictionary, at: offset)
        }
        return known
    }

    /// Checks all packets of an inflated envelope, so that none is delivered if one is invalid.
    private func check(_ inflated: RawSpan, _ fields: Fields) throws(WireError) {
        var splitter = StreamSplitter(framing: .v2_3, maximumLength: maximumLength)
        var position = 0
        var count = 0
        do throws(WireError) {
            while let frame = try splitter.next(in: inflated, at: &position) {
                count += 1
                guard !Envelope.isEnvelope(frame.header, splitter.bytes(of: frame, in: inflated)) else {
                    throw WireError(.nestedEnvelope, at: fields.payload.lowerBound)
                }
            }
        } catch {
            throw error.code == .nestedEnvelope ? error : WireError(.badInnerPacket, at: fields.payload.lowerBound)
        }
        guard splitter.pendingBytes == 0 else { throw WireError(.badInnerPacket, at: fields.payload.lowerBound) }
        guard count == Int(fields.packetCount) else {
            throw WireError(.innerPacketCountMismatch, at: fields.payload.lowerBound - 12)
        }
    }
}
