import BINWire
import NIOCore

/// The queued packets of one destination, limited in bytes and packets.
///
/// Packets are copied into large chunks, so that one write sends many. A chunk is kept until the operating system has
/// accepted all of it or, with acknowledgements, until the peer has confirmed it. Until then, it can be sent again.
struct SendQueue: Sendable {
    struct Chunk: Sendable {
        var bytes: ByteBuffer
        /// The number of packets in `bytes`.
        var count = 0
        /// The number of the first packet.
        var first: UInt64

        var last: UInt64 { first + UInt64(count) - 1 }

        /// The memory that the chunk occupies, in bytes.
        var footprint: Int { bytes.storageCapacity + 128 }

        mutating func dropFirst(_ framing: Framing) -> (number: UInt64, length: Int) {
            // All queued packets have valid headers.
            let header = try? PacketHeader(parsing: bytes.readableBytesSpan, framing: framing)
            let length = header?.length ?? bytes.readableBytes
            count -= 1
            first += 1
            bytes.moveReaderIndex(forwardBy: length)
            return (first - 1, length)
        }
    }

    private let framing: Framing
    let maximumBytes: Int
    let maximumPackets: Int
    private let chunkSize: Int
    private var full = CircularBuffer<Chunk>()
    /// The chunk being filled. It is separate because changing an element of a `CircularBuffer` copies it.
    private var tail = Chunk(bytes: ByteBuffer(), first: 0)
    private var writing = CircularBuffer<Chunk>()
    /// The number of queued bytes, excluding writes in progress.
    private(set) var bytes = 0
    /// The number of queued packets, excluding writes in progress.
    private(set) var packets = 0
    private(set) var lastNumber: UInt64 = 0
    /// Every packet up to this number was accepted by the operating system or is lost.
    private(set) var writtenThrough: UInt64 = 0

    /// Whether written chunks are kept until the peer confirms them.
    let keepsWritten: Bool
    private var unconfirmed = CircularBuffer<Chunk>()
    private var unconfirmedBytes = 0
    /// The memory of unconfirmed chunks at which writing pauses.
    private static let maximumUnconfirmed = 4 << 20
    /// The number of the last packet whose write has ever begun.
    private(set) var begunThrough: UInt64 = 0
    private(set) var confirmedThrough: UInt64 = 0

    init(
        framing: Framing = .v2_3, maximumBytes: Int, maximumPackets: Int, keepsWritten: Bool = false,
        chunkSize: Int = BufferPool.sent.bufferSize
    ) {
        self.keepsWritten = keepsWritten
        self.framing = framing
        self.maximumBytes = maximumBytes
        self.maximumPackets = maximumPackets
        self.chunkSize = chunkSize
    }

    /// Whether no packet needs a connection any more.
    var isEmpty: Bool { keepsWritten ? confirmedThrough == lastNumber : packets == 0 && writing.isEmpty }
    /// Every packet up to this number has left the queue.
    var finishedThrough: UInt64 { keepsWritten ? confirmedThrough : writtenThrough }
    var awaitsConfirmation: Bool { begunThrough > confirmedThrough }
    var hasWritablePackets: Bool { packets > 0 && unconfirmedBytes < Self.maximumUnconfirmed }
    /// Whether no write is in progress.
    var isIdle: Bool { writing.isEmpty }

    /// Returns whether `count` packets of together `length` bytes fit. An empty queue accepts any.
    func hasRoom(for length: Int, count: Int = 1) -> Bool {
        packets == 0 || (packets + count <= maximumPackets && bytes + length <= maximumBytes)
    }

    var isHalfEmpty: Bool { bytes <= maximumBytes / 2 && packets <= maximumPackets / 2 }

    /// Appends `count` packets that follow each other in `new`. Returns the number of the last one.
    mutating func append(_ new: RawSpan, count: Int = 1) -> UInt64 {
        if tail.count == 0 || tail.bytes.writerIndex + new.byteCount > chunkSize {
            if tail.count > 0 { full.append(tail) }
            tail = Chunk(bytes: BufferPool.sent.take(), first: lastNumber + 1)
        }
        tail.bytes.writeBytes(new)
        tail.count += count
        bytes += new.byteCount
        packets += count
        lastNumber += UInt64(count)
        return lastNumber
    }

    mutating func dropOldest() -> UInt64? {
        guard packets > 0 else { return nil }
        let length: Int
        let number: UInt64
        if var chunk = full.popFirst() {
            (number, length) = chunk.dropFirst(framing)
            if chunk.count > 0 { full.prepend(chunk) }
        } else {
            (number, length) = tail.dropFirst(framing)
        }
        bytes -= length
        packets -= 1
        return number
    }

    /// Moves the next chunk from the queue to the writes in progress.
    mutating func beginWrite() -> ByteBuffer? {
        guard packets > 0 else { return nil }
        let chunk = full.popFirst() ?? takeTail()
        bytes -= chunk.bytes.readableBytes
        packets -= chunk.count
        begunThrough = max(begunThrough, chunk.last)
        writing.append(chunk)
        return chunk.bytes
    }

    private mutating func takeTail() -> Chunk {
        defer { tail = Chunk(bytes: ByteBuffer(), first: 0) }
        return tail
    }

    /// Call this when the oldest write has succeeded. Returns its size.
    mutating func endWrite() -> (packets: Int, bytes: Int) {
        guard var chunk = writing.popFirst() else { return (0, 0) }
        writtenThrough = max(writtenThrough, chunk.last)
        if keepsWritten, chunk.last > confirmedThrough {
            let kept = Chunk(bytes: chunk.bytes.compacted, count: chunk.count, first: chunk.first)
            unconfirmedBytes += kept.footprint
            unconfirmed.append(kept)
        }
        defer { BufferPool.sent.put(&chunk.bytes) }
        return (chunk.count, chunk.bytes.readableBytes)
    }

    /// Frees the written packets up to `number`.
    mutating func confirm(through number: UInt64) {
        confirmedThrough = max(confirmedThrough, number)
        while let last = unconfirmed.first?.last, last <= number {
            var chunk = unconfirmed.removeFirst()
            unconfirmedBytes -= chunk.footprint
            BufferPool.sent.put(&chunk.bytes)
        }
    }

    /// Drops the confirmed packets at the front of the queue. No write may be in progress.
    mutating func dropConfirmed() {
        while packets > 0, (full.first ?? tail).first <= confirmedThrough { _ = dropOldest() }
    }

    /// Moves the writes in progress, and the unconfirmed ones, back to the front of the queue.
    mutating func putBack() {
        unconfirmedBytes = 0
        while let chunk = writing.popLast() ?? unconfirmed.popLast() {
            bytes += chunk.bytes.readableBytes
            packets += chunk.count
            full.prepend(chunk)
        }
    }

    /// Drops all writes in progress and returns their packet numbers.
    mutating func giveUpWriting() -> ClosedRange<UInt64>? {
        guard let first = writing.first, let last = writing.last else { return nil }
        writing.removeAll()
        writtenThrough = last.last
        return first.first...last.last
    }

    /// Drops all packets, including writes in progress, and returns their numbers.
    mutating func removeAll() -> [ClosedRange<UInt64>] {
        putBack()
        dropConfirmed()
        if tail.count > 0 { full.append(takeTail()) }
        let ranges = full.map { $0.first...$0.last }
        full.removeAll()
        bytes = 0
        packets = 0
        writtenThrough = lastNumber
        return ranges
    }
}
