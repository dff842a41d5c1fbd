import BINMessages
import BINReplica
import BINWire
import Testing

@Suite struct SenderReleasesTests {
    @Test func `packets overrule a name that is repeated, and a new name overrules them`() throws {
        var releases = SenderReleases()
        var producer = try ReplicationProducer(
            for: Release(3, 6, 8), routing: Routing(cluster: 1, source: 2, destination: 1))
        let bytes = try producer.insert(Contact(AddressOfRecord("a"), uri: "sip:a", expires: 500))
        let header = try PacketHeader(datagram: bytes.span.bytes, framing: .v2_3)
        releases.note(named: Release(3, 4, 18), by: 2)
        _ = releases.release(of: 2, bytes.span.bytes, header, looksCloser: true)
        releases.note(named: Release(3, 4, 18), by: 2)
        #expect(releases.safest(for: 2) >= Release(3, 6, 0))
        for release in [Release(3, 6, 8), Release(3, 4, 18)] {
            releases.note(named: release, by: 2)
            #expect(releases.safest(for: 2) == release)
        }
    }
}
