import BINCapture
import BINWire

/// Packets as they were on the wire. Above a limit of memory, the oldest are dropped.
struct PacketStore {
    /// A packet, without its bytes.
    struct Entry {
        let origin: PacketOrigin
        let framing: Framing?
        /// The framing rule that the bytes break.
        let error: WireError?
        fileprivate let chunk: Int
        fileprivate let start: Int
        fileprivate let length: Int
    }

    /// The number of the oldest packet that is still there. Numbers never change.
    private(set) var first = 0
    private var entries: [Entry] = []
    private var chunks: [[UInt8]] = []
    private var droppedChunks = 0
    private let chunkLimit: Int

    private static let chunkSize = 1 << 20
    /// The maximum number of packets per chunk, which also limits the memory for ``entries``.
    private static let chunkEntries = 8192
    private var entriesInChunk = 0

    init(limit: Int = 1 << 29) { chunkLimit = max(1, limit / PacketStore.chunkSize) }

    /// The numbers of all packets.
    var numbers: Range<Int> { first..<(first + entries.count) }

    mutating func append(_ bytes: RawSpan, _ framing: Framing?, _ error: WireError? = nil, from origin: PacketOrigin) {
        if chunks.isEmpty || entriesInChunk == PacketStore.chunkEntries
            || chunks[chunks.count - 1].count + bytes.byteCount > PacketStore.chunkSize
        {
            entriesInChunk = 0
            if chunks.count == chunkLimit { dropChunk() }
            chunks.append([])
            chunks[chunks.count - 1].reserveCapacity(max(PacketStore.chunkSize, bytes.byteCount))
        }
        let start = chunks[chunks.count - 1].count
        bytes.withUnsafeBytes { chunks[chunks.count - 1].append(contentsOf: $0) }
        entriesInChunk += 1
        entries.append(
            Entry(
                origin: origin, framing: framing, error: error, chunk: droppedChunks + chunks.count - 1, start: start,
                length: bytes.byteCount))
    }

    private mutating func dropChunk() {
        chunks.removeFirst()
        droppedChunks += 1
        let kept = entries.firstIndex { $0.chunk >= droppedChunks } ?? entries.count
        entries.removeFirst(kept)
        first += kept
    }

    func withPacket<Result>(_ number: Int, _ body: (Entry, RawSpan) -> Result) -> Result {
        let entry = entries[number - first]
        let chunk = chunks[entry.chunk - droppedChunks]
        return body(entry, chunk.span.bytes.extracting(entry.start..<(entry.start + entry.length)))
    }
}
