// This file contains all unchecked integer loads of this module. Callers compare the offset with `byteCount` first;
// debug builds assert it.

extension RawSpan {
    @inlinable @inline(__always)
    package func uint16(uncheckedAt offset: Int) -> UInt16 {
        assert(offset >= 0 && offset <= byteCount - 2)
        return unsafe UInt16(littleEndian: unsafeLoadUnaligned(fromUncheckedByteOffset: offset, as: UInt16.self))
    }

    @inlinable @inline(__always)
    package func uint32(uncheckedAt offset: Int) -> UInt32 {
        assert(offset >= 0 && offset <= byteCount - 4)
        return unsafe UInt32(littleEndian: unsafeLoadUnaligned(fromUncheckedByteOffset: offset, as: UInt32.self))
    }

    @inlinable @inline(__always)
    package func uint64(uncheckedAt offset: Int) -> UInt64 {
        assert(offset >= 0 && offset <= byteCount - 8)
        return unsafe UInt64(littleEndian: unsafeLoadUnaligned(fromUncheckedByteOffset: offset, as: UInt64.self))
    }

    @inlinable @inline(__always)
    package func uint8(uncheckedAt offset: Int) -> UInt8 {
        assert(offset >= 0 && offset < byteCount)
        return unsafe unsafeLoad(fromUncheckedByteOffset: offset, as: UInt8.self)
    }

    @inlinable @inline(__always)
    package func isEqual(_ other: RawSpan) -> Bool {
        let count = byteCount
        guard count == other.byteCount else { return false }
        var offset = 0
        guard count >= 8 else {
            while offset < count, uint8(uncheckedAt: offset) == other.uint8(uncheckedAt: offset) { offset &+= 1 }
            return offset == count
        }
        while offset &+ 8 < count {
            guard uint64(uncheckedAt: offset) == other.uint64(uncheckedAt: offset) else { return false }
            offset &+= 8
        }
        return uint64(uncheckedAt: count &- 8) == other.uint64(uncheckedAt: count &- 8)
    }

    @inlinable
    package func isEqual(_ array: [UInt8]) -> Bool { isEqual(unsafe array.span.bytes) }

    @inlinable @inline(__always)
    package func isEqual(_ text: StaticString) -> Bool {
        byteCount == text.utf8CodeUnitCount && text.withUTF8Buffer { unsafe isEqual($0.span.bytes) }
    }
}

extension RawSpan {
    /// The number that the bytes spell in decimal digits; nil for any other text, and for a number that is too large.
    package var decimalValue: Int64? {
        var value: Int64 = 0
        for index in 0..<byteCount {
            let digit = Int64(uint8(uncheckedAt: index) &- UInt8(ascii: "0"))
            guard digit <= 9, value <= (.max - digit) / 10 else { return nil }
            value = value * 10 + digit
        }
        return isEmpty ? nil : value
    }
}
