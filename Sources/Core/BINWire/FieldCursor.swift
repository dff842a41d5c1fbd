/// A bounds-checked cursor over the fields of one packet: 32-bit integers and length-prefixed strings.
///
/// A read beyond the end throws an error and does not move the cursor.
@frozen
public struct FieldCursor: ~Escapable {
    /// The whole packet. Offsets count from its beginning.
    public let bytes: RawSpan
    @usableFromInline
    var position: Int
    /// The offset at which the readable range ends.
    public let end: Int
    /// Whether string lengths have 32 bits, as in 2.1 and 2.2, instead of 16.
    @usableFromInline
    let hasWideLengths: Bool
    /// Whether the last string may be missing: in 2.2, the packet length does not include a null string at the end.
    @usableFromInline
    var mayOmitLastText: Bool

    /// Whether at least ``slack`` bytes follow `end`, such as a trailer. Strings then need only one bounds check.
    @usableFromInline
    let hasSlack: Bool

    /// The number of bytes that must follow a body for ``init(_:bodyBeforeTrailer:)``.
    @inlinable
    public static var slack: Int { 8 }

    /// Creates a cursor over the body of a 2.3 packet. It needs fewer bounds checks than other cursors. Returns nil
    /// unless at least ``slack`` bytes follow the body.
    @inlinable @inline(__always)
    @_lifetime(copy bytes)
    public init?(_ bytes: RawSpan, bodyBeforeTrailer range: Range<Int>) {
        guard range.lowerBound >= 0, range.upperBound <= bytes.byteCount &- FieldCursor.slack else { return nil }
        self.bytes = bytes
        self.position = range.lowerBound
        self.end = range.upperBound
        self.hasWideLengths = false
        self.mayOmitLastText = false
        self.hasSlack = true
    }

    /// Creates a cursor over `range`, clamped to `bytes`. The framing determines the width of string lengths.
    @inlinable @inline(__always)
    @_lifetime(copy bytes)
    public init(_ bytes: RawSpan, range: Range<Int>, framing: Framing) {
        self.bytes = bytes
        self.position = Swift.min(Swift.max(range.lowerBound, 0), bytes.byteCount)
        self.end = Swift.min(Swift.max(range.upperBound, self.position), bytes.byteCount)
        self.hasWideLengths = framing != .v2_3
        self.mayOmitLastText = framing == .v2_2
        self.hasSlack = false
    }

    /// The offset of the next unread byte.
    @inlinable @inline(__always)
    public var offset: Int { position }

    @inlinable @inline(__always)
    public var remaining: Int { end &- position }

    @inlinable @inline(__always)
    public var isAtEnd: Bool { position == end }

    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    public mutating func readInt32() throws(WireError) -> Int32 {
        guard remaining >= 4 else { throw WireError(.integerPastEnd, at: position) }
        let value = Int32(bitPattern: bytes.uint32(uncheckedAt: position))
        position &+= 4
        return value
    }

    /// Reads a length-prefixed string. Returns its position, without copying it.
    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    public mutating func readText() throws(WireError) -> Text {
        let start: Int
        let length: Int
        if hasSlack {
            start = position &+ 2
            length = Int(bytes.uint16(uncheckedAt: position))
            guard start &+ length <= end else { throw FieldCursor.refusedText(position, end) }
            position = start &+ length
            return Text(offset: UInt32(truncatingIfNeeded: start), length: UInt32(truncatingIfNeeded: length))
        }
        if hasWideLengths {
            guard remaining >= 4 else {
                guard mayOmitLastText, position == end else { throw WireError(.lengthPastEnd, at: position) }
                mayOmitLastText = false
                return Text(offset: UInt32(truncatingIfNeeded: position), length: 0)
            }
            length = Int(Int32(bitPattern: bytes.uint32(uncheckedAt: position)))
            guard length >= 0 else { throw WireError(.negativeLength, at: position) }
            start = position &+ 4
        } else {
            guard remaining >= 2 else { throw WireError(.lengthPastEnd, at: position) }
            length = Int(bytes.uint16(uncheckedAt: position))
            start = position &+ 2
        }
        guard length <= end &- start else { throw WireError(.textPastEnd, at: position) }
        position = start &+ length
        return Text(offset: UInt32(truncatingIfNeeded: start), length: UInt32(truncatingIfNeeded: length))
    }

    /// Reads a 64-bit number that is sent as a string of 8 bytes, little-endian.
    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    public mutating func readValue64() throws(WireError) -> UInt64 {
        let prefix = hasWideLengths ? 4 : 2
        guard hasSlack || remaining >= prefix, textLength(prefix) == 8, remaining >= prefix &+ 8 else {
            throw FieldCursor.refusedValue(bytes, position, end, prefix, 8)
        }
        let value = bytes.uint64(uncheckedAt: position &+ prefix)
        position &+= prefix &+ 8
        return value
    }

    /// Reads a 32-bit number that is sent as a string of 4 bytes, little-endian.
    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    public mutating func readValue32() throws(WireError) -> Int32 {
        let prefix = hasWideLengths ? 4 : 2
        guard hasSlack || remaining >= prefix, textLength(prefix) == 4, remaining >= prefix &+ 4 else {
            throw FieldCursor.refusedValue(bytes, position, end, prefix, 4)
        }
        let value = Int32(bitPattern: bytes.uint32(uncheckedAt: position &+ prefix))
        position &+= prefix &+ 4
        return value
    }

    @inlinable @inline(__always)
    func textLength(_ prefix: Int) -> UInt32 {
        prefix == 2 ? UInt32(bytes.uint16(uncheckedAt: position)) : bytes.uint32(uncheckedAt: position)
    }

    /// Returns the error for a string whose length field or bytes run past the end.
    @usableFromInline @inline(never)
    static func refusedText(_ position: Int, _ end: Int) -> WireError {
        WireError(end - position >= 2 ? .textPastEnd : .lengthPastEnd, at: position)
    }

    /// Returns the error for a fixed-size value: the packet ends too early, or the string does not have `size` bytes.
    /// Takes the cursor's fields as parameters, so that the cursor itself can stay in registers.
    @usableFromInline @inline(never)
    static func refusedValue(_ bytes: RawSpan, _ position: Int, _ end: Int, _ prefix: Int, _ size: UInt32) -> WireError
    {
        guard end - position >= prefix else { return WireError(.lengthPastEnd, at: position) }
        let length = prefix == 2 ? UInt32(bytes.uint16(uncheckedAt: position)) : bytes.uint32(uncheckedAt: position)
        return WireError(length == size ? .textPastEnd : .wrongValueSize, at: position)
    }

    /// Reads `count` bytes that have no length field.
    @inlinable
    @_lifetime(self: copy self)
    public mutating func readBytes(_ count: Int) throws(WireError) -> Text {
        guard count >= 0, count <= remaining else { throw WireError(.textPastEnd, at: position) }
        let text = Text(offset: UInt32(truncatingIfNeeded: position), length: UInt32(truncatingIfNeeded: count))
        position &+= count
        return text
    }
}
