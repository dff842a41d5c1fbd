/// The result of ``Framing/detect(stream:)`` and ``Framing/detect(datagram:)``.
package enum FramingDetection: Hashable, Sendable {
    /// The bytes are the start of a packet with the given framing.
    case packet(Framing)
    case needsMoreBytes
    /// The bytes are not BIN, even if they begin with `P4CK`, as some other formats do.
    case notBIN
}

extension Framing {
    /// The maximum length of a plausible capability name. Real names have 2 to 20 bytes.
    static let longestPlausibleName = 64

    /// Detects the generation of a stream by its magic, length and capability name. At offset 12, a 2.3 packet has the
    /// first letters of the name, and a 2.2 packet the length of the name.
    package static func detect(stream bytes: RawSpan) -> FramingDetection {
        guard bytes.byteCount >= 4 else { return .needsMoreBytes }
        guard bytes.uint32(uncheckedAt: 0) == magic else { return .notBIN }
        guard bytes.byteCount >= Framing.v2_2.minimumLength else {
            // A complete 2.3 packet can be four bytes shorter than the shortest 2.2 packet.
            if bytes.byteCount >= Framing.v2_3.minimumLength, looksLike2_3(bytes) == true { return .packet(.v2_3) }
            return .needsMoreBytes
        }
        switch looksLike2_3(bytes) {
        case true?: return .packet(.v2_3)
        case nil: return .needsMoreBytes
        case false?: break
        }
        switch looksLike2_2(bytes) {
        case true?: return .packet(.v2_2)
        case nil: return .needsMoreBytes
        case false?: return .notBIN
        }
    }

    /// Detects the generation of a datagram: 2.1 if the CRC-32 matches, 2.3 if the length field does.
    package static func detect(datagram bytes: RawSpan) -> FramingDetection {
        guard bytes.byteCount >= Framing.v2_3.minimumLength, bytes.uint32(uncheckedAt: 0) == magic else {
            return .notBIN
        }
        if (try? PacketHeader(datagram: bytes, framing: .v2_1)) != nil { return .packet(.v2_1) }
        if Int(bytes.uint32(uncheckedAt: 4)) == bytes.byteCount, looksLike2_3(bytes) == true { return .packet(.v2_3) }
        // A damaged 2.1 datagram still has a capability name. Returning 2.1 lets the caller report the bad checksum.
        let nameLength = Int(Int32(bitPattern: bytes.uint32(uncheckedAt: 8)))
        if isName(bytes, offset: 12, length: nameLength) == true { return .packet(.v2_1) }
        return .notBIN
    }

    private static func looksLike2_3(_ bytes: RawSpan) -> Bool? {
        let length = Int(bytes.uint32(uncheckedAt: 4))
        let nameLength = Int(bytes.uint16(uncheckedAt: 10))
        guard length >= Framing.v2_3.minimumLength, length <= maximumLength, nameLength <= length - 16 else {
            return false
        }
        return isName(bytes, offset: 12, length: nameLength)
    }

    private static func looksLike2_2(_ bytes: RawSpan) -> Bool? {
        let length = Int(bytes.uint16(uncheckedAt: 4))
        let nameLength = Int(Int32(bitPattern: bytes.uint32(uncheckedAt: 12)))
        guard length >= Framing.v2_2.minimumLength, nameLength <= length - 20 else { return false }
        return isName(bytes, offset: 16, length: nameLength)
    }

    /// Returns whether a plausible capability name begins at `offset`, or nil if more bytes are needed to decide.
    private static func isName(_ bytes: RawSpan, offset: Int, length: Int) -> Bool? {
        guard length > 0, length <= longestPlausibleName else { return false }
        for index in offset..<(offset + length) {
            guard index < bytes.byteCount else { return nil }
            switch bytes.uint8(uncheckedAt: index) {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: "."):
                continue
            default:
                return false
            }
        }
        return true
    }
}
