import CZlib

// This file contains all calls of zlib in this module. They are safe for these reasons:
//
// * A `z_stream` must not move, because zlib keeps a pointer to it. Each `ZlibStream` therefore allocates its own, and
//   cannot be copied. Its `deinit` frees zlib's memory first and then the `z_stream`.
// * zlib reads `avail_in` bytes from `next_in` and writes at most `avail_out` bytes to `next_out`. Both pointers are
//   set for one call and cleared after it.
// * zlib counts in 32 bits. Every length is compared with `zlibLimit` before it is converted to 32 bits.

/// The maximum number of bytes in one zlib call.
private let zlibLimit = Int(UInt32.max)

/// A raw deflate stream, without header and checksum, that processes one input after another.
@safe struct ZlibStream: ~Copyable {
    struct Outcome {
        /// When compressing: whether all input was compressed. When decompressing: whether the data was complete.
        var ended: Bool
        /// Whether zlib refused the input.
        var isBroken: Bool
        /// The number of input bytes that zlib did not read.
        var unread: Int
        /// The number of unused bytes in the output buffer.
        var room: Int
    }

    private let stream: UnsafeMutablePointer<z_stream>
    private let compresses: Bool

    /// Creates a stream for compression with `level`, 1 (fast) to 9 (small), or for decompression if `level` is nil.
    init(level: Int?) {
        // A `z_stream` of zeros has no input and uses zlib's own allocator.
        unsafe stream = .allocate(capacity: 1)
        unsafe stream.initialize(to: z_stream())
        compresses = level != nil
        let size = unsafe Int32(MemoryLayout<z_stream>.size)
        // Negative window bits select raw deflate. zlib checks whether the version and the size fit its own.
        let result: Int32
        if let level {
            unsafe result = deflateInit2_(
                stream, Int32(clamping: Swift.min(Swift.max(level, 1), 9)), Z_DEFLATED, -15, 8, Z_DEFAULT_STRATEGY,
                zlibVersion(), size)
        } else {
            unsafe result = inflateInit2_(stream, -15, zlibVersion(), size)
        }
        precondition(result == Z_OK, "zlib is out of memory, or its version differs from its headers")
    }

    deinit {
        _ = unsafe compresses ? deflateEnd(stream) : inflateEnd(stream)
        unsafe stream.deallocate()
    }

    /// Compresses or decompresses one input, independently of earlier ones. Stops early if `output` is full.
    mutating func run(_ input: RawSpan, dictionary: RawSpan, into output: UnsafeMutableRawBufferPointer) -> Outcome {
        precondition(input.byteCount <= zlibLimit && output.count <= zlibLimit && dictionary.byteCount <= zlibLimit)
        var outcome = Outcome(ended: false, isBroken: true, unread: input.byteCount, room: output.count)
        guard unsafe (compresses ? deflateReset(stream) : inflateReset(stream)) == Z_OK else { return outcome }
        if dictionary.byteCount > 0 {
            // zlib copies the dictionary during the call.
            let result = unsafe dictionary.withUnsafeBytes {
                let bytes = unsafe $0.baseAddress?.assumingMemoryBound(to: UInt8.self)
                return unsafe compresses
                    ? deflateSetDictionary(stream, bytes, UInt32($0.count))
                    : inflateSetDictionary(stream, bytes, UInt32($0.count))
            }
            guard result == Z_OK else { return outcome }
        }
        let result = unsafe input.withUnsafeBytes { source in
            // `next_in` is not declared const, but zlib does not write to it.
            unsafe stream.pointee.next_in = UnsafeMutablePointer(
                mutating: source.baseAddress?.assumingMemoryBound(to: UInt8.self))
            unsafe stream.pointee.avail_in = UInt32(source.count)
            unsafe stream.pointee.next_out = output.baseAddress?.assumingMemoryBound(to: UInt8.self)
            unsafe stream.pointee.avail_out = UInt32(output.count)
            let result = unsafe compresses ? deflate(stream, Z_FINISH) : inflate(stream, Z_FINISH)
            unsafe stream.pointee.next_in = nil
            unsafe stream.pointee.next_out = nil
            return result
        }
        outcome.ended = result == Z_STREAM_END
        // Z_BUF_ERROR means that input or output is used up, which is not an error in the data.
        outcome.isBroken = !outcome.ended && result != Z_OK && result != Z_BUF_ERROR
        outcome.unread = unsafe Int(stream.pointee.avail_in)
        outcome.room = unsafe Int(stream.pointee.avail_out)
        return outcome
    }
}

// `Sendable` is safe, because a `ZlibStream` cannot be copied: only one value owns the `z_stream`.
extension ZlibStream: @unchecked Sendable {}

package enum DeflateChecksums {
    /// Returns the common CRC-32 (as in gzip), with final inversion.
    package static func crc32(_ bytes: RawSpan) -> UInt32 { unsafe checksum(bytes, from: 0, CZlib.crc32) }

    /// Returns the Adler-32 of RFC 1950.
    static func adler32(_ bytes: RawSpan) -> UInt32 { unsafe checksum(bytes, from: 1, CZlib.adler32) }

    private static func checksum(
        _ bytes: RawSpan, from start: uLong, _ function: (uLong, UnsafePointer<Bytef>?, uInt) -> uLong
    ) -> UInt32 {
        precondition(bytes.byteCount <= zlibLimit)
        // Safe, because zlib's checksum functions only read the bytes.
        return unsafe bytes.withUnsafeBytes {
            unsafe UInt32(
                truncatingIfNeeded: function(
                    start, $0.baseAddress?.assumingMemoryBound(to: UInt8.self), UInt32($0.count)))
        }
    }
}
