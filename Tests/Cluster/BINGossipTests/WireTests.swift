import BINMessages
import BINWire
import TestSupport
import Testing

@testable import BINGossip

@Suite struct GossipWireTests {
    private static let knowledge = Knowledge(
        node: 7, generation: 1_790_000_000, version: 12, standing: Standing(.suspected, incarnation: 3))

    private static func filled<Body: Message>(_ fill: (inout Body) -> Void) -> Body {
        var message = Body()
        fill(&message)
        return message
    }

    private static let messages: [GossipMessage] = [
        .summary([.init(range: .all, sums: (0..<16).map { UInt64($0) << 40 | 5 })]),
        .summary([]),
        .digest(ranges: [HashRange(prefix: 0xAB, bits: 8)], members: [knowledge]),
        .delta(
            .init(
                hasMore: true,
                updates: [
                    MemberUpdate(
                        knowledge: knowledge, base: 3, floor: 2,
                        entries: [
                            StateEntry(key: [1, 2], version: 4, value: [9]),
                            StateEntry(key: [3], version: 12, value: nil),
                        ])
                ], wants: [knowledge])),
        .heartbeatRequest(filled { ($0.sequence, $0.generation, $0.incarnation, $0.status) = (5, 8, 3, 1) }),
        .heartbeat(filled { ($0.sequence, $0.generation, $0.incarnation) = (5, 8, 9) }),
        .probeRequest(filled { ($0.sequence, $0.node) = (6, 7) }),
        .probeResult(
            filled { ($0.sequence, $0.node, $0.isReached, $0.generation, $0.incarnation) = (6, 7, 1, 8, 9) }),
        .leaseRequest(sequence: 1, purpose: .acquire, flag: "vip", fence: .max),
        .leaseAnswer(sequence: 1, outcome: .notReady, flag: "vip", highestFence: 77),
    ]

    private static func packet(_ message: GossipMessage) throws -> [UInt8] {
        var writer = PacketWriter()
        try message.encode(Routing(cluster: 1, source: 2, destination: 3), into: &writer)
        return writer.copyBytes()
    }

    private static func read(_ bytes: [UInt8]) throws -> GossipMessage {
        let header = try PacketHeader(datagram: bytes.span.bytes, framing: .v2_3)
        return try GossipMessage(try OpenedPacket(bytes.span.bytes, header))
    }

    @Test func `a message has the stated size and reads as it was written`() throws {
        for message in Self.messages {
            let bytes = try Self.packet(message)
            #expect(bytes.count == message.size)
            #expect(try Self.packet(try Self.read(bytes)) == bytes)
        }
    }

    @Test func `damaged packets never crash a member or exceed its limits`() throws {
        var random = SeededRandom.printed()
        let now = Instant(nanoseconds: 5, unixSeconds: 1_790_000_000)
        var configuration = GossipConfiguration(cluster: 1, node: 3, url: BINEndpoint(host: "10.0.0.3", port: 5555))
        configuration.flags = [FlagConfiguration("vip", preferred: [2, 3], policy: .quorum)]
        var member = GossipMember(configuration, seed: 1, at: now)
        let source = PacketSource(address: IPAddress(ipv4: 0x0A00_0002), connection: 1)
        func receive(_ packet: [UInt8]) {
            guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { return }
            member.receive(packet.span.bytes, header, from: source, at: now)
            member.actions = []
        }
        for message in Self.messages {
            let bytes = try Self.packet(message)
            for length in 0..<bytes.count {
                receive(Array(bytes[..<length]))
            }
            for _ in 0..<500 {
                var changed = bytes
                for _ in 0..<Int.random(in: 1...3, using: &random) {
                    let place = Int.random(in: 8..<changed.count, using: &random)
                    changed[place] ^= 1 << UInt8.random(in: 0..<8, using: &random)
                }
                receive(changed)
            }
            #expect(member.memberCount <= member.configuration.limits.members)
        }
    }

    @Test func `the interpreter reads every message to its last byte`() throws {
        for message in Self.messages {
            var interpreter = Interpreter()
            let bytes = try Self.packet(message)
            let header = try PacketHeader(datagram: bytes.span.bytes, framing: .v2_3)
            var description = PacketDescription()
            interpreter.interpret(bytes.span.bytes, header, from: .unspecified, into: &description)
            #expect(description.failure == nil)
            #expect(description.layout == "GS-A")
            #expect(description.message?.description == message.kind.name)
        }
    }

