import CZlib
import LibC

// This file contains all calls of compression libraries in this module. They are safe for these reasons:
//
// * Each decoder allocates its stream structure, which therefore never moves, and frees it in `deinit`.
// * A library reads and writes only the two buffers of a call, and gets their sizes. Each call sets them anew.
// * A decoder belongs to one `Decompression`, which cannot be copied, so two threads never use it at once.
// * Libraries other than zlib are loaded at run time. Signatures and structures come from lzma.h, zstd.h and bzlib.h.

/// The result of one call of a decoder.
struct DecodingStep {
    enum State { case running, ended, damaged, needsTooMuchMemory }

    var read = 0
    var written = 0
    var state = State.damaged
}

/// The decoder of one format.
protocol StreamDecoder: AnyObject, Sendable {
    /// Prepares for the next member of a file. Returns false if that fails.
    func reset() -> Bool
    func run(_ input: UnsafeRawBufferPointer, _ output: UnsafeMutableRawBufferPointer) -> DecodingStep
}

extension StreamDecoder {
    func decode(
        _ input: ArraySlice<UInt8>, into buffer: inout [UInt8], at offset: Int, beginsMember: Bool
    ) -> DecodingStep {
        guard !beginsMember || reset() else { return DecodingStep() }
        return unsafe input.withUnsafeBytes { input in
            unsafe buffer.withUnsafeMutableBytes {
                unsafe run(input, UnsafeMutableRawBufferPointer(rebasing: $0[offset...]))
            }
        }
    }
}

extension Compression {
    /// The maximum memory of a decoder, in bytes. The highest presets of xz and zstd stay within it.
    static let memoryLimit = 128 << 20

    func makeDecoder() throws(SharedLibrary.Missing) -> any StreamDecoder {
        switch self {
        case .gzip: GzipDecoder()
        case .xz: try XZDecoder()
        case .zstd: try ZstandardDecoder()
        case .bzip2: try Bzip2Decoder()
        }
    }
}

@safe private final class GzipDecoder: StreamDecoder, @unchecked Sendable {
    private let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)

    init() {
        unsafe stream.initialize(to: z_stream())
        // 16 more window bits select the gzip header. If this call fails, `reset` fails too.
        _ = unsafe inflateInit2_(stream, 15 + 16, zlibVersion(), Int32(MemoryLayout<z_stream>.size))
    }

    deinit {
        unsafe inflateEnd(stream)
        unsafe stream.deallocate()
    }

    func reset() -> Bool { unsafe inflateReset(stream) == Z_OK }

    func run(_ input: UnsafeRawBufferPointer, _ output: UnsafeMutableRawBufferPointer) -> DecodingStep {
        // `next_in` is not declared const, but zlib does not write to it.
        unsafe stream.pointee.next_in = .init(mutating: input.baseAddress?.assumingMemoryBound(to: UInt8.self))
        unsafe stream.pointee.avail_in = UInt32(input.count)
        unsafe stream.pointee.next_out = output.baseAddress?.assumingMemoryBound(to: UInt8.self)
        unsafe stream.pointee.avail_out = UInt32(output.count)
        let result = unsafe inflate(stream, Z_NO_FLUSH)
        return unsafe DecodingStep(
            read: input.count - Int(stream.pointee.avail_in), written: output.count - Int(stream.pointee.avail_out),
            state: result == Z_STREAM_END ? .ended : result == Z_OK || result == Z_BUF_ERROR ? .running : .damaged)
    }
}

/// Returns zeroed memory for `lzma_stream` or `bz_stream`, which have less than 256 bytes and begin like `Head`.
private func allocateStream<Head>() -> UnsafeMutablePointer<Head> {
    let memory = UnsafeMutableRawPointer.allocate(byteCount: 256, alignment: 16)
    unsafe memory.initializeMemory(as: UInt8.self, repeating: 0, count: 256)
    return unsafe memory.bindMemory(to: Head.self, capacity: 1)
}

@safe private final class XZDecoder: StreamDecoder, @unchecked Sendable {
    private typealias Head = (
        input: UnsafeRawPointer?, unread: Int, read: UInt64, output: UnsafeMutableRawPointer?, room: Int
    )

    private let begin: @convention(c) (UnsafeMutableRawPointer, UInt64, UInt32) -> CInt
    private let code: @convention(c) (UnsafeMutableRawPointer, CInt) -> CInt
    private let end: @convention(c) (UnsafeMutableRawPointer) -> Void
    private let stream: UnsafeMutablePointer<Head>

    init() throws(SharedLibrary.Missing) {
        let library = try SharedLibrary(["liblzma.so.5", "liblzma.5.dylib"], package: "liblzma5")
        unsafe begin = try library.function("lzma_stream_decoder")
        unsafe code = try library.function("lzma_code")
        unsafe end = try library.function("lzma_end")
        unsafe stream = allocateStream()
    }

