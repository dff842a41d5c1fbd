import BINCapture
import BINWire
import Testing

@testable import BINAnalysis

@Suite struct EarlierPacketsTests {
    /// A PING of node 7 from 10.0.0.1, at the Unix time 1,800,000,000.
    private static let record: [UInt8] =
        [UInt8](littleEndian: Int64(1_800_000_000_000_000_000)) + [0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 10, 0, 0, 0, 0]
        + [0, 0, UInt8(Framing.v2_3.rawValue), 0, 48, 0, 0, 0] + Array("P4CK".utf8) + [48, 0, 0, 0, 1, 0, 18, 0]
        + Array("clusterer-internal".utf8) + [0, 0, 0, 0, 1, 0, 0, 0, 7, 0, 0, 0, 1, 0, 0, 0, 0, 0]
    private static let header = Array("opensips-bin packets 1\n".utf8)

    @Test func `a file of version 1 opens up to its damage`() {
        let packets = EarlierPackets(file: Self.header + Self.record + Self.record.dropLast())
        #expect(packets.bytes == Self.record && packets.start?.secondsSinceEpoch == 1_800_000_000)
    }

    @Test func `only a file of another version is foreign`() {
        let files = [Array("opensips-bin packets 2\n".utf8) + Self.record, Self.header, Self.record, []]
        #expect(files.map { EarlierPackets(file: $0).isForeign } == [true, false, false, false])
    }

    @Test func `the oldest packets give way`() {
        let three = Self.record + Self.record + Self.record
        #expect(ForgottenPackets.latest(of: three, within: three.count - 1) == (Self.record + Self.record)[...])
    }
}
