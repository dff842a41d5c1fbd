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

    @Test(arguments: [(Release(3, 4, 18), nil), (Release(4, 0, 1), 2), (nil, 2)] as [(Release?, Int32?)])
    func `a change counts only if the server accepts its version`(release: Release?, sender: Int32?) throws {
        var changes = LocalChanges(of: 1, release: release)
        var producer = try ReplicationProducer(
            for: Release(4, 0, 1), routing: Routing(cluster: 1, source: 2, destination: 1))
        let bytes = try producer.insert(Contact(AddressOfRecord("a"), uri: "sip:a", expires: 500))
        let header = try PacketHeader(datagram: bytes.span.bytes, framing: .v2_3)
        let found = changes.receive(bytes.span.bytes, header)?.node
        #expect(found == sender)
    }

    @Test func `another release is one gap, and decides from then on which changes count`() throws {
        var changes = LocalChanges(of: 1, release: Release(3, 4, 18))
        var producer = try ReplicationProducer(
            for: Release(3, 6, 8), routing: Routing(cluster: 1, source: 2, destination: 1))
        let bytes = try producer.insert(Contact(AddressOfRecord("a"), uri: "sip:a", expires: 500))
        let header = try PacketHeader(datagram: bytes.span.bytes, framing: .v2_3)
        for (minor, gaps, counts) in [(4, 0, false), (6, 1, true), (6, 1, true), (4, 2, false)] {
            changes.note(release: minor == 4 ? Release(3, 4, 18) : Release(3, 6, 8))
            let isChange = changes.receive(bytes.span.bytes, header) != nil
            #expect(isChange == counts && changes.gaps.count == gaps)
        }
    }

    @Test func `changes that a dead peer delivers late are a gap, but its refusals are none`() throws {
        var traffic = Traffic()
        try traffic.pass(2, 1, contact: true)
        for _ in 0..<2 { traffic.changes.segmentRepeated(by: 2) }
        traffic.changes.connectionEnded(with: 2)
        traffic.changes.gaps = []
        traffic.changes.connectionRefused(by: 2)
        #expect(traffic.changes.gaps.isEmpty)
        traffic.changes.noteLateness(of: 2)
        traffic.changes.connectionEnded(with: 2)
        #expect(traffic.changes.gaps.map(\.kinds) == [[.contact], [.contact]])
    }

    @Test func `a capture that has ended is not blamed on the network`() {
        var changes = LocalChanges(of: 1, release: nil)
        changes.tick(at: .zero)
        changes.captureEnded()
        changes.tick(at: .seconds(1))
        #expect(changes.gaps.map { $0.gap.reason == LocalChanges.withoutTraffic } == [false, true])
    }

    /// Server 1, with packets in both directions of its links.
    private struct Traffic {
        var changes = LocalChanges(of: 1, release: .newest)
        var second = 0

        mutating func pass(_ from: Int32, _ to: Int32, cluster: Int32 = 1, contact: Bool = false) throws {
            var producer = try ReplicationProducer(
                for: .newest, routing: Routing(cluster: cluster, source: from, destination: to))
            let bytes =
                contact
                ? try producer.insert(Contact(AddressOfRecord("u\(second)"), uri: "sip:u", expires: 500))
                : try producer.profileCounts([ProfileCount(profile: "p", count: 1)])[0]
            let header = try PacketHeader(datagram: bytes.span.bytes, framing: .v2_3)
            _ = changes.receive(bytes.span.bytes, header, at: to == 1 ? nil : to)
        }

        mutating func link(_ peer: Int32, cluster: Int32 = 1) throws {
            try pass(1, peer, cluster: cluster)
            try pass(peer, 1, cluster: cluster)
        }

        /// Returns the kinds with a gap in the next second.
        mutating func staleKinds() -> Set<ClusterRecord.Kind> {
            second += 1
            changes.tick(at: .seconds(second))
            return Set(exchange(&changes.gaps, with: []).flatMap(\.kinds))
        }
    }

    private let all = Set(ClusterRecord.Kind.allCases)

    @Test func `a peer is a witness only if both directions show, and lost frames end that`() throws {
        var traffic = Traffic()
        try traffic.pass(1, 2)
        #expect(traffic.staleKinds() == all)
        try traffic.pass(2, 1)
        #expect(traffic.staleKinds().isEmpty)
        traffic.changes.framesLost()
        #expect(traffic.staleKinds() == all && traffic.staleKinds() == all)
    }

    @Test func `a witness counts only for the records of its cluster`() throws {
        var traffic = Traffic()
        traffic.changes.clusters = [.contact: 1, .dialog: 2]
        try traffic.link(2, cluster: 2)
        #expect(traffic.staleKinds() == [.contact])
    }

    @Test func `a peer that gets no contacts is no witness for them`() throws {
        var traffic = Traffic()
        for peer: Int32 in [2, 3] { try traffic.link(peer) }
        for _ in 1...5 { #expect(traffic.staleKinds().isEmpty) }
        try traffic.pass(1, 2, contact: true)
        #expect(traffic.staleKinds().isEmpty)
        traffic.changes.connectionEnded(with: 2)
        #expect(traffic.staleKinds() == [.contact] && traffic.staleKinds() == [.contact])
    }

    @Test func `a change that the server may not have got is a gap`() throws {
        var traffic = Traffic()
        for peer: Int32 in [2, 3] { try traffic.link(peer) }
        try traffic.pass(2, 1, contact: true)
        traffic.changes.segmentRepeated(by: 2)
        #expect(traffic.staleKinds().isEmpty)
        traffic.changes.segmentRepeated(by: 2)
        #expect(traffic.staleKinds() == [.contact])
        traffic.changes.connectionEnded(with: 2)
        #expect(traffic.staleKinds() == [.contact] && traffic.staleKinds().isEmpty)
    }

    @Test func `stalled changes are a gap when they stall and when they arrive, but not in between`() throws {
        var traffic = Traffic()
        for peer: Int32 in [2, 3] { try traffic.link(peer) }
        for _ in 0..<2 {
            try traffic.pass(2, 1, contact: true)
            #expect(traffic.staleKinds().isEmpty)
            for _ in 0..<2 { traffic.changes.segmentRepeated(by: 2) }
            #expect(traffic.staleKinds() == [.contact])
            for _ in 0..<5 { traffic.changes.segmentRepeated(by: 2) }
            #expect(traffic.staleKinds().isEmpty)
        }
        traffic.changes.noteLateness(of: 2)
        #expect(traffic.staleKinds() == [.contact])
    }

    @Test func `changes are in doubt while TCP holds them back from all peers`() throws {
        var traffic = Traffic()
        for peer: Int32 in [2, 3] { try traffic.link(peer) }
        for peer: Int32 in [2, 2, 3] { traffic.changes.segmentRepeated(to: peer) }
        #expect(traffic.changes.doubt(about: .contact) == nil)
        traffic.changes.segmentRepeated(to: 3)
        #expect(traffic.changes.doubt(about: .contact)?.node == 2)
        try traffic.pass(1, 3)
        #expect(traffic.changes.doubt(about: .contact) == nil && traffic.staleKinds().isEmpty)
    }
}
