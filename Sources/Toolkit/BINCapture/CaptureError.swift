import BINWire

/// The reason a capture could not be opened, read or written.
public enum CaptureError: Error, Hashable, Sendable {
    case cannotOpen(path: String, reason: String)
    /// Reading failed after `offset` bytes.
    case cannotRead(path: String, offset: UInt64, reason: String)
    case empty
    /// The input is not a pcap or pcapng file.
    case notACapture(ForeignFormat)
    /// The file ends inside the record or block that begins at `offset`.
    case truncated(offset: UInt64)
    /// The record or block that begins at `offset` breaks a rule of the format.
    case malformed(offset: UInt64, Malformation)
    /// libpcap, which live capture needs, is not installed.
    case libpcapMissing
    /// libpcap refused to capture, or stopped with an error.
    case liveCapture(interface: String, reason: String)
    case cannotWrite(Unwritable)

    /// The detected format of a file that is not a capture.
    public enum ForeignFormat: Hashable, Sendable {
        case gzip
        case xz
        case zstd
        case bzip2
        /// The pcap variant with Alexey Kuznetzov's record header.
        case kuznetzovPCAP
        case snoop
        /// BIN packets that are not inside a capture file.
        case bareBIN
        /// An unknown format. The value is the first four bytes of the file as a big-endian number.
        case unknown(UInt32)
    }

    /// A broken rule of pcap or pcapng. Lengths are in bytes.
    public enum Malformation: Hashable, Sendable {
        case unknownVersion(Int)
        case capturedLengthTooLarge(Int)
        case capturedLengthPastBlock(Int)
        case badBlockLength(Int)
        case blockLengthsDiffer(Int, Int)
        case badByteOrderMagic
        case unknownInterface(Int)
        case tooManyInterfaces
    }

    /// The reason a packet cannot be written.
    public enum Unwritable: Hashable, Sendable {
        case mixedAddressFamilies
        case datagramTooLong(Int)
    }
}

extension CaptureError {
    /// Returns the description, preceded by the file name unless the description already contains it.
    package func description(in file: String) -> String {
        switch self {
        case .cannotOpen, .cannotRead: description
        default: "\(ByteInput.name(of: file)): \(self)"
        }
    }
}

extension CaptureError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .cannotOpen(let path, let reason): "cannot open \(path): \(reason)"
        case .cannotRead(let path, let offset, let reason): "cannot read \(path) after byte \(offset): \(reason)"
        case .empty: "the capture is empty"
        case .notACapture(let format): format.description
        case .truncated(let offset): "the capture ends inside the record that begins at byte \(offset)"
        case .malformed(let offset, let malformation): "the capture is damaged at byte \(offset): \(malformation)"
        case .libpcapMissing: "libpcap is not installed; on Debian: apt install libpcap0.8"
        case .liveCapture(let interface, let reason): "cannot capture on \(interface): \(reason)"
        case .cannotWrite(let reason): "cannot write the packet: \(reason)"
        }
    }
}

extension CaptureError.ForeignFormat: CustomStringConvertible {
    public var description: String {
        switch self {
        case .gzip: "the capture is gzip-compressed: pipe it through zcat"
        case .xz: "the capture is xz-compressed: pipe it through xzcat"
        case .zstd: "the capture is Zstandard-compressed: pipe it through zstdcat"
        case .bzip2: "the capture is bzip2-compressed: pipe it through bzcat"
        case .kuznetzovPCAP:
            "the capture is in Kuznetzov's modified pcap format: convert it with editcap -F pcap"
        case .snoop: "the capture is in snoop format: convert it with editcap -F pcap"
        case .bareBIN: "this is a BIN packet or stream, not a capture file"
        // The letters "tcpd".
        case .unknown(0x7463_7064):
            "this begins with messages of tcpdump, as after a terminal: record again with -w FILE, or without a tty"
        case .unknown(let magic):
            "this is neither pcap nor pcapng: it begins with 0x" + [UInt8](littleEndian: magic.byteSwapped).hexadecimal
        }
    }
}

extension CaptureError.Malformation: CustomStringConvertible {
    public var description: String {
        switch self {
        case .unknownVersion(let version): "unknown version \(version) of the format"
        case .capturedLengthTooLarge(let length): "a captured length of \(length) bytes is above the limit"
        case .capturedLengthPastBlock(let length): "a captured length of \(length) bytes runs past the end of its block"
        case .badBlockLength(let length): "\(length) bytes is not a valid block length"
        case .blockLengthsDiffer(let first, let last):
            "the lengths at the beginning and the end of a block differ: \(first) and \(last) bytes"
        case .badByteOrderMagic: "a section header has no valid byte-order magic"
        case .unknownInterface(let number): "a packet refers to interface \(number), which has no description"
        case .tooManyInterfaces: "a section describes too many interfaces"
        }
    }
}

extension CaptureError.Unwritable: CustomStringConvertible {
    public var description: String {
        switch self {
        case .mixedAddressFamilies: "source and destination have different IP versions"
        case .datagramTooLong(let length): "\(length) bytes do not fit into one UDP datagram"
        }
    }
}
