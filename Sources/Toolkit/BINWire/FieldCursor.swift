// Each length in a packet decides where the next one is, so the delay between two such loads limits the speed of
// decoding. A load from an address is faster than one from an address plus an offset, which is why a cursor holds addresses.
// This is safe: they lie in `bytes`, each read compares them with `limit` first, and none leaves this file.

/// A bounds-checked cursor over the fields of one packet: 32-bit integers and length-prefixed strings.
///
/// A read beyond the end throws an error and does not move the cursor.
@frozen @safe
public struct FieldCursor: ~Escapable, @unchecked Sendable {
    /// The form of the lengths of strings. It is one property, because the compiler keeps a cursor with more in memory.
    @frozen @usableFromInline
    enum Lengths {
        /// 16 bits.
        case short
        /// 16 bits, and at least ``slack`` bytes follow `end`, such as a trailer. Strings then need only one bounds check.
        case shortWithSlack
        /// 32 bits, as in 2.1 and 2.2.
        case wide
        /// 32 bits, and the last string may be missing: in 2.2, the packet length does not include a null string at the end.
        case wideWithOptionalLast
    }

    /// The address of the first byte of the packet.
    @usableFromInline
    let base: UnsafeRawPointer
    /// The length of the packet. A stored span would repeat `base`, and leave a decoder no room for a property of its own.
    @usableFromInline
    let byteCount: Int
    /// The address of the next unread byte, from `base` to `limit`.
    @usableFromInline
    var front: UnsafeRawPointer
    /// The address at which the readable range ends.
    @usableFromInline
    let limit: UnsafeRawPointer
    @usableFromInline
    var lengths: Lengths
    /// With slack, the first two unread bytes. In a list, the next record thus gets its first length earlier.
    @usableFromInline
    var nextLength = 0

    /// The whole packet. Offsets count from its beginning.
    public var bytes: RawSpan {
        @inlinable @inline(__always) @_lifetime(copy self) get {
            // Safe, because the cursor has the lifetime of the span from which it took the address and the length.
            unsafe _overrideLifetime(RawSpan(_unsafeStart: base, byteCount: byteCount), copying: self)
        }
    }

    /// The number of bytes that must follow a body for ``init(_:bodyBeforeTrailer:)``.
    @inlinable
    public static var slack: Int { 8 }

    /// Creates a cursor over the body of a 2.3 packet. It needs fewer bounds checks than other cursors. Returns nil
    /// unless at least ``slack`` bytes follow the body.
    @inlinable @inline(__always)
    @_lifetime(copy bytes)
    public init?(_ bytes: RawSpan, bodyBeforeTrailer range: Range<Int>) {
        guard range.lowerBound >= 0, range.upperBound <= bytes.byteCount &- FieldCursor.slack else { return nil }
        self.init(bytes, from: range.lowerBound, to: range.upperBound, lengths: .shortWithSlack)
        // If all loads of a length had 16 bits, the compiler would widen it in each round of a loop.
        nextLength = Int(load(UInt64.self) & 0xFFFF)
    }

    /// Creates a cursor over `range`, clamped to `bytes`. The framing determines the width of string lengths.
    @inlinable @inline(__always)
    @_lifetime(copy bytes)
    public init(_ bytes: RawSpan, range: Range<Int>, framing: Framing) {
        let start = Swift.min(Swift.max(range.lowerBound, 0), bytes.byteCount)
        let end = Swift.min(Swift.max(range.upperBound, start), bytes.byteCount)
        let lengths: Lengths = framing == .v2_3 ? .short : framing == .v2_2 ? .wideWithOptionalLast : .wide
        self.init(bytes, from: start, to: end, lengths: lengths)
    }

    /// Creates a cursor over a part of a 2.3 packet. The caller must know that the part lies in `bytes`.
    @inlinable @inline(__always) @unsafe
    @_lifetime(copy bytes)
    package init(_ bytes: RawSpan, unchecked range: Range<Int>) {
        assert(range.lowerBound >= 0 && range.upperBound <= bytes.byteCount)
        self.init(bytes, from: range.lowerBound, to: range.upperBound, lengths: .short)
    }

    @inlinable @inline(__always)
    @_lifetime(copy bytes)
    init(_ bytes: RawSpan, from start: Int, to end: Int, lengths: Lengths) {
        byteCount = bytes.byteCount
        // An empty span has no address. Any other one serves, because nothing is read from it.
        let base = unsafe bytes.withUnsafeBytes { $0.baseAddress } ?? UnsafeRawPointer(("" as StaticString).utf8Start)
        unsafe self.base = base
        unsafe self.front = base + start
        unsafe self.limit = base + end
        self.lengths = lengths
    }

    @inlinable @inline(__always)
    var hasSlack: Bool { if case .shortWithSlack = lengths { true } else { false } }

