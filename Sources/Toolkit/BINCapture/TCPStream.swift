import BINWire

/// Extracts packets from one direction of a TCP connection.
struct TCPStream {
    enum Phase {
        /// The start was captured. The first bytes will tell whether the stream is BIN.
        case beginning
        /// The start was not captured, or bytes are missing or invalid. Searches for the next plausible header.
        case searching
        case reading
        case ignored
    }

    var phase = Phase.searching
    /// Whether the stream is BIN: a plausible packet header was found.
    var isBIN = false
    /// The sequence number of the first byte, if the start was captured.
    let firstSequence: UInt32?
    /// The sequence number of the next expected byte.
    var nextSequence: UInt32
    /// The sequence number after the last byte, if a FIN or RST was seen.
    var endSequence: UInt32?
    var isClosed = false
    var held: [HeldSegment] = []
    var heldBytes = 0
    /// The highest ``TCPSegment/transmission`` of the segments with data.
    var latestTransmission: UInt32?
    /// The time of the last segment that continued the stream.
    var advancedAt = CaptureTime(nanosecondsSinceEpoch: 0)
    /// Whether the capture has segments of the receiver.
    var hasAcknowledgements = false
    /// The highest acknowledgement, if it is ahead of ``nextSequence``.
    var acknowledged: UInt32?
    /// The end of the bytes that were reported as missing, but not skipped yet.
    var reportedEnd: UInt32?
    /// Whether bytes came long after their acknowledgement. The two directions were then recorded with different clocks.
    var isBehindItsReceiver = false

    private var splitter = StreamSplitter()
    /// The stream offset of the first byte that ``splitter`` received.
    private var splitterOffset: UInt64 = 0
    /// Buffered bytes that may begin a packet header, but are too few to tell.
    private var unjudged: [UInt8] = []
    /// The number of bytes in the stream so far, including lost ones.
    private var offset: UInt64 = 0
    /// The number of bytes skipped since the last packet.
    private var skippedBytes: UInt64 = 0
    /// The number of bytes lost before the first packet. It is reported when a packet is found.
    private var lostBytes: UInt64 = 0
    /// The highest number of bytes buffered in ``splitter``, which is approximately the size of its buffer.
    private var largestPending = 0

    init(sequence: UInt32, isBeginning: Bool) {
        firstSequence = isBeginning ? sequence : nil
        nextSequence = sequence
        phase = isBeginning ? .beginning : .searching
    }

    /// The memory use of this stream that counts towards ``CaptureLimits/bufferedBytes``.
    var bufferedBytes: Int { heldBytes + held.count * HeldSegment.overhead + largestPending + unjudged.count }

    /// Extracts packets from the next bytes of the stream.
    mutating func deliver(_ bytes: RawSpan, _ context: inout StreamContext, _ sink: inout some PacketSink) {
        guard phase != .ignored else { return }
        offset &+= UInt64(bytes.byteCount)
        if unjudged.isEmpty {
            read(bytes, &context, &sink)
        } else {
            unjudged.append(bytes)
            needsReading = true
        }
        // Reads `unjudged` again after bytes were added to it, or after a framing error.
        while needsReading {
            needsReading = false
            var joined: [UInt8] = []
            swap(&joined, &unjudged)
            read(unsafe joined.span.bytes, &context, &sink)
        }
        largestPending = Swift.max(largestPending, splitter.pendingBytes)
    }

    /// Skips the next `count` bytes of the stream, which are missing in the capture.
    /// - Parameter unreported: the number of these bytes of which the sink does not know yet.
    mutating func lose(
        _ count: UInt64, unreported: UInt64, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) {
        guard phase != .ignored else { return }
        reportIncomplete(&context, &sink)
        offset &+= count
        skippedBytes &+= UInt64(unjudged.count)
        unjudged.removeAll(keepingCapacity: true)
        if !isBIN {
            lostBytes &+= count
        } else if unreported > 0 {
            sink.notice(.gap(bytes: unreported), from: context.origin)
        }
        phase = .searching
    }

    /// Reports an incomplete packet and frees the buffers. Later bytes count as a stream without a captured start.
    mutating func end(_ context: inout StreamContext, _ sink: inout some PacketSink) {
        reportIncomplete(&context, &sink)
        skippedBytes &+= UInt64(unjudged.count)
        if isBIN, phase == .searching, skippedBytes > 0 {
            sink.notice(.unread(bytes: skippedBytes), from: context.origin)
        }
        if !isBIN, phase != .ignored, offset > 0 { context.counters.ignoredStreams += 1 }
        self = TCPStream(sequence: nextSequence, isBeginning: false)
        isClosed = true
    }

    /// Reports a packet whose remaining bytes are missing.
    private mutating func reportIncomplete(_ context: inout StreamContext, _ sink: inout some PacketSink) {
        guard phase == .reading, splitter.pendingBytes > 0 else { return }
        // In 2.2, the packet length excludes a null string at the end (FR-12). Its four zero bytes are not a packet.
        let isNullString = splitter.framing == .v2_2 && splitter.pendingBytes <= 4 && splitter.pending.isZero
        if !isNullString { sink.notice(.incomplete(bytes: splitter.pendingBytes), from: context.origin) }
        splitter = StreamSplitter()
    }

    /// Whether ``unjudged`` must be read again from its beginning.
    private var needsReading = false

    /// Reads the next bytes of the stream. Stops early if the stream turns out not to be BIN.
    private mutating func read(_ bytes: RawSpan, _ context: inout StreamContext, _ sink: inout some PacketSink) {
        var position = 0
        while position < bytes.byteCount {
            switch phase {
            case .ignored: return
            case .beginning: judge(bytes, &position, &context, &sink)
            case .searching: search(bytes, &position, &context, &sink)
            case .reading: cut(bytes, &position, &context, &sink)
            }
        }
    }

