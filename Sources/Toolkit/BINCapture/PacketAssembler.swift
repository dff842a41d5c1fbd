package import BINWire

/// Extracts BIN packets from captured frames, even if IP packets are fragmented, or TCP segments are lost, repeated or
/// reordered. It looks into tunnels, and ignores the copies of a frame that was captured at several places, also before and after NAT.
///
/// A stream or datagram is recognised by its first bytes, `P4CK`. If the start of a stream was not captured, a
/// plausible packet header is enough. Other traffic is counted and ignored.
public struct PacketAssembler: Sendable {
    private let ports: Set<UInt16>?
    private var fragments: IPFragments
    private var streams = TCPReassembly()
    private var context: StreamContext
    /// Whether the frames come from several files. Equal datagrams are then copies, even without an identification.
    var joinsFiles = false
    /// Whether a frame may wait for the next one, as it may in a file.
    var looksAhead = false
    var unreadFrames = UnreadFrames()
    /// Whether the present frame is of Linux's interface `any`.
    private var seesAllInterfaces = false
    private var translated = TranslatedFlows<KeptFrame>()

    private struct KeptFrame {
        let bytes: [UInt8]
        let packet: InternetPacket
        let origin: PacketOrigin
    }

    /// Selects the connections without BIN packets whose events reach the sink; nil for all.
    var services: ServiceFilter? {
        get { context.services }
        set { context.services = newValue }
    }

    /// - Parameter ports: if not nil, only packets from or to one of these ports are read.
    public init(limits: CaptureLimits = CaptureLimits(), ports: Set<UInt16>? = nil) {
        self.ports = ports
        self.fragments = IPFragments(limits: limits)
        let unknown = IPEndpoint(.unspecified, port: 0)
        self.context = StreamContext(
            origin: PacketOrigin(
                time: CaptureTime(nanosecondsSinceEpoch: 0), transport: .tcp, source: unknown, destination: unknown),
            limits: limits)
    }

    public var counters: CaptureCounters {
        var counters = context.counters
        counters.abandonedFragments = fragments.abandoned
        return counters
    }

    /// The number of TCP streams that are being read. Each direction of a connection is one stream.
    package var followedStreams: Int { streams.count }

    /// Processes a frame. If this completes any packets, passes them to `sink`.
    /// - Parameter originalLength: not used, because the IP header tells how many bytes were not captured.
    public mutating func receive(
        frame: RawSpan, linkType: LinkType, originalLength: Int, at time: CaptureTime,
        into sink: inout some PacketSink
    ) {
        context.counters.frames += 1
        context.counters.frameBytes &+= UInt64(frame.byteCount)
        context.origin.time = time
        seesAllInterfaces = linkType.isOfAllInterfaces
        switch LinkLayer.content(of: frame, linkType: linkType) {
        case .internetProtocol(let offset):
            guard let packet = InternetPacket(frame, at: offset) else {
                context.counters.damagedFrames += 1
                return
            }
            receive(packet, in: frame, depth: 0, &sink)
        case .other(let etherType):
            context.counters.framesOfOtherProtocols += 1
            unreadFrames.note(frame, behind: etherType.map { "EtherType 0x\(String($0, radix: 16))" } ?? "protocol")
        case .tooShort: context.counters.damagedFrames += 1
        case .unknownLinkType:
            context.counters.framesOfUnknownLinkType += 1
            unreadFrames.note(frame, behind: "link type \(linkType.rawValue)")
        }
    }

    /// Returns the stream whose receiver has just acknowledged repeated bytes. Call this after each frame.
    package mutating func takeResumedStream() -> (source: IPEndpoint, destination: IPEndpoint)? {
        context.resumedStream.take().map { ($0.source, $0.destination) }
    }

    /// Ends the capture: reports incomplete packets and lost bytes of all streams.
    public mutating func finish(into sink: inout some PacketSink) {
        receive(translated.release(), &sink)
        context.origin.transport = .tcp
        streams.finish(&context, &sink)
    }

    private mutating func receive(
        _ fragment: InternetPacket.Fragment, of packet: InternetPacket, in frame: RawSpan, depth: Int,
        _ sink: inout some PacketSink
    ) {
        let part = frame.extracting(packet.payload)
        guard let whole = fragments.receive(part, of: packet, fragment, at: context.origin.time) else { return }
        var joined = packet
        joined.transport = whole.transport
        joined.payload = 0..<whole.bytes.count
        joined.fragment = nil
        let bytes = unsafe whole.bytes.span.bytes
        // IPv6 may have more headers after the fragment header, but not another fragment header.
        if packet.source.isIPv6, !joined.passExtensionHeaders(bytes) || joined.fragment != nil {
            context.counters.damagedFrames += 1
            return
        }
        receive(joined, in: bytes, depth: depth, &sink)
    }

