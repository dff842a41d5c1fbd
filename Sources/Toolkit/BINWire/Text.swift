/// A string field, stored as its position in a source: a received packet, or the buffer of a message being built.
///
/// Decoding copies no strings. Reading a text outside of the given source throws ``WireError/Code/textOutsideSource``.
@frozen
public struct Text: Hashable, Sendable, BitwiseCopyable {
    public var offset: UInt32
    /// The number of bytes. 0 means null or empty; the wire does not distinguish them.
    public var length: UInt32

    @inlinable
    public init(offset: UInt32, length: UInt32) {
        self.offset = offset
        self.length = length
    }

    @inlinable
    public init() {
        self.init(offset: 0, length: 0)
    }

    @inlinable
    public var isEmpty: Bool { length == 0 }

    @inlinable
    package init(_ range: Range<Int>) {
        self.init(
            offset: UInt32(truncatingIfNeeded: range.lowerBound), length: UInt32(truncatingIfNeeded: range.count))
    }

    /// The position of the text's bytes in the source.
    @inlinable
    public var range: Range<Int> { Int(offset)..<(Int(offset) + Int(length)) }

    @inlinable
    @_lifetime(copy source)
    public func bytes(in source: RawSpan) throws(WireError) -> RawSpan {
        guard range.upperBound <= source.byteCount else { throw WireError(.textOutsideSource, at: range.lowerBound) }
        return source.extracting(range)
    }

    /// Returns the text as a string; nil if it is not UTF-8 or lies outside `source`.
    public func string(in source: RawSpan) -> String? {
        guard let bytes = try? bytes(in: source) else { return nil }
        return bytes.validatedString()
    }
}

extension RawSpan {
    /// Returns the bytes of this span as a string, or nil if they are not UTF-8.
    @inlinable
    public func validatedString() -> String? {
        // `String(validating:as:)` and `UTF8Span` take up to several times as long.
        unsafe withUnsafeBytes { unsafe String._tryFromUTF8($0.assumingMemoryBound(to: UInt8.self)) }
    }
}
