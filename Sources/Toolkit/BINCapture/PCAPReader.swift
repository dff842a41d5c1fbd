import BINWire

/// Reads the classic pcap format: a file header of 24 bytes, then each frame after a record header of 16 bytes.
struct PCAPReader {
    private static let microsecondMagic: UInt32 = 0xA1B2_C3D4
    private static let nanosecondMagic: UInt32 = 0xA1B2_3C4D
    private static let kuznetzovMagic: UInt32 = 0xA1B2_CD34

    private let isBigEndian: Bool
    private let nanosecondsPerUnit: Int64
    private let linkType: LinkType
    private let largestFrame: Int

    /// Reads the file header. Its first four bytes must already be buffered.
    init(_ window: inout ByteWindow) throws(CaptureError) {
        let magic = window.bytes.uint32(uncheckedAt: 0)
        guard PCAPReader.isMagic(magic) else { throw .notACapture(PCAPReader.foreignFormat(magic)) }
        isBigEndian = magic != PCAPReader.microsecondMagic && magic != PCAPReader.nanosecondMagic
        let nativeMagic = isBigEndian ? magic.byteSwapped : magic
        nanosecondsPerUnit = nativeMagic == PCAPReader.nanosecondMagic ? 1 : 1000
        try window.fill(24)
        let version = Int(window.bytes.uint16(at: 4, bigEndian: isBigEndian))
        guard version == 2 else { throw .malformed(offset: 0, .unknownVersion(version)) }
        let snapLength = Int(window.bytes.uint32(at: 16, bigEndian: isBigEndian))
        largestFrame = Swift.min(
            Swift.max(snapLength, CaptureFileReader.largestFrame), CaptureFileReader.largestBlock)
        // Only the lower 16 bits are the link type. The upper bits describe a frame checksum, which is not needed.
        linkType = LinkType(rawValue: window.bytes.uint32(at: 20, bigEndian: isBigEndian) & 0xFFFF)
        window.consume(24)
    }

    static func isMagic(_ magic: UInt32) -> Bool {
        magic == microsecondMagic || magic == nanosecondMagic || magic == microsecondMagic.byteSwapped
            || magic == nanosecondMagic.byteSwapped
    }

    mutating func next(in window: inout ByteWindow, _ beforeReading: () -> Void) throws(CaptureError) -> CapturedFrame?
    {
        guard try window.fill(16, beforeReading: beforeReading) else { return nil }
        // Files that were joined with `cat` have further headers: the magic, then version 2.4 in either byte order.
        while PCAPReader.isMagic(window.bytes.uint32(uncheckedAt: 0)),
            [0x0004_0002, 0x0400_0200].contains(window.bytes.uint32(uncheckedAt: 4))
        {
            self = try PCAPReader(&window)
            guard try window.fill(16, beforeReading: beforeReading) else { return nil }
        }
        let seconds = Int64(window.bytes.uint32(at: 0, bigEndian: isBigEndian))
        let fraction = Int64(window.bytes.uint32(at: 4, bigEndian: isBigEndian))
        let captured = Int(window.bytes.uint32(at: 8, bigEndian: isBigEndian))
        let original = Int(window.bytes.uint32(at: 12, bigEndian: isBigEndian))
        guard captured <= largestFrame else {
            throw .malformed(offset: window.offset, .capturedLengthTooLarge(captured))
        }
        try window.fill(16 + captured, beforeReading: beforeReading)
        let position = window.start + 16
        window.consume(16 + captured)
        // This cannot overflow: both summands are less than half of the 64-bit range.
        let time = CaptureTime(nanosecondsSinceEpoch: seconds * 1_000_000_000 + fraction * nanosecondsPerUnit)
        return CapturedFrame(
            time: time, linkType: linkType, originalLength: original, capturedLength: captured, position: position)
    }

    /// Detects the format of a file that is not pcap, for the error message.
    static func foreignFormat(_ magic: UInt32) -> CaptureError.ForeignFormat {
        switch Compression(magic: magic) {
        case .gzip: return .gzip
        case .xz: return .xz
        case .zstd: return .zstd
        case .bzip2: return .bzip2
        case nil: break
        }
        switch magic {
        case kuznetzovMagic, kuznetzovMagic.byteSwapped: return .kuznetzovPCAP
        case 0x6F6F_6E73: return .snoop
        case Framing.magic: return .bareBIN
        default: return .unknown(magic.byteSwapped)
        }
    }
}
