import BINWire

/// A TCP segment. Positions are offsets in the frame.
struct TCPSegment {
    var sequence: UInt32
    var acknowledgement: UInt32
    /// A number that is higher in a retransmission and equal in a copy: the TCP time stamp, or else the identification
    /// of the IP packet in the upper half. Nil if the segment has neither.
    var transmission: UInt32?
    var isSYN: Bool
    var isACK: Bool
    var isFIN: Bool
    var isRST: Bool
    /// Whether the header has the option SACK, which names bytes that have arrived after a hole (RFC 2018).
    var hasSelectiveAcknowledgement: Bool
    var payload: Range<Int>
    /// The number of payload bytes that were not captured.
    var missingBytes: Int

    /// Reads a segment from the payload of an IP packet. Returns nil if the header is incomplete.
    init?(_ packet: InternetPacket, in bytes: RawSpan) {
        let payload = packet.payload
        guard payload.count >= 20 else { return nil }
        let start = payload.lowerBound
        let headerLength = Int(bytes.uint8(uncheckedAt: start + 12) >> 4) * 4
        guard headerLength >= 20, headerLength <= payload.count else { return nil }
        let flags = bytes.uint8(uncheckedAt: start + 13)
        sequence = bytes.uint32(bigEndianAt: start + 4)
        isFIN = flags & 0x01 != 0
        isSYN = flags & 0x02 != 0
        isRST = flags & 0x04 != 0
        isACK = flags & 0x10 != 0
        // Senders put this option first, or after the time stamps, each after two bytes of padding.
        hasSelectiveAcknowledgement =
            headerLength >= 32 && bytes.uint8(uncheckedAt: start + 22) == 5
            || headerLength >= 44 && bytes.uint8(uncheckedAt: start + 34) == 5
        self.payload = (start + headerLength)..<payload.upperBound
        missingBytes = packet.missingBytes
        acknowledgement = bytes.uint32(bigEndianAt: start + 8)
        transmission =
            TCPSegment.timeStamp(bytes, options: (start + 20)..<(start + headerLength))
            ?? (packet.identification == 0 ? nil : packet.identification << 16)
    }

    /// The number of payload bytes, including those that were not captured.
    var length: Int { payload.count + missingBytes }

    /// Returns the sender's value in the time stamp option (RFC 7323).
    private static func timeStamp(_ bytes: RawSpan, options: Range<Int>) -> UInt32? {
        var position = options.lowerBound
        while position + 10 <= options.upperBound {
            switch bytes.uint8(uncheckedAt: position) {
            case 0: return nil
            case 1: position += 1
            case 8: return bytes.uint32(bigEndianAt: position + 2)
            default: position += Swift.max(Int(bytes.uint8(uncheckedAt: position + 1)), 2)
            }
        }
        return nil
    }
}

/// A segment that arrived before its predecessor.
struct HeldSegment {
    var sequence: UInt32
    var bytes: [UInt8]
    var missingBytes: Int
    var time: CaptureTime

    /// The approximate memory use of a stored segment besides its payload, in bytes.
    static let overhead = 64

    /// The number of sequence numbers that the segment covers.
    var length: Int { bytes.count + missingBytes }
}

/// Puts segments in order. Sequence numbers wrap around, so only their signed 32-bit difference is compared.
extension TCPStream {
    /// The maximum distance in bytes from the expected segment. A segment farther away belongs to another connection.
    static let farthest: Int32 = 1 << 26

    mutating func receive(
        _ segment: TCPSegment, in frame: RawSpan, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) {
        var sequence = segment.sequence
        let payload = frame.extracting(segment.payload)
        let length = segment.length
        if segment.isSYN {
            sequence &+= 1
            // A repeated SYN is a retransmission. Any other SYN begins a new connection.
            if sequence != firstSequence || isClosed { restart(at: sequence, isBeginning: true, &context, &sink) }
        } else if distance(to: sequence).magnitude > TCPStream.farthest.magnitude {
            // If the segment begins with a BIN packet, it belongs to a new connection whose SYN was not captured.
            // Otherwise, the segment is ignored.
            guard case .packet = Framing.detect(stream: payload) else { return }
            restart(at: sequence, isBeginning: false, &context, &sink)
        }
        // Old bytes do not open a closed stream again.
        if length > 0, !isClosed || distance(to: sequence &+ UInt32(truncatingIfNeeded: length)) > 0 {
            isClosed = false
            if isLatest(segment) { latestTransmission = segment.transmission }
            take(sequence, payload, missing: segment.missingBytes, &context, &sink)
        }
        if segment.isFIN || segment.isRST {
            let end = sequence &+ UInt32(truncatingIfNeeded: length)
            if distance(to: end) >= 0, !isClosed { endSequence = end }
        }
        if acknowledged != nil || !held.isEmpty { skipHoles(&context, &sink) }
        if endSequence == nextSequence, !isClosed {
            end(&context, &sink)
            // A FIN uses one sequence number.
            if segment.isFIN { nextSequence &+= 1 }
        }
    }

