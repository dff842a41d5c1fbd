/// The unread part of an input. The buffer grows to the size of the largest record, which callers must limit.
struct ByteWindow: ~Copyable, Sendable {
    private var input: ByteInput
    private var decompression: Decompression?
    /// The compressed bytes that wait in ``decompression``; nil if the input is not compressed.
    private var pendingBytes: Int?
    private var buffer: [UInt8]
    /// The index in ``buffer`` of the first unread byte.
    private(set) var start = 0
    private var end = 0
    /// The offset in the input of the first unread byte.
    private(set) var offset: UInt64 = 0

    init(_ input: consuming ByteInput, chunkSize: Int = 262_144) {
        self.input = input
        self.buffer = [UInt8](repeating: 0, count: chunkSize)
    }

    var count: Int { end - start }

    var totalBytes: UInt64? { input.totalBytes }

    /// The number of bytes of ``totalBytes`` that were consumed. Unlike ``offset``, it counts compressed bytes.
    var inputOffset: UInt64 { input.bytesRead - UInt64(pendingBytes ?? count) }

    /// Decompresses the unread bytes and the rest of the input.
    mutating func decompress(_ format: Compression) throws(CaptureError) {
        decompression = try Decompression(format, first: Array(buffer[start..<end]), name: input.name)
        pendingBytes = count
        end = start
    }

    var bytes: RawSpan {
        @_lifetime(borrow self)
        borrowing get { unsafe _overrideLifetime(buffer.span.bytes.extracting(start..<end), borrowing: self) }
    }

    /// Returns bytes of the buffer. Even consumed bytes stay valid until the next call of `fill`.
    @_lifetime(borrow self)
    borrowing func bytes(at position: Int, count: Int) -> RawSpan {
        // The window cannot change the buffer while the span borrows the window.
        unsafe _overrideLifetime(buffer.span.bytes.extracting(position..<(position + count)), borrowing: self)
    }

    /// Reads until `wanted` unread bytes are buffered. Returns false if the input has ended and no bytes are left.
    /// - Throws: ``CaptureError/truncated(offset:)`` if some bytes are left, but fewer than `wanted`.
    @discardableResult
    mutating func fill(_ wanted: Int, beforeReading: () -> Void = {}) throws(CaptureError) -> Bool {
        while end - start < wanted {
            if start > 0 { compact() }
            if buffer.count < wanted {
                // Grows the buffer in steps, so that a false length in a short file cannot allocate much memory.
                let size = Swift.min(Swift.max(buffer.count * 2, 4096), Swift.max(wanted, buffer.count))
                if end == buffer.count {
                    buffer.append(contentsOf: repeatElement(0, count: size - buffer.count))
                }
            }
            beforeReading()
            let decompressed = try decompression?.read(from: &input, into: &buffer, at: end)
            pendingBytes = decompression?.pendingBytes
            let count = if let decompressed { decompressed } else { try input.read(into: &buffer, at: end) }
            guard count > 0 else {
                guard self.count > 0 || decompression?.isInsideMember == true else { return false }
                throw .truncated(offset: offset)
            }
            end += count
        }
        return true
    }

    mutating func consume(_ count: Int) {
        start += count
        offset += UInt64(count)
    }

    private mutating func compact() {
        buffer.replaceSubrange(0..<(end - start), with: Array(buffer[start..<end]))
        end -= start
        start = 0
    }
}
