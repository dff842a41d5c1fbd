/// Appends fields to the buffer of a ``PacketWriter``. It must not outlive that writer.
///
/// The buffer is raw memory of a fixed size, because an array would check its uniqueness on every store. This is safe:
/// every offset is checked before a store, and no pointer leaves this file and that of the writer.
@usableFromInline @frozen @safe
package struct WriteCursor {
    @usableFromInline
    let base: UnsafeMutableRawPointer
    /// The number of bytes written so far.
    @usableFromInline
    var count = 0
    @usableFromInline
    let limit: Int
    /// The size of the length field before each string, in bytes.
    @usableFromInline
    var lengthSize = 2

    /// - Parameter base: the address of `limit` bytes, and of ``PacketWriter/slack`` more.
    @inlinable
    init(_ base: UnsafeMutableRawPointer, limit: Int) {
        unsafe self.base = base
        self.limit = limit
    }

    @inlinable
    package var offset: Int { count }

    /// The number of bytes that still fit.
    @inlinable
    package var room: Int { limit &- count }

    @inlinable @inline(__always)
    package mutating func write(_ value: Int32) throws(WireError) {
        guard count &+ 4 <= limit else { throw WireError(.packetFull, at: count) }
        store32(UInt32(bitPattern: value), at: count)
        count &+= 4
    }

    /// Appends the length of a string. Throws an error if the string itself would not fit.
    @inlinable @inline(__always)
    mutating func beginText(_ length: Int) throws(WireError) {
        guard count &+ lengthSize &+ length <= limit else { throw WireError(.packetFull, at: count) }
        // If the length has two bytes, the string overwrites the other two.
        store32(UInt32(truncatingIfNeeded: length), at: count)
        count &+= lengthSize
    }

    /// Appends a length-prefixed string.
    @inlinable @inline(__always)
    package mutating func write(_ text: RawSpan) throws(WireError) {
        try beginText(text.byteCount)
        copy(text, at: count)
        count &+= text.byteCount
    }

    /// Copies the string `text` from `source`, and appends it with its length.
    @inlinable @inline(__always)
    package mutating func write(_ text: Text, in source: RawSpan) throws(WireError) {
        let start = Int(text.offset)
        let length = Int(text.length)
        let size = PacketWriter.slack
        guard length <= size, start &+ size <= source.byteCount, count &+ lengthSize &+ length <= limit else {
            count = try unsafe WriteCursor.copy(text, in: source, to: base, at: count, limit, lengthSize)
            return
        }
        // Copying a whole block is faster than copying the exact length. The next field overwrites the bytes after the
        // text.
        store32(UInt32(truncatingIfNeeded: length), at: count)
        count &+= lengthSize
        let block = unsafe source.unsafeLoadUnaligned(fromUncheckedByteOffset: start, as: SIMD4<UInt64>.self)
        unsafe base.storeBytes(of: block, toByteOffset: count, as: SIMD4<UInt64>.self)
        count &+= length
    }

    /// Writes a text of any length at `count`. Returns the offset after it. Takes the cursor's fields as parameters, so
    /// that the cursor itself can stay in registers.
    @inlinable @inline(never)
    static func copy(
        _ text: Text, in source: RawSpan, to base: UnsafeMutableRawPointer, at count: Int, _ limit: Int,
        _ lengthSize: Int
    ) throws(WireError) -> Int {
        let start = Int(text.offset)
        let end = start &+ Int(text.length)
        guard end <= source.byteCount else { throw WireError(.textOutsideSource, at: start) }
        let bytes = unsafe source.extracting(unchecked: Range(uncheckedBounds: (start, end)))
        guard limit &- count >= bytes.byteCount &+ lengthSize else { throw WireError(.packetFull, at: count) }
        unsafe base.storeBytes(of: text.length.littleEndian, toByteOffset: count, as: UInt32.self)
        unsafe (base + count + lengthSize).copy(bytes)
        return count &+ lengthSize &+ bytes.byteCount
    }

    /// Appends a 64-bit number as a string of 8 bytes, little-endian.
    @inlinable @inline(__always)
    package mutating func writeValue(_ value: UInt64) throws(WireError) {
        try beginText(8)
        store64(value, at: count)
        count &+= 8
    }

    /// Appends a 32-bit number as a string of 4 bytes, little-endian.
    @inlinable @inline(__always)
    package mutating func writeValue(_ value: UInt32) throws(WireError) {
        try beginText(4)
        store32(value, at: count)
        count &+= 4
    }

    /// Appends bytes without a length field.
    @inlinable
    package mutating func writeRaw(_ bytes: RawSpan) throws(WireError) {
        guard limit &- count >= bytes.byteCount else { throw WireError(.packetFull, at: count) }
        copy(bytes, at: count)
        count &+= bytes.byteCount
    }

    /// Appends each of some 64-bit numbers like ``writeValue(_:)-(UInt64)``. `numbers` has them little-endian.
    @usableFromInline
    package mutating func writeValues(_ numbers: RawSpan) throws(WireError) {
        let (total, stride) = (numbers.byteCount / 8, lengthSize + 8)
        guard room >= total * stride else { throw WireError(.packetFull, at: count) }
        var place = unsafe base + count
        for index in 0..<total {
            unsafe place.storeBytes(of: UInt32(8).littleEndian, as: UInt32.self)
            unsafe place += stride
            unsafe (place - 8).storeBytes(of: numbers.uint64(uncheckedAt: index &* 8).littleEndian, as: UInt64.self)
        }
        count &+= total * stride
    }

    /// Overwrites the integer at `offset`, which must already be written.
    @inlinable
    package mutating func patch(_ value: Int32, at offset: Int) {
        precondition(offset >= 0 && offset <= count - 4, "only written bytes can be patched")
        store32(UInt32(bitPattern: value), at: offset)
    }

    /// Appends the length of a string, and returns the place at which ``fill(_:with:checking:)`` must put its bytes.
    @inlinable @inline(__always)
    package mutating func writeGap(length: Int) throws(WireError) -> Text {
        try beginText(length)
        defer { count &+= length }
        return Text(offset: UInt32(truncatingIfNeeded: count), length: UInt32(truncatingIfNeeded: length))
    }

    /// Copies a text into its gap, and passes its bytes to `body`, eight at a time. Calls can overlap, and a short text is repeated.
    /// Returns false, having done nothing, unless the text has the length of a gap among the written bytes.
    @inlinable @inline(always)
    package func fill(_ gap: Text, with bytes: RawSpan, checking body: (UInt64) -> Void) -> Bool {
        let length = bytes.byteCount
        guard length == gap.length, Int(gap.offset) &+ length <= count else { return false }
        let place = unsafe base + Int(gap.offset)
        guard length >= 8 else {
            unsafe place.copy(bytes)
            bytes.forEachWord(of: Text(offset: 0, length: gap.length), body)
            return true
        }
        bytes.forEachLongWord(from: 0, length: length) { word, offset in
            unsafe place.storeBytes(of: word.littleEndian, toByteOffset: offset, as: UInt64.self)
            body(word)
        }
        return true
    }

    /// Removes all bytes from `offset` on.
    @inlinable
    package mutating func rewind(to offset: Int) {
        precondition(offset >= 0 && offset <= count, "only written bytes can be removed")
        count = offset
    }

    @inlinable @inline(__always)
    mutating func store16(_ value: UInt16, at offset: Int) {
        unsafe base.storeBytes(of: value.littleEndian, toByteOffset: offset, as: UInt16.self)
    }

    @inlinable @inline(__always)
    mutating func store32(_ value: UInt32, at offset: Int) {
        unsafe base.storeBytes(of: value.littleEndian, toByteOffset: offset, as: UInt32.self)
    }

    @inlinable @inline(__always)
    mutating func store64(_ value: UInt64, at offset: Int) {
        unsafe base.storeBytes(of: value.littleEndian, toByteOffset: offset, as: UInt64.self)
    }

    @inlinable @inline(__always)
    func copy(_ bytes: RawSpan, at offset: Int) { unsafe (base + offset).copy(bytes) }
}