    /// Ends the stream. Segments that are still missing count as lost.
    mutating func finish(_ context: inout StreamContext, _ sink: inout some PacketSink) {
        while !held.isEmpty { skipAhead(&context, &sink) }
        if let acknowledged { reportHole(before: acknowledged, &context, &sink) }
        end(&context, &sink)
    }

    private mutating func restart(
        at sequence: UInt32, isBeginning: Bool, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) {
        finish(&context, &sink)
        self = TCPStream(sequence: sequence, isBeginning: isBeginning)
    }

    /// Whether the start of the stream was captured, but no byte after it.
    var isUnused: Bool { firstSequence == nextSequence }

    /// Returns whether the sender transmits bytes again that the stream already has. A copy of a frame does not count.
    func isRepeated(_ segment: TCPSegment, at time: CaptureTime) -> Bool {
        let end = distance(to: segment.sequence &+ UInt32(truncatingIfNeeded: segment.length))
        guard segment.length > 0, !segment.isSYN, !isClosed, (-TCPStream.farthest...0).contains(end) else {
            return false
        }
        if segment.transmission != nil { return isLatest(segment) }
        return time.nanoseconds(since: advancedAt).magnitude > RecentFrames.shortest
    }

    /// Returns whether a segment was sent after all earlier ones with data.
    private func isLatest(_ segment: TCPSegment) -> Bool {
        guard let transmission = segment.transmission, let latestTransmission else { return true }
        return Int32(bitPattern: transmission &- latestTransmission) > 0
    }

    /// Returns how many bytes `sequence` is ahead of the next expected byte; negative for repeated data.
    func distance(to sequence: UInt32) -> Int32 { Int32(bitPattern: sequence &- nextSequence) }

    private mutating func take(
        _ sequence: UInt32, _ payload: RawSpan, missing: Int, _ context: inout StreamContext,
        _ sink: inout some PacketSink
    ) {
        let ahead = distance(to: sequence)
        if ahead > 0 {
            hold(sequence, payload, missing: missing, &context, &sink)
        } else {
            accept(payload, missing: missing, overlap: Int(ahead.magnitude), &context, &sink)
            if !held.isEmpty { takeHeld(&context, &sink) }
        }
    }

    /// Delivers a segment without its first `overlap` bytes, which were received before.
    private mutating func accept(
        _ payload: RawSpan, missing: Int, overlap: Int, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) {
        let length = payload.byteCount + missing
        guard overlap < length else { return }
        if reportedEnd != nil { (isBehindItsReceiver, acknowledged, reportedEnd) = (true, nil, nil) }
        advancedAt = context.origin.time
        nextSequence &+= UInt32(truncatingIfNeeded: length - overlap)
        if overlap < payload.byteCount {
            deliver(payload.extracting(overlap..<payload.byteCount), &context, &sink)
        }
        if missing > 0 {
            let count = UInt64(Swift.min(missing, length - overlap))
            lose(count, unreported: count, &context, &sink)
        }
    }

    /// Stores a segment that arrived too early, ordered by sequence number.
    private mutating func hold(
        _ sequence: UInt32, _ payload: RawSpan, missing: Int, _ context: inout StreamContext,
        _ sink: inout some PacketSink
    ) {
        guard phase != .ignored else {
            nextSequence = sequence &+ UInt32(truncatingIfNeeded: payload.byteCount + missing)
            return
        }
        let ahead = distance(to: sequence)
        var place = held.count
        while place > 0, distance(to: held[place - 1].sequence) > ahead { place -= 1 }
        if place > 0, held[place - 1].sequence == sequence {
            // Keeps the longer of two segments with the same start.
            guard held[place - 1].length < payload.byteCount + missing else { return }
            heldBytes -= held[place - 1].bytes.count
            held.remove(at: place - 1)
            place -= 1
        }
        let bytes = payload.array
        held.insert(
            HeldSegment(sequence: sequence, bytes: bytes, missingBytes: missing, time: context.origin.time), at: place)
        heldBytes += bytes.count
        while held.count > context.limits.heldSegments || heldBytes > context.limits.heldBytes {
            skipAhead(&context, &sink)
        }
    }

    /// Counts the bytes before the first stored segment as lost, then delivers the stored segments up to the next gap.
    mutating func skipAhead(_ context: inout StreamContext, _ sink: inout some PacketSink) {
        guard let first = held.first else { return }
        skip(to: first.sequence, &context, &sink)
        takeHeld(&context, &sink)
    }

    /// Delivers the stored segments that continue the stream without a gap.
    private mutating func takeHeld(_ context: inout StreamContext, _ sink: inout some PacketSink) {
        var count = 0
        while count < held.count, distance(to: held[count].sequence) <= 0 {
            let segment = held[count]
            heldBytes -= segment.bytes.count
            count += 1
            accept(
                unsafe segment.bytes.span.bytes, missing: segment.missingBytes,
                overlap: Int(distance(to: segment.sequence).magnitude), &context, &sink)
        }
        if count == held.count { held = [] } else { held.removeFirst(count) }
    }
}
