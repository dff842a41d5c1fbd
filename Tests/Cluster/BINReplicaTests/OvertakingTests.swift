import BINMessages
import BINReplica
import BINWire
import Testing

/// A follower gets changes of one phone from two nodes.
@Suite struct OvertakingTests {
    private static let start: UInt64 = 1_790_000_000
    private var follower = Follower(release: .newest, seed: 1)
    private var second: UInt64 = 0

    init() {
        follower.follow([.contact])
        _ = wait(2)
    }

    /// Returns the number of reads. The donor has no contacts.
    private mutating func wait(_ seconds: Int) -> Int {
        (0..<seconds).count { _ in
            second += 1
            follower.advance(to: ReplicaTime(seconds: Self.start + second), uptime: .seconds(second))
            guard follower.due == [.contact] else { return false }
            follower.beginReading(.contact)
            follower.endReading(.contact)
            return true
        }
    }

    private mutating func register(_ user: String, on node: Int32, secondsAgo: UInt64 = 0) throws {
        let time = Self.start + second - secondsAgo
        var contact = Contact(AddressOfRecord(user), uri: "sip:\(user)@192.0.2.1", expires: time + 3600)
        (contact.callID, contact.lastModified) = ("call\(node)", time)
        var producer = try ReplicationProducer(for: .newest, routing: Routing(cluster: 1, source: node, destination: 9))
        let packet = try producer.update(contact)
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        follower.receive(packet.span.bytes, header, of: .contact, from: node)
    }

    @Test(arguments: [(ChangeOrder.unknown, "call1"), (.server, "call2"), (.trusted, "call2")])
    mutating func `an older change counts only in a known order`(order: ChangeOrder, callID: String) throws {
        follower.order = order
        try register("alice", on: 1)
        try register("alice", on: 2, secondsAgo: 1)
        #expect(callIDs("alice") == [callID])
        #expect((follower.doubt(about: AddressOfRecord("alice")) == nil) == (order == .trusted))
    }

    @Test(arguments: [(ChangeOrder.unknown, ["call1"]), (.server, [])])
    mutating func `a late removal of an AoR takes a new contact from a server and its copy`(
        order: ChangeOrder, callIDs remaining: [String]
    ) throws {
        follower.order = order
        follower.note(ClusterGap("test"))
        #expect(wait(3) == 1)
        try register("alice", on: 1)
        var producer = try ReplicationProducer(for: .newest, routing: Routing(cluster: 1, source: 2, destination: 9))
        let packet = try producer.delete(AddressOfRecord("alice"))
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        follower.receive(packet.span.bytes, header, of: .contact, from: 2)
        #expect(callIDs("alice") == remaining && follower.doubt(about: AddressOfRecord("alice")) != nil)
    }

    private func callIDs(_ user: String) -> [String] {
        let store = follower.replica.contacts
        return store.values(of: store.addressOfRecord(user, domain: "location")).map(\.callID)
    }

    @Test mutating func `phones with two registrars cost neither a gap nor a read`() throws {
        for number in 0..<30 {
            for node: Int32 in [1, 2] { try register("desk\(number)", on: node) }
            #expect(wait(1) == 0 && callIDs("desk\(number)") == ["call2"])
        }
        #expect(follower.gapCount(of: .contact) == 0 && follower.doubt(about: AddressOfRecord("desk0")) == nil)
    }

    @Test mutating func `a delay makes the copy stale only if a phone is in doubt`() throws {
        try register("alice", on: 2)
        follower.noteDelay(of: 1)
        #expect(follower.gap(in: [.contact]) == nil)
        try register("alice", on: 1, secondsAgo: 1)
        follower.noteDelay(of: 1)
        #expect(follower.gap(in: [.contact])?.node == 1)
        #expect(wait(3) == 1 && follower.gap(in: [.contact]) == nil)
    }

    @Test mutating func `a late change puts only its phone in doubt, and one read checks many`() throws {
        var reads = 0
        for number in 0..<20 {
            try register("desk\(number)", on: 2)
            try register("desk\(number)", on: 1, secondsAgo: 1)
            #expect(callIDs("desk\(number)") == ["call2"])
            #expect(follower.doubt(about: AddressOfRecord("desk\(number)")) != nil)
            #expect(follower.gap(in: [.contact]) == nil && follower.doubt(about: AddressOfRecord("bob")) == nil)
            reads += wait(1)
        }
        #expect(reads == 2 && wait(30) == 1)
        #expect(follower.doubt(about: AddressOfRecord("desk19")) == nil && callIDs("desk19").isEmpty)
    }
}
