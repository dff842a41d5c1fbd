/// Limits on the inflated size of an envelope.
@frozen
public struct InflationLimits: Hashable, Sendable {
    /// The maximum inflated size of an envelope, in bytes.
    public var maximumSize: Int
    /// The maximum number of inflated bytes per byte of payload. Recorded traffic stays below 80.
    public var maximumRatio: Int

    @inlinable
    public init(maximumSize: Int = 1 << 20, maximumRatio: Int = 200) {
        self.maximumSize = maximumSize
        self.maximumRatio = maximumRatio
    }
}

/// A decompressor for raw deflate data of a known size. Allocates memory only if that size is within ``limits``.
@safe package struct Inflater: ~Copyable {
    package let limits: InflationLimits
    private var stream = ZlibStream(level: nil)
    private var output: UnsafeMutableRawBufferPointer
    private var count = 0

    package init(limits: InflationLimits = InflationLimits()) {
        self.limits = limits
        unsafe self.output = .allocate(byteCount: 4096, alignment: 16)
    }

    deinit {
        unsafe output.deallocate()
    }

    package var bytes: RawSpan {
        @_lifetime(borrow self)
        borrowing get {
            let span = unsafe RawSpan(_unsafeBytes: UnsafeRawBufferPointer(rebasing: output[..<count]))
            return unsafe _overrideLifetime(span, borrowing: self)
        }
    }

    /// Decompresses `payload` (at most 4 GiB) into ``bytes``. The result must have exactly `size` bytes. Errors report
    /// `offset`, the offset of `payload` in its packet.
    package mutating func inflate(
        _ payload: RawSpan, exactly size: Int, dictionary: DeflateDictionary? = nil, offset: Int = 0
    ) throws(WireError) {
        count = 0
        guard size > 0, size <= limits.maximumSize else { throw WireError(.inflatedSizeOutOfRange, at: offset) }
        // Divides, because a multiplication could overflow.
        guard (size - 1) / Swift.max(limits.maximumRatio, 1) < payload.byteCount else {
            throw WireError(.inflationRatioTooHigh, at: offset)
        }
        // The buffer has one extra byte. If zlib fills it, the data is larger than stated.
        let capacity = unsafe output.count
        if size >= capacity {
            unsafe output.deallocate()
            unsafe output = .allocate(byteCount: size + 1, alignment: 16)
        }
        let target = unsafe UnsafeMutableRawBufferPointer(rebasing: output[...size])
        let known = dictionary?.bytes ?? []
        let outcome = unsafe stream.run(payload, dictionary: known.span.bytes, into: target)
        guard !outcome.isBroken else { throw WireError(.badDeflateData, at: offset) }
        guard outcome.ended else {
            // Either the input or the space for the output ran out.
            throw WireError(outcome.room > 0 ? .deflateDataCutShort : .inflatedSizeMismatch, at: offset)
        }
        guard outcome.room == 1 else { throw WireError(.inflatedSizeMismatch, at: offset) }
        guard outcome.unread == 0 else { throw WireError(.bytesBehindDeflateData, at: offset) }
        count = size
    }
}

// `Sendable` is safe, because an inflater cannot be copied: only one value owns the buffer.
extension Inflater: @unchecked Sendable {}
