import BINMessages
import BINWire

// These test cases act as a broken or hostile peer. The target must not forward the packets, and must still answer.

extension ConformanceCase {
    static var robustnessCases: [ConformanceCase] { invalidPacketCases + excessCases }

    private static var invalidPacketCases: [ConformanceCase] {
        [
            ConformanceCase(
                .robustness, 1, ["RX-1", "FR-28"], sent: "a packet with length 0",
                expected: "the target closes the connection"
            ) { try await closesConnection($0, length: 0) },
            ConformanceCase(
                .robustness, 2, ["RX-1", "FR-16"], sent: "a packet with length 16",
                expected: "the target closes the connection"
            ) { try await closesConnection($0, length: 16) },
            ConformanceCase(
                .robustness, 3, ["RX-1"], sent: "a packet with length 4294967295",
                expected: "the target closes the connection"
            ) { try await closesConnection($0, length: -1) },
            ConformanceCase(
                .robustness, 4, ["RX-2"],
                sent: "PINGs whose capability name has the length 0 or exceeds the packet",
                expected: "the target forwards nothing and still answers a valid PING"
            ) { conversation in
                let ping = try conversation.first.make { try $0.ping() }
                return try await survives(
                    conversation,
                    [0, 29, 30, 31, 255, 32767, 65535].map { length in
                        var packet = ping
                        (packet[10], packet[11]) = (UInt8(length & 255), UInt8(length >> 8))
                        return packet
                    })
            },
            ConformanceCase(
                .robustness, 5, ["RX-4", "RX-5"],
                sent: "PONG, FULL_TOP_UPDATE, CAP_UPDATE and LS_UPDATE with counts that are negative or too large",
                expected: "the target forwards nothing and still answers"
            ) { conversation in
                let (own, link) = (conversation.targetNode, conversation.second.id)
                // The offsets of the two count fields in a CAP_UPDATE.
                let capabilityCounts = conversation.layout.hasSequencedCapabilities ? [50, 58] : [42, 50]
                let packets = try conversation.first.make { script in
                    try [Int32(-1), .min, 2, 129, 65_536, .max].flatMap { count in
                        let messages: [([UInt8], [Int])] = [
                            (try script.pong([own]), [42]), (try script.linkState(link), [58]),
                            (try script.topology(neighbours: [own]), [50, 70, 78]),
                            (try script.capabilities([("x", 1)]), capabilityCounts),
                        ]
                        return messages.flatMap { packet, offsets in
                            offsets.map { offset in
                                var changed = packet
                                changed.store(littleEndian: count, at: offset)
                                return changed
                            }
                        }
                    }
                }
                return try await survives(conversation, packets)
            },
            ConformanceCase(
                .robustness, 6, ["RX-3", "FR-6"],
                sent: "FULL_TOP_UPDATE, CAP_UPDATE, LS_UPDATE and NODE_DESCRIPTION, truncated after each byte",
                expected: "the target forwards nothing and still answers"
            ) { conversation in
                let packets = try updates(conversation).flatMap { packet in
                    (34..<packet.count).map { Array(packet[..<$0]).withOwnLength() }
                }
                return try await survives(conversation, packets)
            },
            ConformanceCase(
                .robustness, 7, ["RX-20"],
                sent: "FULL_TOP_UPDATE, CAP_UPDATE, LS_UPDATE and NODE_DESCRIPTION with four bytes after the path",
                expected: "the target forwards nothing and still answers"
            ) { conversation in
                try await survives(conversation, try updates(conversation).map { ($0 + [0, 0, 0, 0]).withOwnLength() })
            },
            ConformanceCase(
                .robustness, 8, ["RX-6", "RX-27"],
                sent: "SYNC packets without a request, with chunk sizes that are negative or exceed the packet",
                expected: "the target still answers"
            ) { conversation in
                let capabilities = conversation.capabilities.keys.sorted().prefix(8) + ["conformance-none"]
                let own = conversation.targetNode
                let packets = try conversation.first.make { script in
                    try capabilities.flatMap { try script.brokenSyncs($0, to: own) }
                }
                return try await survives(conversation, packets)
            },
            ConformanceCase(
                .robustness, 9, ["RX-3"], sent: "2000 internal and extra packets of all types, with random fields",
                expected: "the target still answers"
            ) { conversation in
                let seed = conversation.target.seed
                let verdict = try await survives(
                    conversation, try randomPackets(conversation, seed), forwardsNothing: false)
                return .check(verdict.name == "passed", "\(verdict.detail), seed \(seed)")
            },
        ]
    }

