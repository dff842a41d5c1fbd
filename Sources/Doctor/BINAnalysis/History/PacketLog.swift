import BINCapture
import BINWire

/// Packets and connection events in memory, in the order in which they were observed.
///
/// The log consists of segments, so that its beginning can be removed, and so that a copy shares all but the last one.
struct PacketLog: PacketSink, Sendable {
    struct Entry: Sendable {
        enum Content: Sendable {
            /// A packet, and the position of its first byte in the segment.
            case packet(PacketHeader, start: Int)
            case ended
            case connection(ConnectionEvent)
            case notice(CaptureNotice)
        }

        var origin: PacketOrigin
        var content: Content
    }

    struct Segment: Sendable {
        /// The latest time in all earlier segments.
        var start: CaptureTime
        var entries: [Entry] = []
        var bytes: [UInt8] = []
    }

    private(set) var segments: [Segment] = []
    /// The number of segments that were removed from the beginning.
    private(set) var removed = 0
    /// The latest time of all entries; nil if there are none.
    private(set) var end: CaptureTime?
    /// The memory of all packets, in bytes.
    private(set) var bytes = 0

    private static let segmentBytes = 1 << 20
    private static let segmentEntries = 8192

    /// The number of the last segment, counted from the first one that ever existed; -1 if there are none.
    var lastSegment: Int { removed + segments.count - 1 }

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        makeRoom(for: origin)
        append(.packet(header, start: segments[segments.count - 1].bytes.count), origin)
        segments[segments.count - 1].bytes.append(bytes)
        self.bytes += bytes.byteCount
    }

    mutating func ended(from origin: PacketOrigin) {
        makeRoom(for: origin)
        append(.ended, origin)
    }

    mutating func connection(_ event: ConnectionEvent, from origin: PacketOrigin) {
        makeRoom(for: origin)
        append(.connection(event), origin)
    }

    mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin) {
        makeRoom(for: origin)
        append(.notice(notice), origin)
    }

    /// Begins a new segment, although the last one may have room.
    mutating func beginSegment(at time: CaptureTime) {
        end = max(end ?? time, time)
        segments.append(Segment(start: end ?? time))
    }

    /// Begins a new segment if the last one is full.
    private mutating func makeRoom(for origin: PacketOrigin) {
        let last = segments.count - 1
        if last >= 0, segments[last].bytes.count < PacketLog.segmentBytes,
            segments[last].entries.count < PacketLog.segmentEntries
        {
            return
        }
        var segment = Segment(start: end ?? origin.time)
        // A log that has filled one segment will fill the next one, too.
        if last >= 0 {
            segment.bytes.reserveCapacity(segments[last].bytes.capacity)
            segment.entries.reserveCapacity(segments[last].entries.capacity)
        }
        segments.append(segment)
    }

    private mutating func append(_ content: Entry.Content, _ origin: PacketOrigin) {
        segments[segments.count - 1].entries.append(Entry(origin: origin, content: content))
        bytes += MemoryLayout<Entry>.stride
        end = max(end ?? origin.time, origin.time)
    }

    /// Removes all segments before number `segment`.
    mutating func removeSegments(before segment: Int) {
        let count = min(max(0, segment - removed), segments.count)
        for segment in segments.prefix(count) {
            bytes -= segment.bytes.count + segment.entries.count * MemoryLayout<Entry>.stride
        }
        segments.removeFirst(count)
        removed += count
    }

    /// Passes the entries up to a time to `sink`.
    /// - Parameter first: the number of the first segment to read.
    func replay(from first: Int, to time: CaptureTime, into sink: inout some PacketSink) {
        for segment in segments.dropFirst(max(0, first - removed)) {
            guard segment.replay(to: time, into: &sink) else { return }
        }
    }

    /// Passes all entries of one segment to `sink`.
    func replay(segment: Int, into sink: inout some PacketSink) {
        guard segments.indices.contains(segment - removed) else { return }
        _ = segments[segment - removed].replay(to: nil, into: &sink)
    }
}

extension PacketLog.Segment {
    /// Returns false after the first entry that is later than `time`.
    fileprivate func replay(to time: CaptureTime?, into sink: inout some PacketSink) -> Bool {
        let bytes = bytes.span.bytes
        for entry in entries {
            if let time, entry.origin.time > time { return false }
            switch entry.content {
            case .packet(let header, let start):
                sink.receive(bytes.extracting(start..<(start + header.length)), header, from: entry.origin)
            case .ended: sink.ended(from: entry.origin)
            case .notice(let notice): sink.notice(notice, from: entry.origin)
            case .connection(let event): sink.connection(event, from: entry.origin)
            }
        }
        return true
    }
}

/// Earlier states of a packet sink. With a ``PacketLog``, they give its state at any time.
struct SinkHistory<Sink: PacketSink & Sendable>: Sendable {
    private(set) var states: [(segment: Int, sink: Sink)] = []
    /// The number of segments between two states. It doubles when there are too many states.
    private var interval = 1

    /// Keeps the state that a sink had before a segment of the log, unless the last one is recent enough.
    /// - Parameters:
    ///   - limit: the maximum number of states.
    ///   - isNew: whether the log does not lead to this state, so that it must be kept.
    mutating func append(_ sink: Sink, before segment: Int, limit: Int = 64, isNew: Bool = false) {
        if !isNew, let last = states.last, segment - last.segment < interval { return }
        states.append((segment, sink))
        while states.count > max(2, limit) {
            states = stride(from: 0, to: states.count, by: 2).map { states[$0] }
            interval *= 2
        }
    }

    /// Removes the oldest state. Returns the segment of the next one, or nil if only one state is left.
    mutating func removeFirst() -> Int? {
        guard states.count > 1 else { return nil }
        states.removeFirst()
        return states[0].segment
    }

    /// Returns the state after all entries up to `time`; nil without any states.
    func state(at time: CaptureTime, in log: PacketLog) -> Sink? {
        let known = states.last { $0.segment <= log.removed || log.start(of: $0.segment) <= time } ?? states.first
        guard var state = known else { return nil }
        log.replay(from: state.segment, to: time, into: &state.sink)
        return state.sink
    }
}

extension PacketLog {
    fileprivate func start(of segment: Int) -> CaptureTime { segments[segment - removed].start }
}
