import BINWire

/// The link-layer format of captured frames, by its number in pcap files.
@frozen
public struct LinkType: RawRepresentable, Hashable, Sendable, BitwiseCopyable {
    public let rawValue: UInt32

    @inlinable
    public init(rawValue: UInt32) { self.rawValue = rawValue }

    /// BSD loopback: each frame begins with the address family, in the byte order of the capturing machine.
    package static let null = LinkType(rawValue: 0)
    public static let ethernet = LinkType(rawValue: 1)
    /// IPv4 or IPv6 without a link layer.
    public static let rawIP = LinkType(rawValue: 101)
    /// OpenBSD loopback: each frame begins with the address family, in network byte order.
    package static let loop = LinkType(rawValue: 108)
    /// Linux cooked capture (interface `any`).
    package static let linuxCooked = LinkType(rawValue: 113)
    package static let ipv4 = LinkType(rawValue: 228)
    package static let ipv6 = LinkType(rawValue: 229)
    /// Linux cooked capture, version 2.
    package static let linuxCooked2 = LinkType(rawValue: 276)
    /// The log of Linux netfilter (interface `nflog`).
    static let netfilterLog = LinkType(rawValue: 239)
}

/// The properties of a captured frame. ``CaptureFileReader/bytes(of:)`` returns its bytes.
@frozen
public struct CapturedFrame: Hashable, Sendable {
    /// The capture time. Simple packet blocks of pcapng have none, and get the time of the previous frame.
    public let time: CaptureTime
    public let linkType: LinkType
    /// The size of the frame on the wire, in bytes.
    public let originalLength: Int
    /// The number of bytes in the capture. Long frames may be cut.
    public let capturedLength: Int
    /// The index of the frame's first byte in the reader's buffer.
    let position: Int

    package init(time: CaptureTime, linkType: LinkType, originalLength: Int, capturedLength: Int, position: Int) {
        self.time = time
        self.linkType = linkType
        self.originalLength = originalLength
        self.capturedLength = capturedLength
        self.position = position
    }
}

/// Reads the frames of a pcap or pcapng file in bounded memory.
///
/// ```swift
/// var reader = try CaptureFileReader(ByteInput(path: "-"))
/// while let frame = try reader.next() {
///     assembler.receive(frame: reader.bytes(of: frame), ...)
/// }
/// ```
public struct CaptureFileReader: ~Copyable, Sendable {
    @frozen
    package enum Format: String, Hashable, Sendable {
        case pcap
        case pcapng
    }

    /// The maximum frame size in bytes, unless the file announces a larger snap length.
    static let largestFrame = 262_144 + 4096
    /// The maximum record or block size in bytes.
    static let largestBlock = 16 * 1024 * 1024

    private enum Reader: Sendable {
        case pcap(PCAPReader)
        case pcapng(PCAPNGReader)
    }

    private var window: ByteWindow
    private var reader: Reader
    private var failure: CaptureError?
    let compression: Compression?

    /// Reads the beginning of a capture and detects its format.
    public init(_ input: consuming ByteInput) throws(CaptureError) {
        var window = ByteWindow(input)
        let reader = try CaptureFileReader.begin(&window)
        self.compression = nil
        self.reader = reader
        self.window = window
    }

    /// Also accepts an input that is compressed with gzip, xz, zstd or bzip2, a ``HexDump``, and bare packets.
    package init(decompressing input: consuming ByteInput) throws(CaptureError) {
        var window = ByteWindow(input)
        guard try window.fill(4) else { throw .empty }
        let magic = window.bytes.uint32(uncheckedAt: 0)
        let compression = Compression(magic: magic)
        if let compression { try window.decompress(compression) }
        let isBare = compression == nil && magic == Framing.magic
        if isBare || compression == nil && InputPreview.isText(window.bytes.extracting(first: 64).array[...]) {
            _ = try? window.fill(HexDump.sizeLimit)
            guard window.count < HexDump.sizeLimit,
                let capture = isBare
                    ? HexDump.capture(of: [window.bytes.array]) : HexDump.capture(from: window.bytes.array)
            else { throw .notACapture(PCAPReader.foreignFormat(magic)) }
            window = ByteWindow(ByteInput(bytes: capture))
        }
        let reader = try CaptureFileReader.begin(&window)
        self.compression = compression
        self.reader = reader
        self.window = window
    }

    private static func begin(_ window: inout ByteWindow) throws(CaptureError) -> Reader {
        guard try window.fill(4) else { throw .empty }
        if window.bytes.uint32(bigEndianAt: 0) == PCAPNGReader.sectionHeader { return .pcapng(PCAPNGReader()) }
        return .pcap(try PCAPReader(&window))
    }

    /// Throws an error unless `magic`, four bytes as a little-endian number, begins a capture or compressed data.
    static func checkFormat(_ magic: UInt32) throws(CaptureError) {
        guard isCapture(magic) || Compression(magic: magic) != nil else {
            throw .notACapture(PCAPReader.foreignFormat(magic))
        }
    }

    package static func isCapture(_ magic: UInt32) -> Bool {
        magic == PCAPNGReader.sectionHeader || PCAPReader.isMagic(magic)
    }

    package var format: Format {
        switch reader {
        case .pcap: .pcap
        case .pcapng: .pcapng
        }
    }

    /// The number of bytes read from the input, up to the end of the last frame.
    package var offset: UInt64 { window.offset }

    /// The number of bytes of ``totalBytes`` that were read. Unlike ``offset``, it counts compressed bytes.
    var inputOffset: UInt64 { window.inputOffset }

    /// The size of the input in bytes; nil for pipes.
    package var totalBytes: UInt64? { window.totalBytes }

    /// Returns the next frame, or nil at the end of the file. After an error, every call throws the same error.
    /// - Parameter beforeReading: called before each read from the input, which may block.
    public mutating func next(beforeReading: () -> Void = {}) throws(CaptureError) -> CapturedFrame? {
        if let failure { throw failure }
        do throws(CaptureError) {
            switch reader {
            case .pcap(var pcap):
                defer { reader = .pcap(pcap) }
                return try pcap.next(in: &window, beforeReading)
            case .pcapng(var pcapng):
                // Moves the reader out of the enum while it changes, so that its table of interfaces is not copied.
                reader = .pcapng(PCAPNGReader())
                defer { reader = .pcapng(pcapng) }
                return try pcapng.next(in: &window, beforeReading)
            }
        } catch {
            failure = error
            throw error
        }
    }

    /// Returns the bytes of `frame`, which must be the latest one.
    @_lifetime(borrow self)
    public borrowing func bytes(of frame: CapturedFrame) -> RawSpan {
        unsafe _overrideLifetime(
            window.bytes(at: frame.position, count: frame.capturedLength), borrowing: self)
    }
}
