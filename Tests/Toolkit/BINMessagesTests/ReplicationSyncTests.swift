import BINMessages
import BINWire
import TestSupport
import Testing

/// Contact syncs, encoded to packets and decoded again.
@Suite struct ReplicationSyncTests {
    private static let routing = ReplicationContactTests.routing

    /// Returns a table of random addresses of record with their contacts.
    private static func table(
        _ count: Int, _ release: Release, _ random: inout SeededRandom
    ) -> [(record: AoRRecord, contacts: [Contact])] {
        (0..<count).map { _ in
            let first = RandomContact.make(for: release, &random)
            let contacts = (0..<Int.random(in: 0...3, using: &random)).map { _ in
                var contact = RandomContact.make(for: release, &random)
                contact.aor = first.aor
                return contact
            }
            return (RandomContact.record(first.aor, &random), contacts)
        }
    }

    private static func packets(
        _ table: [(record: AoRRecord, contacts: [Contact])], _ release: Release, size: Int = 32768
    ) throws -> [[UInt8]] {
        var producer = try ContactSyncProducer(for: release, routing: routing, packetSize: size)
        var packets: [[UInt8]] = []
        func keep(_ bytes: RawSpan) { packets.append(bytes.array) }
        for (record, contacts) in table {
            try producer.add(record, keep)
            for contact in contacts { try producer.add(contact, keep) }
        }
        try producer.end(keep)
        return packets
    }

    private static func events(
        _ packets: [[UInt8]], _ consumer: inout ReplicationConsumer
    ) throws -> [ReplicationChange] {
        var changes: [ReplicationChange] = []
        for packet in packets {
            let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            changes += try consumer.events(of: packet.span.bytes, header).map(\.change)
        }
        return changes
    }

    @Test(arguments: [
        Release(2, 4, 0), Release(2, 4, 2), Release(2, 4, 3), Release(2, 4, 7), Release(3, 0, 0), Release(3, 0, 1),
        Release(3, 1, 3), Release(3, 2, 19), Release(3, 3, 10), Release(3, 6, 8), Release(4, 0, 1), Release(4, 1, 0),
    ])
    func `a consumer reads the contact sync that a producer wrote, for every layout`(release: Release) throws {
        var random = SeededRandom.printed()
        let table = Self.table(120, release, &random)
        let packets = try Self.packets(table, release)
        #expect(packets.count > 2)
        var consumer = ReplicationConsumer(release: release)
        let changes = try Self.events(packets, &consumer)
        var expected: [ReplicationChange] = [.contactSyncBegan]
        for (record, contacts) in table {
            expected.append(.aorSynced(ReplicationContactTests.received(record, release)))
            for contact in contacts {
                var contact = contact
                contact.matching = .uriAndCallID
                expected.append(
                    .contactSynced(ReplicationContactTests.received(contact, release, isUpdate: false)))
            }
        }
        let chunks = expected.count - 1
        expected.append(
            .contactSyncEnded(
                ContactSyncSummary(
                    chunks: chunks, announcedChunks: release < Release(3, 3, 0) ? nil : chunks, refusedPackets: 0)))
        #expect(changes == expected)
    }

    @Test(arguments: [Release(2, 4, 0), Release(2, 4, 6), Release(3, 0, 0)])
    func `an empty last chunk in sync v1 leaves the contacts before it`(release: Release) throws {
        var random = SeededRandom.printed()
        let packet = try Self.packets(Self.table(5, release, &random), release)[0]
        for sender in [release, nil] {
            var consumer = ReplicationConsumer(release: sender)
            let expected = try Self.events([packet], &consumer)
            consumer = ReplicationConsumer(release: sender)
            #expect(try Self.events([withEmptyLastChunk(packet)], &consumer) == expected)
        }
    }

    @Test func `an empty sync consists of its end only and is complete`() throws {
        var consumer = ReplicationConsumer(release: Release(4, 0, 1))
        let packets = try Self.packets([], Release(4, 0, 1))
        #expect(packets.count == 1)
        let summary = ContactSyncSummary(chunks: 0, announcedChunks: 0, refusedPackets: 0)
        #expect(try Self.events(packets, &consumer) == [.contactSyncBegan, .contactSyncEnded(summary)])
        #expect(summary.isComplete)
    }

