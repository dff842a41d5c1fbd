import BINMessages
import BINReplica
import BINWire
import Testing

/// A follower takes its rules from the server that it copies.
@Suite struct ServerRulesTests {
    private static let now: UInt64 = 1_790_000_000
    private var follower = Follower(release: .newest, seed: 1)

    init() {
        follower.advance(to: ReplicaTime(seconds: Self.now), uptime: .zero)
        follower.follow([.contact])
        follower.keep(.contact)
    }

    private mutating func register(_ callID: String, isInsert: Bool) throws {
        var producer = try ReplicationProducer(for: .newest, routing: Routing(cluster: 1, source: 1, destination: 9))
        var contact = Contact(AddressOfRecord("ann"), uri: "sip:ann@192.0.2.1", expires: Self.now + 3600)
        contact.callID = callID
        let packet = try isInsert ? producer.insert(contact) : producer.update(contact)
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        follower.receive(packet.span.bytes, header, of: .contact, from: 1)
    }

    @Test(
        arguments: [
            (.uri, true, 1), (.uriAndCallID, true, 2), (.uriAndCallID, false, 2), (nil, true, 2), (nil, false, 1),
        ] as [(ContactRules.MatchingMode?, Bool, Int)])
    mutating func `a second Call-ID is a new contact if the mode says so, or else if the sender has inserted it`(
        mode: ContactRules.MatchingMode?, isInsert: Bool, count: Int
    ) throws {
        follower.adoptRules(of: .newest, matching: mode)
        try register("first", isInsert: true)
        try register("second", isInsert: isInsert)
        #expect(follower.replica.contacts.count == count)
    }
}