    private static var excessCases: [ConformanceCase] {
        [
            ConformanceCase(
                .robustness, 10, ["RX-10"], sent: "the same packet for the second node 200 times",
                expected: "the target stops forwarding it"
            ) { conversation in
                try conversation.requireSecondNode()
                let (first, second) = (conversation.first, conversation.second)
                let count = second.log.count
                let packet = try first.make { try $0.module(201, to: second.id) }
                for _ in 0..<200 { try await first.send(packet) }
                _ = try await conversation.settle()
                let copies = second.log.packets(after: count).count { $0.bytes == packet }
                return .check(copies < 200, "forwarded \(copies) times")
            },
            ConformanceCase(
                .robustness, 11, ["RX-12"], sent: "50 UNKNOWN_IDs of a member within 5 s",
                expected: "the target reports the link as down at most twice"
            ) { conversation in
                try conversation.requireSecondNode()
                let (first, second) = (conversation.first, conversation.second)
                let count = second.log.count
                for _ in 0..<50 {
                    try await first.send { try $0.unknownID() }
                    try await Task.sleep(for: .milliseconds(100))
                }
                _ = try await conversation.settle()
                let reports = second.log.packets(after: count).compactMap { $0.message(LinkStateUpdate.self) }
                    .count { $0.neighbour == first.id && $0.state == 1 }
                return .check(reports <= 2, "\(reports) reports")
            },
            ConformanceCase(
                .robustness, 12, ["RX-15"], sent: "SHTAG_ACTIVE for 1000 unknown tags",
                expected: "the target still answers"
            ) { conversation in
                try conversation.requireSharingTags()
                let own = conversation.targetNode
                let packets = try conversation.first.make { script in
                    try (0..<1000).map { try script.tagActive("conformance-\($0)", to: own) }
                }
                return try await survives(conversation, packets)
            },
            ConformanceCase(
                .robustness, 13, ["RX-7", "RX-25"], sent: "NODE_DESCRIPTIONs of 200 nodes",
                expected: "the node list has at most 128 nodes, and the target still answers"
            ) { conversation in
                try conversation.requireSecondNode()
                let first = conversation.first
                // A target accepts the description of a node only from the address that the description contains.
                let packets = try first.make { script in
                    try (0..<200).map {
                        try script.description(url: "bin:\(first.host):\($0 + 1)", node: Int32(40_000 + $0))
                    }
                }
                let verdict = try await survives(conversation, packets, forwardsNothing: false)
                guard case .passed = verdict else { return verdict }
                let list = try await conversation.second.ping(list: true) ?? []
                return .check(list.count <= 128, "\(list.count) nodes")
            },
        ]
    }

    private static func closesConnection(_ conversation: Conversation, length: Int32) async throws -> ConformanceVerdict
    {
        try await closesConnection(conversation, within: .seconds(10)) { script in
            var packet = try script.ping() + [UInt8](repeating: 0, count: 64)
            packet.store(littleEndian: length, at: 4)
            return packet
        }
    }

    private static func randomPackets(_ conversation: Conversation, _ seed: UInt64) throws -> [[UInt8]] {
        let (target, source) = (conversation.target, conversation.first.id)
        var random = SeededRandom(seed: seed)
        return try (0..<2000).map { number in
            let isInternal = number % 2 == 0
            var writer = PacketWriter(maximumLength: target.maximumLength)
            let name = isInternal ? "clusterer-internal" : "clusterer-extra"
            try writer.begin(
                capability: Array(name.utf8).span.bytes, type: Int32(number / 2 % 14),
                version: conversation.layout.syncVersion, framing: .v2_3)
            if isInternal {
                try writer.write(target.cluster)
                try writer.write(source)
            }
            let count = Int(random.next() % 120)
            let fields = (0..<count).map { _ in UInt8(truncatingIfNeeded: random.next()) }
            try writer.writeRaw(fields.span.bytes)
            let routing = Routing(cluster: target.cluster, source: source, destination: conversation.targetNode)
            try writer.finish(routing: isInternal ? nil : routing)
            return writer.copyBytes()
        }
    }

    /// The id of a node that does not exist, for use in NODE_DESCRIPTION packets.
    private static let describedNode: Int32 = 50_000

    /// Returns one valid update of each kind that nodes forward to the whole cluster.
    private static func updates(_ conversation: Conversation) throws -> [[UInt8]] {
        let (own, first, second) = (conversation.targetNode, conversation.first, conversation.second.id)
        return try first.make { script in
            [
                try script.topology(neighbours: [own, second]), try script.capabilities([("conformance-x", 1)]),
                try script.linkState(second), try script.description(url: "bin:\(first.host):9", node: describedNode),
            ]
        }
    }

    /// Sends packets, and expects that the target still answers.
    /// - Parameter forwardsNothing: whether the case fails if the target forwards one of the packets.
    private static func survives(
        _ conversation: Conversation, _ packets: [[UInt8]], forwardsNothing: Bool = true
    ) async throws -> ConformanceVerdict {
        let (first, second) = (conversation.first, conversation.second)
        let count = second.log.count
        var connection = try await first.connect()
        var connections = 1
        for packet in packets {
            if connection.isEnded {
                connection = try await first.connect()
                connections += 1
            }
            try? await connection.write(packet)
        }
        try await Task.sleep(for: .milliseconds(200))
        let isAnswered = try await conversation.settle()
        connection.close()
        guard isAnswered else { return .failed("no PONG") }
        let forwarded = second.log.packets(after: count).first {
            $0.floodSource == first.id || $0.floodSource == describedNode
        }
        if forwardsNothing, let forwarded { return .failed("the target forwarded \(forwarded.name)") }
        return .passed("\(packets.count) packets on \(connections) connections")
    }
}
