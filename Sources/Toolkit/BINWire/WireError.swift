/// The reason why a packet was refused or cannot be written, and the offset of the error.
///
/// The error has eight bytes, so that a typed throw returns it in a register. It therefore does not name the field:
/// `BINMessages` decodes the message again to find it.
@frozen
public struct WireError: Error, Hashable, Sendable {
    public let code: Code
    /// The offset of the error from the first byte of the packet.
    public let offset: UInt32

    /// Creates an error. Offsets over 4 GiB are clamped.
    @inlinable @inline(never)
    public init(_ code: Code, at offset: Int) {
        self.code = code
        self.offset = UInt32(clamping: offset)
    }

    /// The reason for an error (Spec/receiver.md). The raw value is its name in the test vectors.
    @frozen
    public enum Code: String, Hashable, Sendable, CaseIterable {
        case badMagic
        case packetTooShort
        case packetTooLong
        case lengthMismatch
        case badCapabilityLength
        case capabilityPastEnd
        case badChecksum
        case trailerMissing
        case integerPastEnd
        case lengthPastEnd
        case negativeLength
        case textPastEnd
        case wrongValueSize
        case countOutOfRange
        case valueOutOfRange
        case trailingBytes
        case badChunkMarker
        case badChunkSize
        case packetFull
        case textOutsideSource
        case unknownEnvelope
        case unknownDictionary
        case inflatedSizeOutOfRange
        case inflationRatioTooHigh
        case badDeflateData
        case deflateDataCutShort
        case inflatedSizeMismatch
        case bytesBehindDeflateData
        case badInnerPacket
        case innerPacketCountMismatch
        case nestedEnvelope
    }
}

extension WireError: CustomStringConvertible {
    public var description: String { "\(code) at offset \(offset)" }
}

extension WireError.Code: CustomStringConvertible {
    public var description: String {
        switch self {
        case .badMagic: "the packet does not begin with P4CK"
        case .packetTooShort: "the packet is shorter than the smallest packet"
        case .packetTooLong: "the packet is longer than the largest packet"
        case .lengthMismatch: "the length field differs from the number of bytes"
        case .badCapabilityLength: "the capability name has no valid length"
        case .capabilityPastEnd: "the capability name runs past the end of the packet"
        case .badChecksum: "the checksum is wrong"
        case .trailerMissing: "the packet is too short for its routing trailer"
        case .integerPastEnd: "the packet ends where a 4-byte integer was expected"
        case .lengthPastEnd: "the packet ends where the length of a string was expected"
        case .negativeLength: "the length of a string is negative"
        case .textPastEnd: "a string runs past the end of the packet"
        case .wrongValueSize: "a string that carries a fixed-size value has another size"
        case .countOutOfRange: "a count is negative or above its limit"
        case .valueOutOfRange: "a value is out of range"
        case .trailingBytes: "bytes remain after the last field"
        case .badChunkMarker: "a sync chunk does not begin with its marker"
        case .badChunkSize: "the size of a sync chunk is negative or runs past the end of the packet"
        case .packetFull: "the packet would be longer than the largest packet"
        case .textOutsideSource: "a text refers to bytes outside its source"
        case .unknownEnvelope: "the envelope has an unknown type or version"
        case .unknownDictionary: "the envelope was deflated with an unknown dictionary"
        case .inflatedSizeOutOfRange: "the inflated size of the envelope is not positive or above the limit"
        case .inflationRatioTooHigh: "the inflated size of the envelope is too large for its payload"
        case .badDeflateData: "the payload of the envelope is not deflate data"
        case .deflateDataCutShort: "the payload of the envelope ends before its deflate data"
        case .inflatedSizeMismatch: "the payload of the envelope inflates to another size than it states"
        case .bytesBehindDeflateData: "bytes remain after the deflate data of the envelope"
        case .badInnerPacket: "the envelope does not contain whole packets"
        case .innerPacketCountMismatch: "the envelope contains another number of packets than it states"
        case .nestedEnvelope: "the envelope contains an envelope"
        }
    }
}
