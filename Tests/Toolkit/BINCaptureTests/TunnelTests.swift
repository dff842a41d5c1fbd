import BINCapture
import BINWire
import TestSupport
import Testing

@Suite struct TunnelTests {
    let packet = Sample.packet(1, body: Array(repeating: 1, count: 60))

    @Test(arguments: Encapsulation.allCases, [false, true])
    func `a packet in a tunnel has the inner addresses and ports`(tunnel: Encapsulation, isIPv6: Bool) {
        let (source, destination) = isIPv6 ? (Sample.alice6, Sample.bob6) : (Sample.alice, Sample.bob)
        let frame = tunnel.wrap(Sample.tcp(packet, sequence: 7, from: source, to: destination))
        let sink = read(Sample.pcap([frame]), ports: [5555]).sink
        #expect(sink.contents == [packet])
        #expect(sink.packets.map { [$0.origin.source, $0.origin.destination] } == [[source, destination]])
    }

    @Test(arguments: Encapsulation.allCases)
    func `a tunnel that is cut anywhere yields no packet`(tunnel: Encapsulation) {
        let frame = tunnel.wrap(Sample.tcp(packet, sequence: 7))
        for length in frame.indices { #expect(read(Sample.pcap([Array(frame[..<length])])).sink.packets.isEmpty) }
    }

    @Test func `tunnels may be nested four times`() {
        let tunnels: [Encapsulation] = [.vxlan, .erspan2, .ipInIP, .geneve]
        let frame = tunnels.reduce(Sample.tcp(packet, sequence: 7)) { $1.wrap($0) }
        #expect(read(Sample.pcap([frame])).sink.contents == [packet])
        #expect(read(Sample.pcap([Encapsulation.gre.wrap(frame)])).sink.packets.isEmpty)
    }

    @Test(arguments: [false, true])
    func `NFLOG is read in both byte orders`(bigEndian: Bool) {
        let frame = Encapsulation.netfilterLog(Sample.tcp(packet, sequence: 7), bigEndian: bigEndian)
        #expect(read(Sample.pcap([frame], linkType: 239)).sink.contents == [packet])
        #expect(read(Sample.pcap([[2, 0, 0, 0, 0, 0, 1, 0]], linkType: 239)).counters.damagedFrames == 1)
    }
}
