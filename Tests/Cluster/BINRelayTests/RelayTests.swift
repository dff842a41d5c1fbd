import BINMessages
import BINRelay
import BINReplica
import BINWire
import TestSupport
import Testing

@testable import FuzzProperties

/// The decisions of a relay while the servers of a cluster are replaced.
@Suite struct RelayTests {
    private static let old = Release(3, 4, 18)
    private static let new = Release(3, 6, 8)

    private func contact(_ name: String, cseq: Int32 = 1, callID: String = "call") -> Contact {
        var contact = Contact(AddressOfRecord(name), uri: "sip:\(name)@192.0.2.1", expires: 1_700_003_600)
        contact.cseq = cseq
        contact.callID = callID
        contact.lastModified = 1_699_999_000
        contact.matching = .uriAndCallID
        return contact
    }

    private func uris(_ cluster: RelayedCluster, _ id: Int32) -> [String] { cluster.contacts(of: id).map(\.uri) }

    @Test func `without a relay, an old server ignores the contacts of a new one`() throws {
        var cluster = RelayedCluster([1: Self.new, 2: Self.old])
        // The servers are never reachable for the relay.
        try cluster.broadcast(from: 1) { try $0.insert(contact("alice")) }
        #expect(uris(cluster, 1).count == 1)
        #expect(uris(cluster, 2).isEmpty)
    }

    @Test func `a server that goes back to its old release gets all contacts`() throws {
        var cluster = RelayedCluster([1: Self.new, 2: Self.new])
        cluster.start()
        for name in ["alice", "bob"] { try cluster.broadcast(from: 1) { try $0.insert(contact(name)) } }
        cluster.jobs = []
        cluster.replace(2, by: Self.old)
        cluster.run(for: 1)
        // The server may still find a donor by itself.
        #expect(cluster.jobs.isEmpty)
        cluster.run(for: 9)
        #expect(cluster.jobs.first == .push(.contacts, to: 2))
        #expect(cluster.events.contains(.pushed(.contacts, to: 2)))
        #expect(uris(cluster, 2) == uris(cluster, 1))
        #expect(cluster.relay.status(at: cluster.now).obstacles.isEmpty)
    }

    @Test func `a new server is left alone while it can ask others`() throws {
        var cluster = RelayedCluster([1: Self.old, 2: Self.old])
        cluster.start()
        try cluster.broadcast(from: 1) { try $0.insert(contact("alice")) }
        cluster.jobs = []
        cluster.replace(2, by: Self.new)
        cluster.run(for: 15)
        #expect(cluster.jobs.isEmpty)
        // It gets no data for an unusually long time.
        cluster.run(for: 10)
        #expect(cluster.jobs.first == .push(.contacts, to: 2))
    }

    @Test(arguments: [old, new]) func `a server that cannot finish a sync gets few pushes`(release: Release) {
        var cluster = RelayedCluster([1: Self.new, 2: Self.new])
        func pushes() -> Int { cluster.jobs.count { $0 == .push(.contacts, to: 2) } }
        cluster.start()
        cluster.stuck = [2]
        cluster.replace(2, by: release)
        cluster.run(for: 500)
        #expect(pushes() == 2 && cluster.relay.status(at: cluster.now).obstacles.contains(.notSynced(2)))
        cluster.run(for: 200)
        #expect(pushes() == 3)
        // A quick restart shows only as a new connection.
        cluster.stuck = []
        cluster.relay.packetsMissed(of: 2, ClusterGap("the link was interrupted", node: 2))
        cluster.run(for: 30)
        #expect(pushes() == 4 && cluster.relay.status(at: cluster.now).obstacles.isEmpty)
    }

    @Test func `a contact that a returning server lacks is repaired`() throws {
        var cluster = RelayedCluster([1: Self.old, 2: Self.old])
        cluster.start()
        for name in ["alice", "bob"] { try cluster.broadcast(from: 1) { try $0.insert(contact(name)) } }
        cluster.replace(2, by: Self.old)
        cluster.relay.syncStateChanged(of: 2, .contacts, isSynced: true, at: cluster.now)
        #expect(cluster.relay.status(at: cluster.now).obstacles == [.notChecked(2)])
        cluster.run(for: 10)
        let checks = cluster.events.compactMap { event -> RelayCheck? in
            if case .checked(2, let check) = event { check } else { nil }
        }
        #expect(checks.suffix(2) == [RelayCheck(missing: 2), RelayCheck(contacts: 2)])
        #expect(uris(cluster, 2) == uris(cluster, 1))
    }

    @Test func `a late deletion of an address of record does not erase a new registration`() throws {
        var cluster = RelayedCluster([1: Self.new, 2: Self.old, 3: Self.new])
        cluster.start()
        let first = contact("alice")
        try cluster.broadcast(from: 1) { try $0.insert(first) }
        try cluster.broadcast(from: 1) { try $0.delete(first.key) }
        try cluster.broadcast(from: 3) { try $0.insert(contact("alice", callID: "other")) }
        try cluster.broadcast(from: 1) { try $0.delete(first.aor) }
        #expect(cluster.contacts(of: 2).map(\.callID) == ["other"])
    }

    @Test func `of several relays, the complete one with the lowest ID translates`() throws {
        var cluster = RelayedCluster([1: Self.new, 2: Self.old])
        cluster.start()
        #expect(cluster.relay.isActive)
        cluster.relay.relayChanged(8, isComplete: true, at: cluster.now)
        #expect(!cluster.relay.isActive)
        try cluster.broadcast(from: 1) { try $0.insert(contact("alice")) }
        #expect(uris(cluster, 2).isEmpty)
        // After the other relay fails, this one sends what the server lacks.
        cluster.relay.reachabilityChanged(of: 8, isReachable: false, at: cluster.now)
        #expect(cluster.relay.isActive)
        cluster.run(for: 2)
        #expect(uris(cluster, 2).count == 1)
        cluster.relay.relayChanged(10, isComplete: true, at: cluster.now)
        #expect(cluster.relay.isActive)
    }

