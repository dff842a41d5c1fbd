import BINMessages
import BINRelay
import BINReplica
import BINWire
import Testing

@testable import FuzzProperties

/// A relay that has missed packets. Server 1 is old, and the others are new.
@Suite struct RecoveryTests {
    private static let (old, new) = (Release(3, 4, 18), Release(4, 0, 1))

    private static func phone(_ number: Int) -> Contact {
        var contact = Contact(AddressOfRecord("user\(number)"), uri: "sip:\(number)@192.0.2.1", expires: 2_000_000_000)
        (contact.callID, contact.cseq, contact.lastModified) = ("call-\(number)", 1, 1_700_000_000)
        return contact
    }

    private static func cluster(_ releases: [Int32: Release] = [1: old, 2: new]) throws -> RelayedCluster {
        var cluster = RelayedCluster(releases)
        cluster.start()
        for number in 1...3 { try cluster.broadcast(from: 1) { try $0.insert(phone(number)) } }
        return cluster
    }

    private func users(_ cluster: RelayedCluster, _ id: Int32) -> [String] { cluster.contacts(of: id).map(\.aor.name) }

    @Test(arguments: [Int32(1), 2])
    func `a phone that left during a cut stays away, and a new one reaches all servers`(node: Int32) throws {
        var cluster = try Self.cluster()
        cluster.isCut = true
        try cluster.broadcast(from: node) { try $0.delete(Self.phone(1).key) }
        try cluster.broadcast(from: node) { try $0.insert(Self.phone(4)) }
        cluster.run(for: 10)
        #expect(cluster.relay.status(at: cluster.now).obstacles == [.incomplete])
        let isWithheld = cluster.relay.chunks(.contacts, for: 1, at: cluster.now) == nil
        #expect(isWithheld)
        cluster.isCut = false
        cluster.run(for: 15)
        for id: Int32 in [1, 2] { #expect(users(cluster, id) == ["user2", "user3", "user4"]) }
        #expect(cluster.relay.status(at: cluster.now).obstacles.isEmpty)
    }

    @Test func `a server that came back empty during a cut makes no other one lose its phones`() throws {
        var cluster = try Self.cluster()
        cluster.isCut = true
        cluster.run(for: 1)
        cluster.servers[2] = Replica(ReplicaConfiguration(release: Self.new, seed: 3))
        cluster.isCut = false
        cluster.run(for: 15)
        for id: Int32 in [1, 2] { #expect(users(cluster, id) == ["user1", "user2", "user3"]) }
    }

    @Test(arguments: [Int32(2), 3])
    func `a server that goes back gets its contacts while a comparison hangs`(hanging: Int32) throws {
        var cluster = try Self.cluster([2: Self.new, 3: Self.new, 1: Self.new])
        cluster.hanging = [hanging]
        cluster.relay.deliveryFailed(to: hanging, at: cluster.now)
        cluster.run(for: 2)
        #expect(cluster.jobs.last == .read(.contacts, from: hanging))
        // Servers of 4.0 report a stopped node as up. The only sign of its restart is the state "not synced".
        cluster.servers[3] = Replica(ReplicaConfiguration(release: Self.old, seed: 3))
        cluster.relay.setNodes([1: Self.new, 2: Self.new, 3: Self.old])
        cluster.relay.syncStateChanged(of: 3, .contacts, isSynced: false, at: cluster.now)
        cluster.run(for: 3)
        #expect(users(cluster, 3) == ["user1", "user2", "user3"])
    }

    @Test func `a contact with bytes that are not UTF-8 is translated unchanged`() throws {
        var cluster = try Self.cluster()
        var contact = Self.phone(4)
        (contact.userAgent, contact.callID) = (String(wire: [0x54, 0xE9]), String(wire: [0xFF]))
        try cluster.broadcast(from: 2) { try $0.insert(contact) }
        let store = try #require(cluster.servers[1]?.contacts)
        #expect(
            store.siblings(of: contact).map { $0.userAgent.wireBytes + $0.callID.wireBytes } == [[0x54, 0xE9, 0xFF]])
        try cluster.broadcast(from: 2) { try $0.delete(contact.key) }
        #expect(users(cluster, 1) == ["user1", "user2", "user3"])
    }

    @Test func `a contact with the greatest time of change is read and passed on`() throws {
        var cluster = RelayedCluster([1: Self.old, 2: Self.new])
        var contact = Self.phone(1)
        contact.lastModified = .max
        cluster.isCut = true
        try cluster.broadcast(from: 2) { try $0.insert(contact) }
        cluster.isCut = false
        cluster.start()
        #expect(users(cluster, 1) == ["user1"])
    }
}