    @Test func `impossible updates are refused`() throws {
        let now = Instant(nanoseconds: 5, unixSeconds: 1000)
        var member = GossipMember(
            GossipConfiguration(cluster: 1, node: 3, url: BINEndpoint(host: "10.0.0.3", port: 5555)), seed: 1, at: now)
        func merge(_ news: MemberUpdate) -> Bool { member.merge(news) }
        var far = Self.knowledge
        far.generation = .max
        #expect(!merge(MemberUpdate(knowledge: far, base: 0, floor: 0, entries: [])))
        var known = Self.knowledge
        known.generation = 900
        #expect(
            !merge(MemberUpdate(knowledge: known, base: 3, floor: 0, entries: [])),
            "entries after version 3 of an unknown node")
        let keys = (1...200).map { StateEntry(key: [UInt8($0)], version: Int32($0), value: []) }
        known.version = 200
        #expect(!merge(MemberUpdate(knowledge: known, base: 0, floor: 0, entries: keys)), "too many keys")
        #expect(merge(MemberUpdate(knowledge: known, base: 0, floor: 0, entries: Array(keys.prefix(3)))))
    }

    @Test func `a packet of another cluster, for another node, or from another address is refused`() throws {
        let now = Instant(nanoseconds: 5, unixSeconds: 1000)
        var member = GossipMember(
            GossipConfiguration(cluster: 1, node: 3, url: BINEndpoint(host: "10.0.0.3", port: 5555)), seed: 1, at: now)
        let right = PacketSource(address: IPAddress(ipv4: 0x0A00_0002), connection: 1)
        func refusal(_ routing: Routing, _ source: PacketSource) throws -> GossipRefusal? {
            var writer = PacketWriter()
            try GossipMessage.heartbeat(Heartbeat()).encode(routing, into: &writer)
            let header = try PacketHeader(datagram: writer.bytes, framing: .v2_3)
            member.receive(writer.bytes, header, from: source, at: now)
            defer { member.actions = [] }
            for case .event(.refused(let refusal)) in member.actions { return refusal }
            return nil
        }
        #expect(try refusal(Routing(cluster: 2, source: 2, destination: 3), right) == .misrouted)
        #expect(try refusal(Routing(cluster: 1, source: 2, destination: 4), right) == .misrouted)
        #expect(try refusal(Routing(cluster: 1, source: 2, destination: 3), right) == nil)
        let url = StateEntry(key: GossipKey.url, version: 1, value: Array("bin:10.0.0.2:5555".utf8))
        member.table.insert(
            MemberRecord(
                node: 2, generation: 1, version: 1, floor: 0, standing: Standing(.alive, incarnation: 0), since: 0,
                entries: [url]))
        let wrong = PacketSource(address: IPAddress(ipv4: 0x0A00_0009), connection: 1)
        #expect(try refusal(Routing(cluster: 1, source: 2, destination: 3), wrong) == .wrongAddress)
        #expect(try refusal(Routing(cluster: 1, source: 2, destination: 3), right) == nil)
    }

    @Test func `the examples in the Spec are reproduced`() throws {
        let first = Knowledge(node: 7, generation: 1790000000, version: 3, standing: Standing(.alive, incarnation: 0))
        let second = Knowledge(
            node: 9, generation: 1790000060, version: 12, standing: Standing(.suspected, incarnation: 2))
        #expect(ringPosition(7) == 0x63CBE1E4 && ringPosition(9) == 0xAEAF52FE)
        #expect(first.share == 0xDD6E01EA8D65DE8D && second.share == 0x1BC6A03E1625E924)
        var table = MemberTable()
        for known in [first, second] {
            table.insert(
                MemberRecord(
                    node: known.node, generation: known.generation, version: known.version, floor: 0,
                    standing: known.standing, since: 0, entries: []))
        }
        #expect(table.total == 0xF934A228A38BC7B1)
        #expect(table.sum(HashRange.all.part(6)) == first.share)
        var request = HeartbeatRequest()
        (request.sequence, request.generation, request.status) = (5, 1_790_000_000, 1)
        var writer = PacketWriter()
        try GossipMessage.heartbeatRequest(request).encode(
            Routing(cluster: 1, source: 3, destination: 2), into: &writer)
        #expect(
            writer.copyBytes()
                == bytes(
                    """
                    5034434b3600000001000a006578742d676f737369700400000005000000803bb16a0000000001000000010000000300000002000000
                    """))
    }
}
