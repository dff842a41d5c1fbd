import BINCapture
import BINWire
import Testing

@Suite struct CaptureHoleTests {
    /// Packets of 100 bytes, by type.
    let packets = (0..<4).map { Sample.packet($0, body: Array(repeating: 1, count: 65)) }
    var traffic = Traffic()

    init() { traffic.add(packets[0], at: 0, sequence: 1000) }

    @Test mutating func `an acknowledgement beyond a gap releases the later packets at once`() throws {
        traffic.add(packets[2], at: 20, sequence: 1200)
        traffic.acknowledge(1300, at: 21)
        traffic.add(packets[3], at: 9000, sequence: 1300)
        #expect(try journal([traffic.file]) == ["0 packet 0", "21 gap 100 from 40001", "21 packet 2", "9000 packet 3"])
    }

    @Test mutating func `a lost last segment is reported once, near the time of its acknowledgement`() throws {
        traffic.acknowledge(1200, at: 11)
        #expect(try journal([traffic.file]) == ["0 packet 0", "11 gap 100 from 40001"])
        traffic.add(packets[2], at: 9000, sequence: 1200)
        #expect(try journal([traffic.file]) == ["0 packet 0", "11 gap 100 from 40001", "9000 packet 2"])
    }

    @Test mutating func `a loss in the network is not a gap`() throws {
        traffic.add(packets[2], at: 20, sequence: 1200)
        traffic.acknowledge(1100, at: 21)
        traffic.add(packets[1], at: 9000, sequence: 1100)
        #expect(try journal([traffic.file]) == ["0 packet 0", "9000 packet 1", "9000 packet 2"])
    }

    @Test mutating func `an acknowledgement may precede its data`() throws {
        traffic.acknowledge(1200, at: 10)
        traffic.add(packets[1], at: 11, sequence: 1100)
        traffic.acknowledge(1300, at: 1000)
        traffic.add(packets[2], at: 2000, sequence: 1200)
        #expect(
            try journal([traffic.file]) == ["0 packet 0", "11 packet 1", "1000 gap 100 from 40001", "2000 packet 2"])
    }

    @Test mutating func `the acknowledgement of a lost FIN is not a gap`() throws {
        traffic.acknowledge(1101, at: 10)
        #expect(try journal([traffic.file]) == ["0 packet 0"])
    }

    @Test mutating func `without the opposite direction, the wait for a segment ends after five seconds`() throws {
        traffic.add(packets[2], at: 20, sequence: 1200)
        traffic.add(packets[3], at: 6000, sequence: 1300)
        traffic.add(packets[0], at: 9000, sequence: 1400)
        #expect(
            try journal([traffic.file])
                == ["0 packet 0", "6000 gap 100 from 40001", "6000 packet 2", "6000 packet 3", "9000 packet 0"])
    }

    @Test(arguments: [0, 40, 3000] as [Int64])
    func `copies of frames are ignored, but a retransmission is reported`(delay: Int64) throws {
        var traffic = Traffic()
        traffic.add(at: 0, sequence: 999, flags: 0x02)
        traffic.add(packets[0], at: 1)
        traffic.add(packets[0], at: 300)
        traffic.add(at: 301, sequence: 1100, flags: 0x11)
        traffic.frames += traffic.shifted(by: delay).frames
        #expect(try journal([traffic.file]) == ["0 requested 5555", "1 packet 0", "300 repeated 5555", "301 ended"])
    }

    @Test func `a copy of a datagram is ignored, but an equal datagram is not`() throws {
        let packet = Sample.packet2_1()
        var traffic = Traffic()
        for identification: UInt16 in [1, 1, 2] {
            var bytes: [UInt8] = []
            IPFrame.appendUDP(
                packet.span.bytes, from: Sample.alice, to: Sample.bob, identification: identification, to: &bytes)
            traffic.frames.append((Int64(traffic.frames.count), bytes))
        }
        #expect(try journal([traffic.file]) == ["0 packet 1", "2 packet 1"])
    }
}