    /// Processes an IP packet that was found inside `depth` tunnels.
    private mutating func receive(
        _ packet: InternetPacket, in frame: RawSpan, depth: Int, _ sink: inout some PacketSink
    ) {
        if let fragment = packet.fragment { return receive(fragment, of: packet, in: frame, depth: depth, &sink) }
        if packet.transport != 6, depth < Tunnel.deepest, let inner = Tunnel.packet(inside: packet, in: frame) {
            return receive(inner, in: frame, depth: depth + 1, &sink)
        }
        guard packet.transport == 6 || packet.transport == 17 else {
            context.counters.framesOfOtherProtocols += 1
            return
        }
        guard packet.payload.count >= 8 else {
            context.counters.damagedFrames += 1
            return
        }
        let start = packet.payload.lowerBound
        let sourcePort = frame.uint16(bigEndianAt: start)
        let destinationPort = frame.uint16(bigEndianAt: start + 2)
        if let ports, !ports.contains(sourcePort), !ports.contains(destinationPort) { return }
        context.origin.source = IPEndpoint(packet.source, port: sourcePort)
        context.origin.destination = IPEndpoint(packet.destination, port: destinationPort)
        if seesAllInterfaces {
            let (origin, looksAhead) = (context.origin, looksAhead)
            let flow = TCPReassembly.Key(source: origin.source, destination: origin.destination)
            let (earlier, passes) = translated.admit(flow, at: origin.time) {
                Fingerprint(untranslated: packet, in: frame)
            } keep: {
                looksAhead ? KeptFrame(bytes: frame.array, packet: packet, origin: origin) : nil
            }
            receive(earlier, &sink)
            guard passes else { return }
        } else {
            // A file can have other interfaces too, whose frames must not overtake those that wait.
            receive(translated.release(), &sink)
        }
        receivePayload(of: packet, in: frame, &sink)
    }

    private mutating func receive(_ frames: [KeptFrame], _ sink: inout some PacketSink) {
        for frame in frames {
            let present = exchange(&context.origin, with: frame.origin)
            unsafe receivePayload(of: frame.packet, in: frame.bytes.span.bytes, &sink)
            context.origin = present
        }
    }

    /// Processes a segment or a datagram whose addresses are in the context.
    private mutating func receivePayload(of packet: InternetPacket, in frame: RawSpan, _ sink: inout some PacketSink) {
        if packet.transport == 17 {
            context.origin.transport = .udp
            receiveDatagram(packet, in: frame, &sink)
            return
        }
        context.origin.transport = .tcp
        guard let segment = TCPSegment(packet, in: frame) else {
            context.counters.damagedFrames += 1
            return
        }
        streams.receive(segment, in: frame, &context, &sink)
    }

    private mutating func receiveDatagram(_ packet: InternetPacket, in frame: RawSpan, _ sink: inout some PacketSink) {
        let start = packet.payload.lowerBound
        let stated = Int(frame.uint16(bigEndianAt: start + 4))
        let available = packet.payload.count
        // If the UDP length is 0, the IP length applies.
        let length = stated == 0 ? available + packet.missingBytes : stated
        guard length >= 8, length <= available + packet.missingBytes else {
            context.counters.damagedFrames += 1
            return
        }
        let datagram = frame.extracting((start + 8)..<(start + Swift.min(length, available)))
        guard datagram.byteCount >= 4, datagram.uint32(uncheckedAt: 0) == Framing.magic else {
            context.counters.ignoredDatagrams += 1
            return
        }
        if datagram.byteCount >= 8, packet.identification != 0 || joinsFiles {
            let origin = context.origin
            let fingerprint = Fingerprint(
                datagram: datagram, identification: packet.identification, from: origin.source, to: origin.destination)
            if context.recent.isCopy(fingerprint, isUnique: packet.identification != 0, at: origin.time) { return }
        }
        if length > available {
            sink.notice(.cutDatagram(missingBytes: length - available), from: context.origin)
            return
        }
        // If the framing is unclear, assumes OpenSIPS 2.1, the only release that uses UDP.
        var framing: Framing?
        if case .packet(let detected) = Framing.detect(datagram: datagram) { framing = detected }
        do throws(WireError) {
            let header = try PacketHeader(datagram: datagram, framing: framing ?? .v2_1)
            context.counters.packets += 1
            sink.receive(datagram, header, from: context.origin)
        } catch {
            context.counters.refused += 1
            sink.refuse(datagram, framing, error, streamOffset: 0, from: context.origin)
        }
    }
}