    deinit {
        unsafe end(stream)
        unsafe stream.deallocate()
    }

    func reset() -> Bool { unsafe begin(stream, UInt64(Compression.memoryLimit), 0) == 0 }

    func run(_ input: UnsafeRawBufferPointer, _ output: UnsafeMutableRawBufferPointer) -> DecodingStep {
        unsafe (stream.pointee.input, stream.pointee.unread) = (input.baseAddress, input.count)
        unsafe (stream.pointee.output, stream.pointee.room) = (output.baseAddress, output.count)
        let state: DecodingStep.State =
            switch unsafe code(stream, 0) {
            case 0, 10: .running  // LZMA_OK, LZMA_BUF_ERROR
            case 1: .ended
            case 5, 6: .needsTooMuchMemory
            default: .damaged
            }
        return unsafe DecodingStep(
            read: input.count - stream.pointee.unread, written: output.count - stream.pointee.room, state: state)
    }
}

@safe private final class ZstandardDecoder: StreamDecoder, @unchecked Sendable {
    private typealias Buffer = (bytes: UnsafeRawPointer?, size: Int, position: Int)

    private let code: @convention(c) (OpaquePointer?, UnsafeMutableRawPointer, UnsafeMutableRawPointer) -> Int
    private let end: @convention(c) (OpaquePointer?) -> Int
    private let stream: OpaquePointer?

    init() throws(SharedLibrary.Missing) {
        let library = try SharedLibrary(["libzstd.so.1", "libzstd.1.dylib"], package: "libzstd1")
        let create: @convention(c) () -> OpaquePointer? = unsafe try library.function("ZSTD_createDStream")
        unsafe code = try library.function("ZSTD_decompressStream")
        unsafe end = try library.function("ZSTD_freeDStream")
        // By default, the library refuses windows above 128 MB.
        unsafe stream = create()
    }

    deinit { _ = unsafe end(stream) }

    func reset() -> Bool { unsafe stream != nil }

    func run(_ input: UnsafeRawBufferPointer, _ output: UnsafeMutableRawBufferPointer) -> DecodingStep {
        var source: Buffer = (input.baseAddress, input.count, 0)
        var target: Buffer = (UnsafeRawPointer(output.baseAddress), output.count, 0)
        let result = unsafe withUnsafeMutablePointer(to: &target) { target in
            unsafe withUnsafeMutablePointer(to: &source) { unsafe code(stream, target, $0) }
        }
        // Errors are negative. 16 is ZSTD_error_frameParameter_windowTooLarge.
        return unsafe DecodingStep(
            read: source.position, written: target.position,
            state: result == 0 ? .ended : result > 0 ? .running : result == -16 ? .needsTooMuchMemory : .damaged)
    }
}

@safe private final class Bzip2Decoder: StreamDecoder, @unchecked Sendable {
    private typealias Head = (
        input: UnsafeRawPointer?, unread: UInt32, read: (UInt32, UInt32), output: UnsafeMutableRawPointer?, room: UInt32
    )

    private let begin: @convention(c) (UnsafeMutableRawPointer, CInt, CInt) -> CInt
    private let code: @convention(c) (UnsafeMutableRawPointer) -> CInt
    private let end: @convention(c) (UnsafeMutableRawPointer) -> CInt
    private let stream: UnsafeMutablePointer<Head>

    init() throws(SharedLibrary.Missing) {
        let library = try SharedLibrary(["libbz2.so.1", "libbz2.so.1.0", "libbz2.dylib"], package: "libbz2-1.0")
        unsafe begin = try library.function("BZ2_bzDecompressInit")
        unsafe code = try library.function("BZ2_bzDecompress")
        unsafe end = try library.function("BZ2_bzDecompressEnd")
        unsafe stream = allocateStream()
    }

    deinit {
        _ = unsafe end(stream)
        unsafe stream.deallocate()
    }

    func reset() -> Bool {
        // The library ignores the end of a stream that has not begun.
        _ = unsafe end(stream)
        return unsafe begin(stream, 0, 0) == 0
    }

    func run(_ input: UnsafeRawBufferPointer, _ output: UnsafeMutableRawBufferPointer) -> DecodingStep {
        unsafe (stream.pointee.input, stream.pointee.unread) = (input.baseAddress, UInt32(input.count))
        unsafe (stream.pointee.output, stream.pointee.room) = (output.baseAddress, UInt32(output.count))
        let result = unsafe code(stream)
        // 4 is BZ_STREAM_END.
        return unsafe DecodingStep(
            read: input.count - Int(stream.pointee.unread), written: output.count - Int(stream.pointee.room),
            state: result == 4 ? .ended : result == 0 ? .running : .damaged)
    }
}
