// Most texts in packets are so short that calling `memcpy` takes longer than copying them. These functions copy them
// inline, and read and write no byte outside of the text.

extension OutputSpan<UInt8> {
    /// Appends bytes. Traps unless there is room for them.
    @inlinable @inline(__always)
    @_lifetime(self: copy self)
    package mutating func append(_ bytes: RawSpan) {
        let length = bytes.byteCount
        precondition(length <= freeCapacity, "the caller reserves the room")
        unsafe withUnsafeMutableBufferPointer { buffer, count in
            guard let base = buffer.baseAddress else { return }
            unsafe UnsafeMutableRawPointer(base + count).copy(bytes)
            count &+= length
        }
    }
}

extension UnsafeMutableRawPointer {
    /// Copies bytes to this address, at which there must be room for them.
    @inlinable @inline(__always)
    package func copy(_ bytes: RawSpan) {
        let length = bytes.byteCount
        if length >= 16 {
            if length <= 32 {
                unsafe copyEnds(of: bytes, as: SIMD2<UInt64>.self)
            } else if length <= 64 {
                unsafe copyEnds(of: bytes, as: SIMD4<UInt64>.self)
            } else {
                unsafe bytes.withUnsafeBytes {
                    if let start = $0.baseAddress { unsafe copyMemory(from: start, byteCount: length) }
                }
            }
        } else if length >= 8 {
            unsafe copyEnds(of: bytes, as: UInt64.self)
        } else if length >= 4 {
            unsafe copyEnds(of: bytes, as: UInt32.self)
        } else if length >= 2 {
            unsafe copyEnds(of: bytes, as: UInt16.self)
        } else if length == 1 {
            unsafe storeBytes(of: bytes.uint8(uncheckedAt: 0), as: UInt8.self)
        }
    }

    /// Copies the first and the last word of `bytes`, which must be one to two words long.
    @inlinable @inline(__always)
    func copyEnds<Word: BitwiseCopyable>(of bytes: RawSpan, as word: Word.Type) {
        let last = bytes.byteCount &- MemoryLayout<Word>.size
        unsafe storeBytes(of: bytes.unsafeLoadUnaligned(fromUncheckedByteOffset: 0, as: word), as: word)
        unsafe storeBytes(
            of: bytes.unsafeLoadUnaligned(fromUncheckedByteOffset: last, as: word), toByteOffset: last, as: word)
    }
}