    @Test func `a relay that starts late reads the servers and repairs the old one`() throws {
        var cluster = RelayedCluster([1: Self.new, 2: Self.old])
        try cluster.broadcast(from: 1) { try $0.insert(contact("alice")) }
        try cluster.broadcast(from: 2) { try $0.insert(contact("bob")) }
        #expect(!cluster.relay.isComplete)
        cluster.start()
        #expect(cluster.relay.isComplete)
        #expect(uris(cluster, 2) == uris(cluster, 1))
        #expect(uris(cluster, 2).count == 2)
    }

    @Test func `packets for a server that does not read are limited, and repaired later`() throws {
        var configuration = Relay.Configuration(cluster: 1, node: 9, seed: 1)
        configuration.nodes = [1: Self.new, 2: Self.old]
        configuration.queueLimit = 10
        var relay = Relay(configuration)
        let now = Instant(nanoseconds: 0, unixSeconds: 1_700_000_000)
        for id in [1, 2] as [Int32] { relay.reachabilityChanged(of: id, isReachable: true, at: now) }
        var producer = try ReplicationProducer(for: Self.new, routing: Routing(cluster: 1, source: 1, destination: 9))
        for index in 0..<25 {
            let packet = try producer.insert(contact("\(index)"))
            let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            relay.receive(packet.span.bytes, header, from: 1, at: now)
            #expect(relay.status(at: now).nodes[1].waiting <= 10)
        }
        #expect(relay.actions.filter { $0 == .deliver(to: 2) }.count == 1)
        #expect(relay.status(at: now).contacts == 25)
    }

    @Test func `contacts with flags are not translated if their order is wrong`() throws {
        var cluster = RelayedCluster([1: Self.new, 2: Self.old], flags: ["OPEN", "NAT"])
        // The old server registers a phone with bit 0. The new one knows the flag as NAT.
        var phone = contact("alice")
        phone.branchFlags = BranchFlags(bits: 1)
        try cluster.broadcast(from: 2) { try $0.insert(phone) }
        phone.branchFlags = BranchFlags(names: ["NAT"])
        try cluster.broadcast(from: 1) { try $0.update(phone) }
        cluster.start()
        #expect(cluster.relay.status(at: cluster.now).obstacles.contains(.contradictedFlags))
        #expect(cluster.events.filter { if case .flagsDiffer = $0 { true } else { false } }.count == 1)
        var other = contact("bob")
        other.branchFlags = BranchFlags(names: ["NAT"])
        try cluster.broadcast(from: 1) { try $0.insert(other) }
        #expect(!uris(cluster, 2).contains(other.uri))
    }

    @Test func `the relay learns flags that always occur together`() throws {
        var cluster = RelayedCluster([1: Self.new, 2: Self.old], flags: nil)
        cluster.start()
        var phone = contact("bob")
        phone.branchFlags = BranchFlags(names: ["NAT", "SIPPING"])
        try cluster.broadcast(from: 1) { try $0.insert(phone) }
        #expect(cluster.relay.status(at: cluster.now).obstacles == [.unknownFlags(["NAT", "SIPPING"])])
        // Both servers know this phone: the old one its bits, the new one its names.
        phone = contact("alice")
        phone.branchFlags = BranchFlags(bits: 3)
        try cluster.broadcast(from: 2) { try $0.insert(phone) }
        phone.branchFlags = BranchFlags(names: ["NAT", "SIPPING"])
        try cluster.broadcast(from: 1) { try $0.update(phone) }
        cluster.run(for: 30)
        #expect(cluster.relay.status(at: cluster.now).obstacles == [])
        #expect(cluster.contacts(of: 2).map(\.branchFlags.bits) == [3, 3])
    }

    @Test func `a server that does not answer the relay does not keep it from helping others`() throws {
        var cluster = RelayedCluster([1: Self.new, 2: Self.new, 3: Self.new])
        cluster.silent = [1]
        cluster.start()
        cluster.run(for: 10)
        #expect(cluster.relay.isComplete)
        #expect(cluster.relay.status(at: cluster.now).obstacles == [.unreadable(1)])
        try cluster.broadcast(from: 2) { try $0.insert(contact("alice")) }
        cluster.replace(3, by: Self.old)
        cluster.run(for: 10)
        #expect(uris(cluster, 3).count == 1)
    }

    @Test func `no node may be replaced while the relay refuses the packets of another one`() {
        var cluster = RelayedCluster([1: Self.new, 2: Self.old])
        cluster.start()
        for id in 1...100 { cluster.relay.strangerHeard(Int32(id), at: cluster.now) }
        #expect(cluster.relay.status(at: cluster.now).obstacles.first == .stranger(3))
        #expect(cluster.relay.status(at: cluster.now).obstacles.count < 20)
        cluster.run(for: 60)
        #expect(cluster.relay.status(at: cluster.now).obstacles == [])
    }

    @Test func `a server that returns with an unknown release gets all contacts`() throws {
        var cluster = RelayedCluster([1: Self.new, 2: Self.new], detectsReleases: true)
        cluster.start()
        try cluster.broadcast(from: 1) { try $0.insert(contact("alice")) }
        cluster.replace(2, by: Self.old)
        cluster.run(for: 10)
        #expect(uris(cluster, 2).count == 1)
    }
}
