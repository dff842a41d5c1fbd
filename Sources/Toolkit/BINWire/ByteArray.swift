extension RawSpan {
    @inlinable
    package var array: [UInt8] { unsafe withUnsafeBytes { unsafe Array($0) } }
}

extension [UInt8] {
    /// Copies borrowed bytes, such as a received packet, so that they can be kept.
    @inlinable
    public init(copying bytes: RawSpan) { self = bytes.array }

    @inlinable
    package mutating func append(_ bytes: RawSpan) {
        unsafe bytes.withUnsafeBytes { unsafe append(contentsOf: $0) }
    }

    /// Replaces the content. That allocates nothing if no other array shares the memory, and its size is about right.
    @inlinable
    package mutating func assign(_ bytes: RawSpan) {
        let length = bytes.byteCount
        guard length <= capacity, capacity <= 2 * length + 128 else { return self = bytes.array }
        if length < count {
            removeLast(count - length)
        } else if length > count {
            let rest = bytes.extracting(droppingFirst: count)
            append(addingCapacity: rest.byteCount) { $0.append(rest) }
        }
        unsafe withUnsafeMutableBytes { unsafe $0.baseAddress?.copy(bytes) }
    }

    @inlinable
    package init(littleEndian value: some FixedWidthInteger) {
        self = []
        append(littleEndian: value)
    }

    @inlinable
    package mutating func append(littleEndian value: some FixedWidthInteger) {
        unsafe Swift.withUnsafeBytes(of: value.littleEndian) { unsafe append(contentsOf: $0) }
    }

    @inlinable
    package mutating func append(bigEndian value: some FixedWidthInteger) {
        append(littleEndian: value.byteSwapped)
    }

    @inlinable
    package mutating func store(littleEndian value: some FixedWidthInteger, at offset: Int) {
        for index in 0..<(value.bitWidth / 8) { self[offset + index] = UInt8(truncatingIfNeeded: value >> (8 * index)) }
    }

    /// Parses text with two hexadecimal digits per byte, such as `5034434B`. Returns nil for other texts.
    package init?(hexadecimal text: some StringProtocol) {
        let digits = text.utf8.compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
        guard digits.count == text.utf8.count, digits.count % 2 == 0 else { return nil }
        self = stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }

    /// The bytes as text, with two lowercase hexadecimal digits each.
    package var hexadecimal: String {
        var digits: [UInt8] = []
        digits.reserveCapacity(2 * count)
        for byte in self {
            digits.append((byte >> 4).hexadecimalDigit)
            digits.append((byte & 15).hexadecimalDigit)
        }
        return String(decoding: digits, as: UTF8.self)
    }
}

extension UInt8 {
    /// The lowercase character for a value below 16.
    @inlinable
    package var hexadecimalDigit: UInt8 { self &+ (self < 10 ? UInt8(ascii: "0") : UInt8(ascii: "a") - 10) }
}
