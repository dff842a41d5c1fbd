import BINWire

/// A hash by which a frame is recognised on another interface or in another file. It is the same in every run.
struct Fingerprint: Hashable {
    private(set) var value: UInt64 = 0

    init() {}

    /// Begins with one direction of a connection.
    init(from source: IPEndpoint, to destination: IPEndpoint) {
        add(source.address.high)
        add(source.address.low)
        add(destination.address.high)
        add(destination.address.low)
        add(UInt64(source.port) << 16 | UInt64(destination.port))
    }

    /// Identifies one transmission of a segment. Its length is left out, because network cards split and join segments.
    init(_ segment: TCPSegment, from source: IPEndpoint, to destination: IPEndpoint) {
        self.init(from: source, to: destination)
        add(UInt64(segment.sequence) << 32 | UInt64(segment.acknowledgement))
        add(UInt64(segment.transmission ?? 0))
    }

    /// Identifies a datagram of at least eight bytes. These include the checksum of a BIN packet.
    init(datagram: RawSpan, identification: UInt32, from source: IPEndpoint, to destination: IPEndpoint) {
        self.init(from: source, to: destination)
        add(datagram.uint64(uncheckedAt: 0))
        add(UInt64(identification))
    }

    mutating func add(_ number: UInt64) {
        let product = (value ^ number ^ 0xA076_1D64_78BD_642F).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
        value = product.high ^ product.low
    }

    mutating func add(_ bytes: RawSpan) {
        let whole = bytes.byteCount & ~7
        for offset in stride(from: 0, to: whole, by: 8) { add(bytes.uint64(uncheckedAt: offset)) }
        for offset in whole..<bytes.byteCount { add(UInt64(bytes.uint8(uncheckedAt: offset))) }
    }
}

/// The latest frames, by which their copies are recognised. Bonds, bridges, mirror ports and merged files cause copies.
struct RecentFrames {
    /// The longest time between a frame and its copy, in nanoseconds. It allows for clocks that differ.
    private static let longest: UInt64 = 60_000_000_000
    /// The same for frames that equal their retransmission. TCP waits longer before it retransmits.
    static let shortest: UInt64 = 100_000_000
    private static let generation = 16_384

    private var newer: [Fingerprint: CaptureTime] = [:]
    private var older: [Fingerprint: CaptureTime] = [:]

    /// Returns whether the frame was seen before, and otherwise remembers it.
    /// - Parameter isUnique: whether a retransmission would have another fingerprint.
    mutating func isCopy(_ frame: Fingerprint, isUnique: Bool, at time: CaptureTime) -> Bool {
        if let seen = newer[frame] ?? older[frame],
            time.nanoseconds(since: seen).magnitude <= (isUnique ? RecentFrames.longest : RecentFrames.shortest)
        {
            return true
        }
        if newer.count == RecentFrames.generation {
            swap(&newer, &older)
            newer.removeAll(keepingCapacity: true)
        }
        newer[frame] = time
        return false
    }
}

extension CaptureTime {
    /// Returns the difference of two times, clamped to the range of `Int64`.
    func nanoseconds(since other: CaptureTime) -> Int64 {
        Int64(clamping: Int128(nanosecondsSinceEpoch) - Int128(other.nanosecondsSinceEpoch))
    }

    /// Returns the time that is `nanoseconds` earlier, clamped to the range of `Int64`.
    func earlier(by nanoseconds: Int64) -> CaptureTime {
        CaptureTime(nanosecondsSinceEpoch: Int64(clamping: Int128(nanosecondsSinceEpoch) - Int128(nanoseconds)))
    }
}
