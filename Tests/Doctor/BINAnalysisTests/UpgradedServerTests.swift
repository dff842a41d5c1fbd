import BINAnalysis
import BINCapture
import BINMessages
import BINReplica
import BINWire
import Testing

@Suite struct UpgradedServerTests {
    @Test func `releases are incompatible only while the servers run them`() throws {
        let (old, new) = (Release(3, 4, 18), Release(3, 6, 8))
        let time = CaptureTime(nanosecondsSinceEpoch: 1_800_000_000_000_000_000)
        var observer = LiveClusterObserver(
            cluster: 1, node: 9, address: IPEndpoint(IPAddress(10, 0, 0, 9), port: 5555), at: time)
        for (id, release) in [(1, old), (2, new)] as [(Int32, Release)] {
            var producer = try ReplicationProducer(
                for: release, routing: Routing(cluster: 1, source: id, destination: 9))
            let packet = try producer.insert(Contact(AddressOfRecord("a"), uri: "sip:a", expires: 1_800_000_500))
            let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            observer.receive(packet.span.bytes, header, from: IPAddress(10, 0, 0, UInt8(id)), at: time)
        }
        for (first, second) in [(old, new), (new, new), (old, new), (old, old)] {
            for (id, release) in [(1, first), (2, second)] as [(Int32, Release)] {
                var report = ServerReport(at: time)
                (report.release, report.links) = (release, [3 - id: "Up"])
                observer.note(report, of: id)
            }
            #expect(observer.cluster().findings().map(\.rule).contains("incompatible-releases") == (first != second))
        }
    }
}
