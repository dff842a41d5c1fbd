import BINMessages
import BINReplica
import BINWire
import Testing

@Suite struct ContactSearchTests {
    @Test func `a rare word is found in a large store, and each address is on one page`() throws {
        let release = Release(4, 0, 1)
        var replica = Replica(ReplicaConfiguration(release: release, seed: 1))
        var producer = try ReplicationProducer(
            for: release, routing: Routing(cluster: 1, source: 1, destination: 2))
        var changes = ReplicaChanges()
        for number in 0..<40_000 {
            let contact = Contact(
                AddressOfRecord("user\(number)"), uri: "sip:\(number)@192.0.2.1", expires: 2_000_000_000)
            let packet = try producer.insert(contact)
            let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            replica.apply(
                packet.span.bytes, header, from: 1, release: release, at: ReplicaTime(seconds: 1_700_000_000),
                into: &changes)
            changes.removeAll()
        }
        let contacts = replica.contacts
        var found: [String] = []
        var position: UInt32?
        while true {
            let page = contacts.addresses(
                after: position, limit: 4, containing: SearchedText("R3999"), at: 1_700_000_000)
            guard let last = page.last else { break }
            found += page.compactMap { contacts.name(of: $0.aor) }
            position = last.position
        }
        #expect(found.sorted() == ["user3999"] + (39_990...39_999).map { "user\($0)" })
        #expect(!contacts.hasDomains)
    }
}
