import BINWire

/// The TCP streams that are being read, one per direction of each connection. Streams are linked in the order of their
/// last use, so that the least recently used one is found at once.
struct TCPReassembly {
    /// One direction of a connection.
    struct Key: Hashable {
        var source: IPEndpoint
        var destination: IPEndpoint

        var reversed: Key { Key(source: destination, destination: source) }
    }

    private struct Slot {
        var key: Key
        var stream: TCPStream
        var newer = TCPReassembly.none
        var older = TCPReassembly.none
        /// The index of the opposite direction.
        var opposite = TCPReassembly.none
        /// Whether the stream is BIN, or was before it ended.
        var carriesBIN = false
        /// Whether the stream is in ``suspects``.
        var isSuspect = false
        /// Whether a frame of the opposite direction was seen.
        var isAcknowledged = false
        var loss = SegmentLoss()
        var stall = StreamStall()
    }

    /// A stream whose receiver has acknowledged bytes that the capture does not have yet.
    private struct Suspect {
        var key: Key
        var end: UInt32
        var since: CaptureTime
    }

    /// The time by which an acknowledgement may precede its data, in nanoseconds. Mirror ports reorder frames.
    private static let grace: Int64 = 100_000_000
    private static let mostSuspects = 1024

    private static let none = -1

    private var places: [Key: Int] = [:]
    private var slots: [Slot] = []
    private var free: [Int] = []
    private var newest = TCPReassembly.none
    private var oldest = TCPReassembly.none
    private var bufferedBytes = 0
    private var suspects: [Suspect] = []
    /// The time of the previous segment.
    private var latest = CaptureTime(nanosecondsSinceEpoch: 0)

    var count: Int { places.count }

    /// Processes a segment. `context.origin` must contain its addresses and time.
    mutating func receive(
        _ segment: TCPSegment, in frame: RawSpan, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) {
        let key = Key(source: context.origin.source, destination: context.origin.destination)
        let time = context.origin.time
        if !suspects.isEmpty { reportHoles(&context, &sink) }
        latest = time
        let isCopy = (segment.isSYN || segment.isFIN || segment.isRST) && isCopy(segment, &context)
        if segment.isSYN {
            // Without a number of its own, the SYN of the next connection may equal that of a closed one.
            let mayBeNew =
                segment.transmission == nil
                && places[key].map { slots[$0].carriesBIN && slots[$0].stream.isClosed } == true
            if isCopy, !mayBeNew { return }
            report(segment.isACK ? .accepted : .requested, carriesBIN: false, context, &sink)
        }
        let own = place(of: key, segment, &context, &sink)
        let opposite = own.map { slots[$0].opposite } ?? places[key.reversed] ?? TCPReassembly.none
        var carriesBIN = false
        context.origin.isAcknowledged = opposite != TCPReassembly.none || own.map { slots[$0].isAcknowledged } == true
        if opposite != TCPReassembly.none {
            slots[opposite].isAcknowledged = true
            if segment.isACK, !segment.isSYN {
                slots[opposite].loss.note(answer: segment, sent: slots[opposite].stream.nextSequence)
                if slots[opposite].stall.takes(segment.acknowledgement) { context.resumedStream = slots[opposite].key }
                acknowledge(segment.acknowledgement, at: opposite, &context, &sink)
            }
            carriesBIN = slots[opposite].carriesBIN
        }
        var isReset = segment.isRST
        var isEnd = false
        if let own {
            carriesBIN = carriesBIN || slots[own].carriesBIN
            if slots[own].stream.isRepeated(segment, at: time) {
                slots[own].stall.note(repetition: segment, sent: slots[own].stream.nextSequence)
                context.origin.lostSegmentSize = slots[own].loss.note(repetition: segment)
                report(.repeated, carriesBIN: carriesBIN, context, &sink)
                context.origin.lostSegmentSize = 0
            }
            let (before, streams) = (slots[own].stream.bufferedBytes, context.counters.streams)
            slots[own].stream.receive(segment, in: frame, &context, &sink)
            bufferedBytes += slots[own].stream.bufferedBytes - before
            // The stream may have begun and ended with this segment.
            if slots[own].stream.isBIN || context.counters.streams != streams {
                slots[own].carriesBIN = true
                carriesBIN = true
            }
            // A stream that is still open has ignored the reset, or waits for missing segments.
            isReset = isReset && slots[own].stream.isClosed
            isEnd = segment.isFIN || isReset
        } else if opposite != TCPReassembly.none {
            // The receiver of all data on this connection closes it.
            let isUnused = slots[opposite].stream.isUnused
            isEnd = segment.isFIN || isReset && !isUnused && !slots[opposite].stream.isClosed
            if !isEnd, isReset, isUnused { report(.refused, carriesBIN: false, context, &sink) }
        }
        if isEnd, !isCopy, carriesBIN || context.services?.admits(context.origin) ?? true {
            sink.ended(from: context.origin)
        }
        // A reset closes both directions of the connection.
        if isReset, opposite != TCPReassembly.none { finish(opposite, &context, &sink) }
        while bufferedBytes > context.limits.bufferedBytes, places.count > 1 { evictOldest(&context, &sink) }
    }

    private func isCopy(_ segment: TCPSegment, _ context: inout StreamContext) -> Bool {
        var fingerprint = Fingerprint(segment, from: context.origin.source, to: context.origin.destination)
        fingerprint.add(segment.isSYN ? 0 : segment.isFIN ? 1 : 2)
        return context.recent.isCopy(fingerprint, isUnique: segment.transmission != nil, at: context.origin.time)
    }

