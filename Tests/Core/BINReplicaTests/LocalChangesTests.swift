import BINMessages
import BINReplica
import BINWire
import Testing

@Suite struct LocalChangesTests {
    @Test func `a broadcast counts once, and packets between other nodes do not count`() throws {
        var changes = LocalChanges(of: 1, release: Release(3, 6, 8))
        func sender(_ from: Int32, _ to: Int32, _ user: String) throws -> Int32? {
            var producer = try ReplicationProducer(
                for: Release(3, 6, 8), routing: Routing(cluster: 1, source: from, destination: to))
            let bytes = try producer.insert(Contact(AddressOfRecord(user), uri: "sip:\(user)", expires: 500))
            return changes.receive(bytes.span.bytes, try PacketHeader(datagram: bytes.span.bytes, framing: .v2_3))?.node
        }
        #expect(try [sender(1, 2, "a"), sender(1, 3, "a"), sender(1, 2, "a"), sender(1, 3, "b")] == [1, nil, 1, 1])
        #expect(try [sender(2, 3, "c"), sender(2, 1, "c")] == [nil, 2])
        changes.tick(at: .seconds(10))
        #expect(try sender(2, 3, "d") == 2, "the server is silent")
    }

    @Test func `a capture that has ended is not blamed on the network`() {
        var changes = LocalChanges(of: 1, release: nil)
        changes.tick(at: .zero)
        changes.captureEnded()
        changes.tick(at: .seconds(1))
        let reasons = ["no packets of node 1 reach another node", "no traffic shows the changes between two lists"]
        #expect(changes.gaps.map(\.gap.reason) == reasons)
    }
}
