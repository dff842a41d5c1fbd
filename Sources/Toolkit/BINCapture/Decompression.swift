/// A format of compressed files.
enum Compression: String {
    case gzip, xz, zstd, bzip2

    /// - Parameter magic: the first four bytes of a file, as a little-endian number.
    init?(magic: UInt32) {
        switch magic {
        case _ where magic & 0xFFFF == 0x8B1F: self = .gzip
        case _ where magic & 0xFF_FFFF == 0x68_5A42: self = .bzip2
        case 0x587A_37FD: self = .xz
        // A Zstandard file may begin with a skippable frame.
        case 0xFD2F_B528, 0x184D_2A50...0x184D_2A5F: self = .zstd
        default: return nil
        }
    }
}

/// Decompresses an input while it is read. The input may consist of several compressed members.
struct Decompression: ~Copyable, Sendable {
    /// Beyond ``freeBytes``, an input may grow by this factor, which only empty frames exceed. This bounds the time.
    private static let largestRatio: UInt64 = 500
    private static let freeBytes: UInt64 = 64 << 20

    private let format: Compression
    private let decoder: any StreamDecoder
    private var packed: [UInt8]
    private var unread: Range<Int>
    private var written: UInt64 = 0
    /// Whether the decoder may have more output without more input.
    private var hasOutput = false
    private var failure: String?
    /// Whether a member has begun and not ended. At the end of the input, this means that the file is cut.
    private(set) var isInsideMember = false

    /// - Parameter first: the bytes that were already read from the input.
    init(_ format: Compression, first: [UInt8], name: String) throws(CaptureError) {
        do { decoder = try format.makeDecoder() } catch {
            throw .cannotOpen(
                path: name, reason: "reading \(format) needs a library; on Debian: apt install \(error.package)")
        }
        self.format = format
        packed = first + repeatElement(0, count: Swift.max(65_536 - first.count, 0))
        unread = first.indices
    }

    /// The number of bytes that were read from the input, but are not decompressed yet.
    var pendingBytes: Int { unread.count }

    /// Writes the next bytes into `buffer`, starting at `offset`. Returns their number; 0 at the end of the input.
    mutating func read(
        from input: inout ByteInput, into buffer: inout [UInt8], at offset: Int
    ) throws(CaptureError) -> Int {
        while true {
            let position = input.bytesRead - UInt64(unread.count)
            if let failure { throw .cannotRead(path: input.name, offset: position, reason: failure) }
            // Zeros may follow a member.
            while !isInsideMember, let first = unread.first, packed[first] == 0 { unread.removeFirst() }
            if unread.isEmpty, !hasOutput {
                unread = try 0..<input.read(into: &packed, at: 0)
                if unread.isEmpty { return 0 }
                continue
            }
            let step = decoder.decode(packed[unread], into: &buffer, at: offset, beginsMember: !isInsideMember)
            unread.removeFirst(step.read)
            written += UInt64(step.written)
            isInsideMember = step.state != .ended
            hasOutput = isInsideMember && step.written > 0
            let isStuck = isInsideMember && step.read + step.written == 0 && !unread.isEmpty
            if step.state == .needsTooMuchMemory {
                failure = "the \(format) data need more than \(Compression.memoryLimit >> 20) MB of memory"
            } else if step.state == .damaged || isStuck {
                failure = "the \(format) data are damaged"
            } else if written > Self.freeBytes, (written - Self.freeBytes) / Self.largestRatio > input.bytesRead {
                failure = "the \(format) data grow more than \(Self.largestRatio) times; decompress the file first"
            }
            if step.written > 0 { return step.written }
        }
    }
}