    private func report(
        _ event: ConnectionEvent, carriesBIN: Bool, _ context: StreamContext, _ sink: inout some PacketSink
    ) {
        guard carriesBIN || context.services?.admits(context.origin, event) ?? true else { return }
        sink.connection(event, from: context.origin)
    }

    /// Passes an acknowledgement to the stream whose bytes it acknowledges.
    private mutating func acknowledge(
        _ sequence: UInt32, at place: Int, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) {
        swap(&context.origin.source, &context.origin.destination)
        defer { swap(&context.origin.source, &context.origin.destination) }
        let before = slots[place].stream.bufferedBytes
        slots[place].stream.acknowledge(sequence, &context, &sink)
        bufferedBytes += slots[place].stream.bufferedBytes - before
        suspect(place, at: context.origin.time)
    }

    private mutating func suspect(_ place: Int, at time: CaptureTime) {
        guard let end = slots[place].stream.unreportedEnd, !slots[place].isSuspect,
            suspects.count < TCPReassembly.mostSuspects
        else { return }
        slots[place].isSuspect = true
        suspects.append(Suspect(key: slots[place].key, end: end, since: time))
    }

    /// Reports the acknowledged bytes that have not come in time. Notices get the time of the previous segment.
    private mutating func reportHoles(_ context: inout StreamContext, _ sink: inout some PacketSink) {
        let origin = context.origin
        defer { context.origin = origin }
        while let first = suspects.first, origin.time.nanoseconds(since: first.since) > TCPReassembly.grace {
            suspects.removeFirst()
            guard let place = places[first.key], slots[place].isSuspect else { continue }
            slots[place].isSuspect = false
            context.origin = PacketOrigin(
                time: latest, transport: .tcp, source: first.key.source, destination: first.key.destination)
            slots[place].stream.reportHole(before: first.end, &context, &sink)
            suspect(place, at: latest)
        }
    }

    /// Ends all streams, the least recently used first.
    mutating func finish(_ context: inout StreamContext, _ sink: inout some PacketSink) {
        while oldest != TCPReassembly.none {
            finish(oldest, &context, &sink)
            remove(oldest)
        }
    }

    /// Ends a stream. Returns its addresses, in case the caller has to report more about it.
    @discardableResult
    private mutating func finish(
        _ place: Int, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) -> PacketOrigin {
        let origin = context.origin
        defer { context.origin = origin }
        context.origin.source = slots[place].key.source
        context.origin.destination = slots[place].key.destination
        bufferedBytes -= slots[place].stream.bufferedBytes
        slots[place].stream.finish(&context, &sink)
        bufferedBytes += slots[place].stream.bufferedBytes
        return context.origin
    }

    /// Returns the index of a stream, and marks it as most recently used. Only a SYN or data creates a new stream.
    private mutating func place(
        of key: Key, _ segment: TCPSegment, _ context: inout StreamContext, _ sink: inout some PacketSink
    ) -> Int? {
        if newest != TCPReassembly.none, slots[newest].key == key { return newest }
        if let place = places[key] {
            unlink(place)
            linkAsNewest(place)
            return place
        }
        guard segment.isSYN || !segment.payload.isEmpty || segment.missingBytes > 0 else { return nil }
        while places.count >= Swift.max(context.limits.flows, 2) { evictOldest(&context, &sink) }
        let sequence = segment.isSYN ? segment.sequence &+ 1 : segment.sequence
        let slot = Slot(key: key, stream: TCPStream(sequence: sequence, isBeginning: segment.isSYN))
        let place: Int
        if let unused = free.popLast() {
            place = unused
            slots[place] = slot
        } else {
            place = slots.count
            slots.append(slot)
        }
        if let opposite = places[key.reversed] {
            slots[place].opposite = opposite
            slots[opposite].opposite = place
        }
        places[key] = place
        linkAsNewest(place)
        return place
    }

    private mutating func evictOldest(_ context: inout StreamContext, _ sink: inout some PacketSink) {
        let place = oldest
        guard place != TCPReassembly.none else { return }
        let isOpen = !slots[place].stream.isClosed
        let isBIN = slots[place].stream.isBIN
        if isOpen { context.counters.evictedStreams += 1 }
        let origin = finish(place, &context, &sink)
        if isOpen, isBIN { sink.notice(.evicted, from: origin) }
        remove(place)
    }

    private mutating func remove(_ place: Int) {
        bufferedBytes -= slots[place].stream.bufferedBytes
        unlink(place)
        places[slots[place].key] = nil
        if slots[place].opposite != TCPReassembly.none { slots[slots[place].opposite].opposite = TCPReassembly.none }
        slots[place].stream = TCPStream(sequence: 0, isBeginning: false)
        free.append(place)
    }

    private mutating func linkAsNewest(_ place: Int) {
        slots[place].older = newest
        slots[place].newer = TCPReassembly.none
        if newest != TCPReassembly.none { slots[newest].newer = place } else { oldest = place }
        newest = place
    }

    private mutating func unlink(_ place: Int) {
        let newer = slots[place].newer
        let older = slots[place].older
        if newer != TCPReassembly.none { slots[newer].older = older } else { newest = older }
        if older != TCPReassembly.none { slots[older].newer = newer } else { oldest = newer }
    }
}
