/// The header of a packet, with a valid magic, length and capability name (Spec/framing.md). It contains only numbers
/// and offsets, so it can outlive the bytes of the packet.
@frozen
public struct PacketHeader: Hashable, Sendable {
    public var framing: Framing
    /// The length of the whole packet in bytes. For 2.1 this is the length of the datagram.
    public var length: Int
    /// The version of the capability's packet format; 0 in 2.1, which sends no version.
    public var version: Int16
    /// The position of the capability name (before 2.4: the module name) in the packet.
    public var capability: Text
    /// The number of the message within its capability.
    public var type: Int32
    /// 2.2 only: the four bytes that senders leave uninitialised and receivers ignore. This library writes zeros.
    @usableFromInline package var undefinedBytes: UInt32

    @inlinable
    public var hasVersion: Bool { framing != .v2_1 }

    @inlinable
    public var typeOffset: Int { Int(capability.offset) + Int(capability.length) }

    /// The offset of the first field.
    @inlinable
    public var bodyOffset: Int { typeOffset + 4 }

    @inlinable @inline(__always)
    init(framing: Framing, length: Int, version: Int16, capability: Text, type: Int32, undefinedBytes: UInt32) {
        self.framing = framing
        self.length = length
        self.version = version
        self.capability = capability
        self.type = type
        self.undefinedBytes = undefinedBytes
    }

    /// Reads the header of the packet at the beginning of `bytes`. In 2.1, `bytes` must be exactly one datagram.
    @inlinable @inline(__always)
    public init(
        parsing bytes: RawSpan, framing: Framing, maximumLength: Int = Framing.maximumLength
    ) throws(WireError) {
        guard bytes.byteCount >= framing.minimumLength else { throw WireError(.packetTooShort, at: bytes.byteCount) }
        guard bytes.uint32(uncheckedAt: 0) == Framing.magic else { throw WireError(.badMagic, at: 0) }
        let length: Int
        var version: Int16 = 0
        let nameLength: Int
        var undefinedBytes: UInt32 = 0
        switch framing {
        case .v2_1:
            length = bytes.byteCount
            nameLength = Int(Int32(bitPattern: bytes.uint32(uncheckedAt: 8)))
        case .v2_2:
            length = Int(bytes.uint16(uncheckedAt: 4))
            version = Int16(bitPattern: bytes.uint16(uncheckedAt: 8))
            undefinedBytes = UInt32(bytes.uint16(uncheckedAt: 6)) | UInt32(bytes.uint16(uncheckedAt: 10)) << 16
            nameLength = Int(Int32(bitPattern: bytes.uint32(uncheckedAt: 12)))
        case .v2_3:
            length = Int(bytes.uint32(uncheckedAt: 4))
            version = Int16(bitPattern: bytes.uint16(uncheckedAt: 8))
            nameLength = Int(bytes.uint16(uncheckedAt: 10))
        }
        guard length >= framing.minimumLength else { throw WireError(.packetTooShort, at: 4) }
        guard length <= maximumLength else { throw WireError(.packetTooLong, at: 4) }
        guard length <= bytes.byteCount else { throw WireError(.lengthMismatch, at: 4) }
        let nameOffset = framing.fixedHeaderSize
        guard nameLength > 0 else {
            throw WireError(.badCapabilityLength, at: nameOffset - framing.textLengthSize)
        }
        guard nameLength <= length - nameOffset - 4 else {
            throw WireError(.capabilityPastEnd, at: nameOffset - framing.textLengthSize)
        }
        let name = Text(offset: UInt32(truncatingIfNeeded: nameOffset), length: UInt32(truncatingIfNeeded: nameLength))
        self.init(
            framing: framing, length: length, version: version, capability: name,
            type: Int32(bitPattern: bytes.uint32(uncheckedAt: nameOffset + nameLength)), undefinedBytes: undefinedBytes)
    }

    /// Returns whether bytes begin with the magic and with their own length, like a whole packet of 2.3.
    @inlinable @inline(__always)
    package static func beginsWhole(_ bytes: RawSpan) -> Bool {
        let length = UInt64(truncatingIfNeeded: bytes.byteCount)
        return length >= 8 && length <= Framing.maximumLength
            && bytes.uint64(uncheckedAt: 0) == UInt64(Framing.magic) | length << 32
    }

    /// Reads the header of a datagram, which must be exactly one packet. For 2.1 it also checks the CRC-32.
    @inlinable
    public init(datagram: RawSpan, framing: Framing) throws(WireError) {
        try self.init(parsing: datagram, framing: framing)
        guard length == datagram.byteCount else { throw WireError(.lengthMismatch, at: 4) }
        if framing == .v2_1 {
            let checksum = Checksum.compute(datagram.extracting(8..<datagram.byteCount))
            guard checksum == datagram.uint32(uncheckedAt: 4) else { throw WireError(.badChecksum, at: 4) }
        }
    }
}
