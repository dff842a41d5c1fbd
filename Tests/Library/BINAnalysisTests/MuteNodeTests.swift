import BINCapture
import BINMessages
import BINWire
import Testing

@testable import BINAnalysis

@Suite struct MuteNodeTests {
    private var observer = ClusterObserver(release: .newest)

    private mutating func send(from source: UInt8, to destination: UInt8, at second: Int64) throws {
        var producer = try ReplicationProducer(
            for: .newest, routing: Routing(cluster: 1, source: Int32(source), destination: Int32(destination)))
        let packet = try producer.insert(AoRRecord(AddressOfRecord("alice")))
        let origin = PacketOrigin(
            time: CaptureTime(nanosecondsSinceEpoch: (1_800_000_000 + second) * 1_000_000_000), transport: .tcp,
            source: IPEndpoint(IPAddress(192, 0, 2, source), port: 40000),
            destination: IPEndpoint(IPAddress(192, 0, 2, destination), port: 5555))
        try observer.receive(packet.span.bytes, PacketHeader(datagram: packet.span.bytes, framing: .v2_3), from: origin)
    }

    /// Both nodes pause, and then only node 1 sends again.
    @Test(arguments: [1, 15, 120] as [Int64], [(0, false), (15, false), (25, true)] as [(Int64, Bool)])
    mutating func `a pause of both directions is no silence`(pause: Int64, flow: (seconds: Int64, isMute: Bool)) throws
    {
        for second in Int64(-30)...0 {
            try send(from: 1, to: 2, at: second)
            try send(from: 2, to: 1, at: second)
        }
        for second in pause...pause + flow.seconds { try send(from: 1, to: 2, at: second) }
        let cluster = try #require(observer.cluster())
        #expect(cluster.findings().filter { $0.rule == "mute-node" }.map(\.place.node) == (flow.isMute ? [2] : []))
        // The direction still counts as unchecked.
        #expect(cluster.silentDirections.map(\.pair) == (pause + flow.seconds > 20 ? [NodePair(2, 1)] : []))
    }
}