    @inlinable @inline(__always)
    var hasWideLengths: Bool {
        switch lengths {
        case .short, .shortWithSlack: false
        case .wide, .wideWithOptionalLast: true
        }
    }

    /// The offset at which the readable range ends.
    @inlinable @inline(__always)
    public var end: Int { unsafe limit - base }

    /// The offset of the next unread byte.
    @inlinable @inline(__always)
    public var offset: Int { unsafe front - base }

    @inlinable @inline(__always)
    public var remaining: Int { unsafe limit - front }

    @inlinable @inline(__always)
    public var isAtEnd: Bool { unsafe front == limit }

    /// Returns the integer that begins `distance` bytes after the next unread byte. The caller has checked the bounds.
    @inlinable @inline(__always)
    func load<Number: FixedWidthInteger & BitwiseCopyable>(_: Number.Type, after distance: Int = 0) -> Number {
        assert(offset + distance + MemoryLayout<Number>.size <= bytes.byteCount)
        return unsafe Number(littleEndian: front.loadUnaligned(fromByteOffset: distance, as: Number.self))
    }

    /// Skips bytes. The caller has checked the bounds.
    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    mutating func skip(_ count: Int) {
        unsafe front += count
        if hasSlack { nextLength = Int(load(UInt16.self)) }
    }

    /// Reads `length` bytes after a prefix. Returns nil, and stays in its place, if they run past the end.
    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    mutating func take(_ length: Int, after prefix: Int) -> Text? {
        let start = unsafe front + prefix
        guard unsafe start + length <= limit else { return nil }
        unsafe front = start
        let text = Text(offset: UInt32(truncatingIfNeeded: offset), length: UInt32(truncatingIfNeeded: length))
        skip(length)
        return text
    }

    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    public mutating func readInt32() throws(WireError) -> Int32 {
        guard unsafe front + 4 <= limit else { throw WireError(.integerPastEnd, at: offset) }
        let value = load(Int32.self)
        skip(4)
        return value
    }

    /// Reads a length-prefixed string. Returns its position, without copying it.
    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    public mutating func readText() throws(WireError) -> Text {
        if hasSlack {
            guard let text = take(nextLength, after: 2) else { throw FieldCursor.refusedText(offset, end) }
            return text
        }
        let length: Int
        if hasWideLengths {
            guard remaining >= 4 else {
                guard case .wideWithOptionalLast = lengths, isAtEnd else { throw WireError(.lengthPastEnd, at: offset) }
                lengths = .wide
                return Text(offset: UInt32(truncatingIfNeeded: offset), length: 0)
            }
            length = Int(load(Int32.self))
            guard length >= 0 else { throw WireError(.negativeLength, at: offset) }
        } else {
            guard remaining >= 2 else { throw WireError(.lengthPastEnd, at: offset) }
            length = Int(load(UInt16.self))
        }
        guard let text = take(length, after: hasWideLengths ? 4 : 2) else { throw WireError(.textPastEnd, at: offset) }
        return text
    }

    /// Reads a 64-bit number that is sent as a string of 8 bytes, little-endian.
    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    public mutating func readValue64() throws(WireError) -> UInt64 { try readValue() }

    /// Reads a 32-bit number that is sent as a string of 4 bytes, little-endian.
    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    public mutating func readValue32() throws(WireError) -> Int32 { try readValue() }

    /// Reads numbers like ``readValue64()`` until `numbers` is full. Returns false if one of them is damaged.
    @usableFromInline
    @_lifetime(self: copy self)
    package mutating func readValues(into numbers: UnsafeMutableRawBufferPointer) -> Bool {
        let total = numbers.count / 8
        guard !hasWideLengths, remaining >= total * 10, let first = numbers.baseAddress else { return total == 0 }
        var difference: UInt16 = 0
        for index in 0..<total {
            difference |= load(UInt16.self, after: index &* 10) ^ 8
            let number = load(UInt64.self, after: index &* 10 &+ 2)
            unsafe (first + index &* 8).storeBytes(of: number, as: UInt64.self)
        }
        if difference == 0 { skip(total * 10) }
        return difference == 0
    }

    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    mutating func readValue<Number: FixedWidthInteger & BitwiseCopyable>() throws(WireError) -> Number {
        let (prefix, size) = (hasWideLengths ? 4 : 2, MemoryLayout<Number>.size)
        guard remaining >= prefix &+ size, (hasWideLengths ? Int(load(Int32.self)) : Int(load(UInt16.self))) == size
        else {
            throw FieldCursor.refusedValue(bytes, offset, end, prefix, UInt32(truncatingIfNeeded: size))
        }
        let value = load(Number.self, after: prefix)
        skip(prefix &+ size)
        return value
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
        guard count >= 0, count <= remaining, let text = take(count, after: 0) else {
            throw WireError(.textPastEnd, at: offset)
        }
        return text
    }
}
