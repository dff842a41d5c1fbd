import BINCapture
import BINWire
import Testing

@Suite struct HEPPacketTests {
    private let time = CaptureTime(nanosecondsSinceEpoch: 1_800_000_000_123_456_789)

    @Test func `a packet has the chunks of HEP3`() {
        let origin = PacketOrigin(
            time: time, transport: .tcp, source: IPEndpoint(IPAddress(10, 0, 0, 1), port: 5555),
            destination: IPEndpoint(IPAddress(10, 0, 0, 2), port: 258))
        let packet = HEPPacket(Array("{}".utf8), from: origin, correlationID: "a@b")
        #expect(
            packet.bytes == [
                0x48, 0x45, 0x50, 0x33, 0, 110,
                0, 0, 0, 1, 0, 7, 2,
                0, 0, 0, 2, 0, 7, 6,
                0, 0, 0, 3, 0, 10, 10, 0, 0, 1,
                0, 0, 0, 4, 0, 10, 10, 0, 0, 2,
                0, 0, 0, 7, 0, 8, 0x15, 0xB3,
                0, 0, 0, 8, 0, 8, 1, 2,
                0, 0, 0, 9, 0, 10, 0x6B, 0x49, 0xD2, 0x00,
                0, 0, 0, 10, 0, 10, 0x00, 0x01, 0xE2, 0x40,
                0, 0, 0, 11, 0, 7, 100,
                0, 0, 0, 12, 0, 10, 0, 0, 0, 0,
                0, 0, 0, 17, 0, 9, 0x61, 0x40, 0x62,
                0, 0, 0, 15, 0, 8, 0x7B, 0x7D,
            ])
    }

    @Test func `the longest texts still fit into a datagram`() {
        let origin = PacketOrigin(time: time, transport: .udp, source: Sample.alice6, destination: Sample.bob6)
        let packet = HEPPacket(
            Array(repeating: 0x61, count: 1 << 20), from: origin,
            correlationID: String(repeating: "b", count: 1 << 20))
        let bytes = packet.bytes
        #expect(bytes.count <= 65_507)
        #expect(Int(bytes[4]) << 8 | Int(bytes[5]) == bytes.count)
    }
}
