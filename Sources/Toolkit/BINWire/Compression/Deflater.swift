/// A compressor for raw deflate. Reuse it: creating one costs six times as much as compressing a packet of 300 bytes.
@safe package struct Deflater: ~Copyable {
    /// The maximum size of a compressed result in bytes.
    package let capacity: Int
    private var stream: ZlibStream
    private let output: UnsafeMutableRawBufferPointer
    private var count = 0

    /// Creates a deflater for results of at most `capacity` bytes. `level` is 1 (fast) to 9 (small).
    package init(level: Int = 6, capacity: Int = Framing.maximumLength) {
        self.capacity = Swift.max(capacity, 1)
        self.stream = ZlibStream(level: level)
        // The buffer has one extra byte, because deflate reports the end of its data only if space is left.
        unsafe self.output = .allocate(byteCount: self.capacity + 1, alignment: 16)
    }

    deinit {
        unsafe output.deallocate()
    }

    /// The result of the last ``deflate(_:dictionary:limit:)``; empty if it did not fit.
    package var bytes: RawSpan {
        @_lifetime(borrow self)
        borrowing get {
            let span = unsafe RawSpan(_unsafeBytes: UnsafeRawBufferPointer(rebasing: output[..<count]))
            return unsafe _overrideLifetime(span, borrowing: self)
        }
    }

    /// Compresses `input` (at most 4 GiB) into ``bytes``. To decompress it, the receiver needs the same `dictionary`.
    /// - Returns: whether the result fits into `limit` bytes and into ``capacity``.
    package mutating func deflate(_ input: RawSpan, dictionary: DeflateDictionary? = nil, limit: Int = .max) -> Bool {
        let room = Swift.min(Swift.max(limit, 0), capacity)
        let target = unsafe UnsafeMutableRawBufferPointer(rebasing: output[...room])
        let known = dictionary?.bytes ?? []
        let outcome = unsafe stream.run(input, dictionary: known.span.bytes, into: target)
        count = outcome.ended ? target.count - outcome.room : 0
        return outcome.ended
    }
}

// Safe to send: a deflater cannot be copied, so only one value owns the buffer.
extension Deflater: @unchecked Sendable {}
