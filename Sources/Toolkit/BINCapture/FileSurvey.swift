import BINWire

/// The facts by which a file is merged with others: its times, its connections, and a sample of its frames.
package struct FileSurvey {
    /// The times of the first and the last frame; nil without frames.
    private(set) var times: (first: CaptureTime, last: CaptureTime)?
    /// The times of the BIN frames with the lowest fingerprints. All files choose alike, so common frames meet.
    private(set) var samples: [Fingerprint: (time: CaptureTime, source: IPAddress)] = [:]
    /// The connections, with one fingerprint for both directions.
    private(set) var connections: Set<Fingerprint> = []
    /// The addresses of ``connections``.
    private(set) var hosts: Set<IPAddress> = []
    private(set) var hasBIN = false
    /// The hash of each stream that begins with sequence number 1, as all streams of a ``CaptureFileWriter`` do.
    private(set) var writtenStreams: [Fingerprint: Fingerprint] = [:]

    private let limit: Int
    private var highestSample = UInt64.max

    /// - Parameter limit: the maximum number of entries in each collection.
    package init(limit: Int) { self.limit = limit }

    /// The size of the largest collection.
    package var count: Int { Swift.max(samples.count, connections.count, writtenStreams.count) }

    package mutating func add(_ frame: RawSpan, linkType: LinkType, at time: CaptureTime) {
        times = (times?.first ?? time, time)
        guard case .internetProtocol(let offset) = LinkLayer.content(of: frame, linkType: linkType),
            var packet = InternetPacket(frame, at: offset)
        else { return }
        for _ in 0..<Tunnel.deepest {
            guard packet.fragment?.offset ?? 0 == 0, let inner = Tunnel.packet(inside: packet, in: frame) else { break }
            packet = inner
        }
        guard packet.fragment?.offset ?? 0 == 0, packet.payload.count >= 16 else { return }
        let source = IPEndpoint(packet.source, port: frame.uint16(bigEndianAt: packet.payload.lowerBound))
        let destination = IPEndpoint(packet.destination, port: frame.uint16(bigEndianAt: packet.payload.lowerBound + 2))
        if packet.transport == 17 {
            let datagram = frame.extracting(packet.payload).extracting(droppingFirst: 8)
            guard datagram.uint32(uncheckedAt: 0) == Framing.magic else { return }
            noteConnection(source, destination, isBIN: true)
            guard packet.identification != 0 else { return }
            sample(
                Fingerprint(datagram: datagram, identification: packet.identification, from: source, to: destination),
                from: source, at: time)
        } else if packet.transport == 6, let segment = TCPSegment(packet, in: frame) {
            add(segment, frame.extracting(segment.payload), from: source, to: destination, at: time)
        }
    }

    private mutating func add(
        _ segment: TCPSegment, _ payload: RawSpan, from source: IPEndpoint, to destination: IPEndpoint,
        at time: CaptureTime
    ) {
        let isBIN = payload.byteCount >= 16 && payload.uint32(uncheckedAt: 0) == Framing.magic
        noteConnection(source, destination, isBIN: isBIN)
        let stream = Fingerprint(from: source, to: destination)
        if isBIN, segment.sequence == 1, writtenStreams.count < limit { writtenStreams[stream] = Fingerprint() }
        writtenStreams[stream]?.add(payload)
        // Without a number of its own, a retransmission in the next file would look like a difference of clocks.
        guard isBIN, segment.transmission != nil else { return }
        var fingerprint = Fingerprint(segment, from: source, to: destination)
        fingerprint.add(payload.extracting(first: 16))
        sample(fingerprint, from: source, at: time)
    }

    private mutating func noteConnection(_ source: IPEndpoint, _ destination: IPEndpoint, isBIN: Bool) {
        hasBIN = hasBIN || isBIN
        // Other services cannot take the room of BIN.
        guard connections.count < (isBIN ? limit : limit / 2) else { return }
        let (forth, back) = (Fingerprint(from: source, to: destination), Fingerprint(from: destination, to: source))
        guard connections.insert(forth.value < back.value ? forth : back).inserted else { return }
        hosts.formUnion([source.address, destination.address])
    }

    private mutating func sample(_ frame: Fingerprint, from source: IPEndpoint, at time: CaptureTime) {
        guard frame.value <= highestSample, samples[frame] == nil else { return }
        samples[frame] = (time, source.address)
        while samples.count > limit {
            highestSample /= 2
            samples = samples.filter { $0.key.value <= highestSample }
        }
    }
}