    @Test func `releases before 2.4 have no contact sync`() {
        #expect(throws: ProductionFailure.notInRelease("contact sync", Release(2, 3, 6))) {
            _ = try ContactSyncProducer(for: Release(2, 3, 6), routing: Self.routing)
        }
    }

    @Test func `a lost or refused packet makes the sync incomplete`() throws {
        var random = SeededRandom.printed()
        for release in [Release(2, 4, 2), Release(3, 2, 19), Release(4, 0, 1)] {
            let packets = try Self.packets(Self.table(40, release, &random), release, size: 2000)
            func summary(_ packets: [[UInt8]]) throws -> ContactSyncSummary? {
                var consumer = ReplicationConsumer(release: release)
                var summary: ContactSyncSummary?
                for packet in packets {
                    guard let changes = try? Self.events([packet], &consumer) else { continue }
                    for case .contactSyncEnded(let ended) in changes { summary = ended }
                }
                return summary
            }
            #expect(try summary(packets)?.isComplete == true)
            // A lost packet is detected only if the number of chunks is announced.
            #expect(try summary(Array(packets.dropFirst()))?.isComplete == (release < Release(3, 3, 0)))
            var refused = packets
            // Without the marker of its first chunk, the second packet is refused.
            let marker = try #require(
                refused[1].indices.first { refused[1][$0...].starts(with: [0xb5, 0x4a, 0x05, 0x06] as [UInt8]) })
            refused[1][marker] = 0
            #expect(try summary(refused)?.isComplete == false)
            #expect(try summary(refused)?.refusedPackets == 1)
        }
    }

    @Test(arguments: [Release(3, 2, 19), Release(4, 0, 1)])
    func `a sync whose first packet is refused is incomplete`(release: Release) throws {
        var random = SeededRandom.printed()
        var packets = try Self.packets(Self.table(40, release, &random), release, size: 2000)
        let marker = try #require(
            packets[0].indices.first { packets[0][$0...].starts(with: [0xb5, 0x4a, 0x05, 0x06] as [UInt8]) })
        packets[0][marker] = 0
        var consumer = ReplicationConsumer(release: release)
        #expect(throws: DecodingFailure.self) { try Self.events([packets[0]], &consumer) }
        let changes = try Self.events(Array(packets.dropFirst()), &consumer)
        guard case .contactSyncEnded(let summary)? = changes.last else {
            Issue.record("the sync has no end")
            return
        }
        #expect(changes.first == .contactSyncBegan)
        #expect(summary.refusedPackets == 1)
        #expect(!summary.isComplete)
    }

    @Test func `of more syncs than the limit, only the contacts are reported`() throws {
        let release = Release(4, 0, 1)
        var random = SeededRandom.printed()
        let table = Self.table(1, release, &random)
        var consumer = ReplicationConsumer(release: release)
        var packets: [[UInt8]] = []
        for node in 1...Int32(ReplicationConsumer.syncLimit + 1) {
            var producer = try ContactSyncProducer(
                for: release, routing: Routing(cluster: 1, source: node, destination: 9000))
            packets = []
            for (record, _) in table { try producer.add(record) { packets.append($0.array) } }
            try producer.end { packets.append($0.array) }
            let began = try Self.events([packets[0]], &consumer).contains(.contactSyncBegan)
            #expect(began == (node <= ReplicationConsumer.syncLimit))
        }
        #expect(try Self.events([packets[0]], &consumer).count == 1)
        #expect(try Self.events([packets[1]], &consumer).isEmpty)
    }

    @Test func `a packet whose last chunk is cut short yields no contacts`() throws {
        var random = SeededRandom.printed()
        let release = Release(4, 0, 1)
        var packet = try Self.packets(Self.table(10, release, &random), release)[0]
        // Removes the last byte of the last chunk, so that its size no longer matches.
        packet.remove(at: packet.count - 13)
        packet[4...7] = [UInt8(packet.count & 255), UInt8(packet.count >> 8), 0, 0]
        var consumer = ReplicationConsumer(release: release)
        let error = #expect(throws: DecodingFailure.self) { try Self.events([packet], &consumer) }
        #expect(error?.reason == .wire(.badChunkSize))
    }

    @Test func `a contact too large for a packet is refused and the sync continues`() throws {
        let release = Release(4, 0, 1)
        var producer = try ContactSyncProducer(for: release, routing: Self.routing)
        var packets: [[UInt8]] = []
        func keep(_ bytes: RawSpan) { packets.append(bytes.array) }
        var large = ReplicationContactTests.contact
        large.path = String(repeating: "x", count: 65400)
        #expect(throws: ProductionFailure.packetTooLong(maximum: 65515)) { try producer.add(large, keep) }
        try producer.add(AoRRecord(AddressOfRecord(String(repeating: "a", count: 500))), keep)
        #expect(throws: ProductionFailure.packetTooLong(maximum: 65515)) { try producer.add(large, keep) }
        // This contact fits into a packet of its own, but not into the packet with the AoR.
        large.path = String(repeating: "x", count: 65000)
        try producer.add(large, keep)
        try producer.add(ReplicationContactTests.contact, keep)
        try producer.end(keep)
        var consumer = ReplicationConsumer(release: release)
        let changes = try Self.events(packets, &consumer)
        #expect(packets.count == 4)
        guard case .contactSyncEnded(let summary)? = changes.last else {
            Issue.record("the sync has no end")
            return
        }
        #expect(summary.isComplete && summary.chunks == 3)
    }

    @Test(arguments: [Release(4, 0, 1), nil])
    func `a sync of another capability is reported but not decoded`(release: Release?) throws {
        var writer = PacketWriter()
        try writer.begin(capability: Array("clusterer-extra".utf8).span.bytes, type: 12, version: 3, framing: .v2_3)
        try writer.write(Array("of-nobody".utf8).span.bytes)
        try writer.finish(routing: Self.routing)
        var consumer = ReplicationConsumer(release: release)
        #expect(
            try Self.events([writer.copyBytes()], &consumer) == [.other(capability: "clusterer-extra", type: 12)])
    }
}
