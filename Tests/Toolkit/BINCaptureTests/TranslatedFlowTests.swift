import BINCapture
import BINWire
import Testing

/// The host of a container captures each frame before and after NAT.
@Suite struct TranslatedFlowTests {
    private let inner = IPEndpoint(IPAddress(172, 17, 0, 2), port: 4000)
    private var writer: CaptureFileWriter
    private var count: Int64 = 0

    init() {
        var options = CaptureFileWriter.Options()
        options.linkType = .linuxCooked
        writer = CaptureFileWriter(options)
    }

    private mutating func add(_ type: Int32, after sent: Int, _ flows: [(IPEndpoint, IPEndpoint)]) {
        for (source, destination) in flows {
            var frame: [UInt8] = [0, 0, 0, 1, 0, 6, 0, 0, 0, 0, 0, 0, 0, 0, 8, 0]
            let packet = Sample.packet(type)
            let fields = IPFrame.TCPFields(
                sequence: 1000 + UInt32(sent * packet.count), acknowledgement: 0, flags: 0x18)
            IPFrame.appendTCP(
                packet.span.bytes, fields, from: source, to: destination, identification: UInt16(type), to: &frame)
            count += 1
            writer.append(
                frame: frame.span.bytes, originalLength: frame.count,
                at: CaptureTime(nanosecondsSinceEpoch: count * 1000))
        }
    }

    private mutating func packets(and others: [[UInt8]] = []) throws -> [String] {
        try withFiles([writer.takeBytes()] + others) { paths in
            var collector = Collector()
            try CaptureSet(paths).read(into: &collector)
            return collector.packets.map { "\($0.header.type) \($0.origin.source) \($0.origin.destination)" }
        }
    }

    @Test(arguments: [true, false]) mutating func `a packet counts once, with the address of the host`(goesOut: Bool)
        throws
    {
        let (host, peer) = (Sample.alice, Sample.bob)
        let flows =
            goesOut ? [(inner, peer), (inner, peer), (host, peer)] : [(peer, host), (peer, inner), (peer, inner)]
        for sent in 0..<3 { add(Int32(sent + 1), after: sent, flows) }
        #expect(try packets() == (1...3).map { goesOut ? "\($0) \(host) \(peer)" : "\($0) \(peer) \(host)" })
    }

    @Test mutating func `a frame of another interface does not overtake one that waits`() throws {
        add(1, after: 0, [(Sample.alice, Sample.bob)])
        var other = CaptureFileWriter()
        let packet = Sample.packet(2)
        let origin = PacketOrigin(
            time: CaptureTime(nanosecondsSinceEpoch: 5000), transport: .udp, source: inner, destination: Sample.bob)
        try other.append(packet.span.bytes, from: origin)
        #expect(try packets(and: [other.takeBytes()]).map(\.first) == ["1", "2"])
    }

    @Test mutating func `the first packets of different connections all count, also the last one`() throws {
        add(1, after: 0, [(Sample.alice, Sample.bob)])
        add(2, after: 0, [(inner, Sample.bob)])
        #expect(try packets() == ["1 \(Sample.alice) \(Sample.bob)", "2 \(inner) \(Sample.bob)"])
    }
}