    private mutating func judge(
        _ bytes: RawSpan, _ position: inout Int, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) {
        let rest = bytes.extracting(position..<bytes.byteCount)
        switch Framing.detect(stream: rest) {
        case .packet(let framing):
            begin(framing, remaining: rest.byteCount, &context, &sink)
        case .needsMoreBytes:
            unjudged.append(rest)
            position = bytes.byteCount
        case .notBIN where rest.uint32(uncheckedAt: 0) == Framing.magic:
            // A receiver would read these bytes as a packet, so the splitter reads them too and reports the error.
            begin(.v2_3, remaining: rest.byteCount, &context, &sink)
        case .notBIN:
            ignore(&context)
        }
    }

    /// Searches for the next plausible header.
    private mutating func search(
        _ bytes: RawSpan, _ position: inout Int, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) {
        let start = position
        while position < bytes.byteCount {
            while position <= bytes.byteCount - 4, bytes.uint32(uncheckedAt: position) != Framing.magic {
                position += 1
            }
            let rest = bytes.extracting(position..<bytes.byteCount)
            guard rest.byteCount >= 4 else {
                guard rest.mayBeginMagic else {
                    position += 1
                    continue
                }
                keep(rest, skipped: position - start)
                position = bytes.byteCount
                giveUpSearching(&context)
                return
            }
            switch Framing.detect(stream: rest) {
            case .packet(let framing):
                skippedBytes &+= UInt64(position - start)
                begin(framing, remaining: rest.byteCount, &context, &sink)
                return
            case .needsMoreBytes:
                keep(rest, skipped: position - start)
                position = bytes.byteCount
                return
            case .notBIN:
                position += 1
            }
        }
        skippedBytes &+= UInt64(position - start)
        giveUpSearching(&context)
    }

    private mutating func giveUpSearching(_ context: inout StreamContext) {
        if !isBIN, skippedBytes > context.limits.searchedBytes { ignore(&context) }
    }

    private mutating func keep(_ rest: RawSpan, skipped: Int) {
        skippedBytes &+= UInt64(skipped)
        unjudged.append(rest)
    }

    private mutating func ignore(_ context: inout StreamContext) {
        phase = .ignored
        unjudged = []
        context.counters.ignoredStreams += 1
    }

    /// Starts reading at the packet that begins `remaining` bytes before the end of the delivered data.
    private mutating func begin(
        _ framing: Framing, remaining: Int, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) {
        if isBIN {
            if skippedBytes > 0 { sink.notice(.resynchronised(skippedBytes: skippedBytes), from: context.origin) }
        } else {
            isBIN = true
            context.counters.streams += 1
            if lostBytes > 0 { sink.notice(.gap(bytes: lostBytes), from: context.origin) }
            if skippedBytes > 0 { sink.notice(.skipped(bytes: skippedBytes), from: context.origin) }
        }
        skippedBytes = 0
        lostBytes = 0
        splitter = StreamSplitter(framing: framing)
        largestPending = 0
        splitterOffset = offset &- UInt64(remaining)
        phase = .reading
    }

    private mutating func cut(
        _ bytes: RawSpan, _ position: inout Int, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) {
        do throws(WireError) {
            while let frame = try splitter.next(in: bytes, at: &position) {
                context.counters.packets += 1
                sink.receive(splitter.bytes(of: frame, in: bytes), frame.header, from: context.origin)
            }
        } catch {
            recover(from: error, bytes, &position, &context, &sink)
        }
    }

    /// Reports a framing error, then searches for a packet from the second byte of the refused one.
    private mutating func recover(
        from error: WireError, _ bytes: RawSpan, _ position: inout Int, _ context: inout StreamContext,
        _ sink: inout some PacketSink
    ) {
        let streamOffset = splitterOffset &+ splitter.packetOffset
        phase = .searching
        skippedBytes = 1
        context.counters.refused += 1
        let rest = bytes.extracting(position..<bytes.byteCount)
        guard splitter.pendingBytes > 0 else {
            sink.refuse(
                rest.extracting(first: Framing.maximumLength), splitter.framing, error, streamOffset: streamOffset,
                from: context.origin)
            position += 1
            return
        }
        // The packet began in an earlier segment, so its buffered part and the new bytes are joined and searched.
        var whole = splitter.pending.array
        whole.append(rest)
        sink.refuse(
            unsafe whole.span.bytes.extracting(first: Framing.maximumLength), splitter.framing, error,
            streamOffset: streamOffset, from: context.origin)
        unjudged = Array(whole.dropFirst())
        splitter = StreamSplitter()
        needsReading = true
        position = bytes.byteCount
    }
}

/// The state that all TCP streams share.
struct StreamContext {
    var counters = CaptureCounters()
    var origin: PacketOrigin
    let limits: CaptureLimits
    var recent = RecentFrames()
    var services: ServiceFilter?
    var resumedStream: TCPReassembly.Key?
}

extension RawSpan {
    fileprivate var isZero: Bool {
        for index in 0..<byteCount where uint8(uncheckedAt: index) != 0 { return false }
        return true
    }

    /// Whether these bytes, fewer than four, could be the start of `P4CK`.
    fileprivate var mayBeginMagic: Bool {
        for index in 0..<Swift.min(byteCount, 4)
        where uint8(uncheckedAt: index) != UInt8(truncatingIfNeeded: Framing.magic >> UInt32(8 * index)) {
            return false
        }
        return true
    }
}
