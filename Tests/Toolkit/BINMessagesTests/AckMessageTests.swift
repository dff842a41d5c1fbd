import BINMessages
import BINWire
import TestSupport
import Testing

/// The transports and the tools have separate code for the packets of `ext-ack`.
@Suite struct AckMessageTests {
    private let none = Routing(cluster: 0, source: 0, destination: 0)

    private func control(_ packet: [UInt8]) throws -> StreamControl? {
        StreamControl(packet.span.bytes, try PacketHeader(datagram: packet.span.bytes, framing: .v2_3))
    }

    @Test func `an OPEN has the bytes of the specification and of its declaration`() throws {
        let id = Array("0123456789abcdef".utf8)
        var (arena, message) = (Arena(), StreamOpen())
        (message.stream, message.confirmed) = (arena.text("0123456789abcdef"), 2)
        #expect(
            try control(packet(message, in: .a, from: arena.bytes, routing: none)) == .open(stream: id, confirmed: 2))
        #expect(
            StreamControl.open(stream: Array(1...16), confirmed: 2).packet
                == bytes(
                    "5034434b3f000000010007006578742d61636b0100000010000102030405060708090a0b0c0d0e0f10"
                        + "08000200000000000000000000000000000000000000"))
    }

    @Test(arguments: [0, 1 << 40, UInt64(Int64.max), UInt64(Int64.max) + 1])
    func `an ACK is that of its declaration, and valid below 2^63`(number: UInt64) throws {
        var message = StreamAck()
        message.delivered = number
        let declared = try packet(message, in: .a, from: [], routing: none)
        #expect(declared == StreamControl.ack(delivered: number).packet)
        #expect(try control(declared) == (number <= Int64.max ? .ack(delivered: number) : nil))
    }
}
