import BINWire
import NIOCore

/// The queued packets of one destination, limited in bytes and packets.
///
/// Packets are copied into large chunks, so that one write sends many. A chunk is kept until the operating system has
/// accepted all of it. If the connection breaks before that, the chunk can be sent again.
struct SendQueue: Sendable {
    struct Chunk: Sendable {
        var bytes: ByteBuffer
        /// The number of packets in `bytes`.
        var count = 0
        /// The number of the first packet.
        var first: UInt64

        var last: UInt64 { first + UInt64(count) - 1 }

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

    init(framing: Framing = .v2_3, maximumBytes: Int, maximumPackets: Int, chunkSize: Int = BufferPool.sent.bufferSize)
    {
        self.framing = framing
        self.maximumBytes = maximumBytes
        self.maximumPackets = maximumPackets
        self.chunkSize = chunkSize
    }

    var isEmpty: Bool { packets == 0 && writing.isEmpty }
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
        writtenThrough = chunk.last
        defer { BufferPool.sent.put(&chunk.bytes) }
        return (chunk.count, chunk.bytes.readableBytes)
    }

    /// Moves all writes in progress back to the front of the queue.
    mutating func putBack() {
        while let chunk = writing.popLast() {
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
        if tail.count > 0 { full.append(takeTail()) }
        let ranges = full.map { $0.first...$0.last }
        full.removeAll()
        bytes = 0
        packets = 0
        writtenThrough = lastNumber
        return ranges
    }
}
