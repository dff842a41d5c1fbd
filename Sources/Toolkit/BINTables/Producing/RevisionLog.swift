import BINWire

/// The entries of the latest revisions. All followers read the same log, so a slow one costs no memory of its own.
struct RevisionLog: Sendable {
    /// A follower's position in the log.
    struct Cursor: Sendable {
        fileprivate var segment: Int
        fileprivate var offset: Int
        fileprivate(set) var revision: Int
    }

    /// Entries that fit into one packet.
    private struct Segment {
        /// The last revision that has ended before this segment.
        var previous: Int
        /// Whether the first batch has begun in the segment before.
        var isContinuation = false
        /// Whether the last batch goes on in the next segment.
        var continues = false
        var bytes: [UInt8] = []
        /// The offsets at which revisions end.
        var ends: [UInt16] = []

        var revision: Int { previous + ends.count }
    }

    private let segmentSize: Int
    private var full: [Segment] = []
    private var tail = Segment(previous: 0)
    /// The number of segments that were dropped.
    private var dropped = 0
    private var fullBytes = 0
    /// Before the first follower, no copy exists that could use the log.
    var isRecording = false

    init(segmentSize: Int) { self.segmentSize = segmentSize }

    var revision: Int { tail.revision }
    var head: Cursor { Cursor(segment: dropped + full.count, offset: tail.bytes.count, revision: revision) }

    mutating func append(_ entry: RawSpan) {
        guard isRecording else { return }
        if tail.bytes.count + entry.byteCount > segmentSize, !tail.bytes.isEmpty { beginSegment() }
        tail.bytes.append(entry)
    }

    /// Ends the entries of a revision, and then drops the oldest segments beyond a number of bytes.
    mutating func endRevision(keeping limit: Int) {
        guard isRecording else { return tail.previous += 1 }
        tail.ends.append(UInt16(tail.bytes.count))
        // If the next batch could also span segments, a follower might never reach the end of a packet and of a batch at once.
        if tail.isContinuation { beginSegment() }
        guard fullBytes > limit else { return }
        var count = 0
        while fullBytes > limit {
            fullBytes -= full[count].bytes.count
            count += 1
        }
        full.removeFirst(count)
        dropped += count
    }

    private mutating func beginSegment() {
        tail.continues = tail.bytes.count > Int(tail.ends.last ?? 0)
        fullBytes += tail.bytes.count
        full.append(tail)
        tail = Segment(previous: tail.revision, isContinuation: tail.continues)
        tail.bytes.reserveCapacity(segmentSize)
    }

    private subscript(number: Int) -> Segment { number - dropped < full.count ? full[number - dropped] : tail }

    /// Returns the place after a revision; nil if the log lacks some of the later entries.
    func cursor(after wanted: Int) -> Cursor? {
        for number in dropped...head.segment {
            let segment = self[number]
            guard (segment.previous...segment.revision).contains(wanted) else { continue }
            let count = wanted - segment.previous
            guard count > 0 || !segment.isContinuation else { return nil }
            return Cursor(segment: number, offset: count > 0 ? Int(segment.ends[count - 1]) : 0, revision: wanted)
        }
        return nil
    }

    func has(_ cursor: Cursor) -> Bool { cursor.segment >= dropped }

    /// Appends the next UPDATE after a cursor that the log has. Returns false if the cursor is at the end.
    func read(at cursor: inout Cursor, into output: inout [UInt8]) -> Bool {
        while cursor.offset == self[cursor.segment].bytes.count {
            guard cursor.segment < head.segment else { return false }
            cursor.segment += 1
            cursor.offset = 0
        }
        let segment = self[cursor.segment]
        let bytes = segment.bytes
        TablePacket.update(
            previous: cursor.revision, revision: segment.revision, continues: segment.continues, entries: []
        ).append(to: &output, entries: unsafe bytes.span.bytes.extracting(droppingFirst: cursor.offset))
        cursor.offset = bytes.count
        cursor.revision = segment.revision
        return true
    }
}
