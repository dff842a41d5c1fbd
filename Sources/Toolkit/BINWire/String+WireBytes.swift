// Servers pass on any bytes that phones send, but a string holds only Unicode. So each byte that is not UTF-8 becomes
// one of the private-use characters U+10FE80 to U+10FEFF. These characters themselves count as four such bytes.
extension String {
    private static var escapes: ClosedRange<UInt32> { 0x10FE80...0x10FEFF }

    /// Creates a string from which ``wireBytes`` returns the same bytes.
    package init(wire bytes: RawSpan) {
        if let text = bytes.validatedString(), !text.mayHaveEscapes {
            self = text
            return
        }
        self.init()
        var position = 0
        while position < bytes.byteCount {
            let first = bytes.uint8(uncheckedAt: position)
            let end = Swift.min(bytes.byteCount, position + Swift.max(1, (~first).leadingZeroBitCount))
            if let scalar = bytes.extracting(position..<end).validatedString()?.unicodeScalars.first,
                !Self.escapes.contains(scalar.value)
            {
                unicodeScalars.append(scalar)
                position = end
            } else {
                unicodeScalars.append(Unicode.Scalar(Self.escapes.lowerBound | UInt32(first)) ?? "\u{FFFD}")
                position += 1
            }
        }
    }

    /// Creates a string without checking its bytes. The caller must know that all of them are ASCII.
    @inlinable @inline(__always)
    package init(ascii bytes: RawSpan) {
        assert((0..<bytes.byteCount).allSatisfy { bytes.uint8(uncheckedAt: $0) < 0x80 })
        let units = unsafe bytes._unsafeView(as: UInt8.self)
        self.init(copying: unsafe UTF8Span(unchecked: units, isKnownASCII: true))
    }

    /// Calls `body` with the UTF-8 form of the string. Unlike `utf8.span`, this needs no call into the standard library.
    @inlinable @inline(__always)
    package func withBytes<Result>(_ body: (RawSpan) -> Result) -> Result {
        // Only strings that are bridged from Objective-C lack contiguous storage.
        unsafe utf8.withContiguousStorageIfAvailable { unsafe body($0.span.bytes) } ?? body(copyBytes().span.bytes)
    }

    /// If this were inlined, each call of ``withBytes(_:)`` would retain and release the string.
    @usableFromInline @inline(never) @_effects(releasenone)
    func copyBytes() -> [UInt8] { Array(utf8) }

    /// Compares the bytes. Swift's `==` takes longer, and ignores differences in Unicode normalisation.
    @inlinable @inline(__always)
    package func hasBytes(of other: borrowing String) -> Bool {
        guard utf8.count == other.utf8.count else { return false }
        return withBytes { own in other.withBytes { own.isEqual($0) } }
    }

    package init(wire bytes: [UInt8]) { unsafe self.init(wire: bytes.span.bytes) }

    /// Whether ``wireBytes`` may differ from the UTF-8 form.
    package var mayHaveEscapes: Bool { !utf8Span.isKnownASCII && utf8.contains(0xF4) }

    /// The bytes that stand for the string in a packet.
    package var wireBytes: [UInt8] {
        guard mayHaveEscapes else { return Array(utf8) }
        return unicodeScalars.flatMap {
            Self.escapes.contains($0.value) ? [UInt8(truncatingIfNeeded: $0.value)] : Array($0.utf8)
        }
    }
}
