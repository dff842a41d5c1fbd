import BINWire

/// Reads decisions from the first bytes of an input. Missing bytes read as zero, so every input is valid.
package struct InputReader: ~Escapable {
    private let bytes: RawSpan
    private var position = 0

    @_lifetime(copy bytes)
    package init(_ bytes: RawSpan) { self.bytes = bytes }

    @_lifetime(self: copy self)
    package mutating func byte() -> UInt8 {
        guard position < bytes.byteCount else { return 0 }
        defer { position += 1 }
        return bytes.uint8(uncheckedAt: position)
    }

    @_lifetime(self: copy self)
    package mutating func number16() -> Int { Int(byte()) | Int(byte()) << 8 }

    @_lifetime(self: copy self)
    package mutating func number32() -> UInt32 { UInt32(number16()) | UInt32(number16()) << 16 }

    /// Whether every byte was read.
    package var isAtEnd: Bool { position >= bytes.byteCount }

    /// The bytes that were not read.
    package var rest: RawSpan {
        @_lifetime(copy self)
        get { bytes.extracting(min(position, bytes.byteCount)..<bytes.byteCount) }
    }

    /// Returns the next `count` bytes, or all remaining bytes if there are fewer.
    @_lifetime(copy self)
    @_lifetime(self: copy self)
    package mutating func take(_ count: Int) -> RawSpan {
        let start = position
        position = min(bytes.byteCount, position + max(0, count))
        return bytes.extracting(start..<position)
    }
}
