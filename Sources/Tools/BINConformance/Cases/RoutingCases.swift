import BINMessages
import BINWire

extension ConformanceCase {
    static var routingCases: [ConformanceCase] {
        [
            ConformanceCase(
                .routing, 1, ["CL-36", "FR-24"], sent: "GENERIC_MSG of a member for the second node",
                expected: "the second node receives the same bytes"
            ) { try await $0.expectForwarding { try $0.message(101, to: $1) } },
            ConformanceCase(
                .routing, 2, ["CL-36", "FR-24"], sent: "GENERIC_MSG of 60,000 bytes for the second node",
                expected: "the second node receives the same bytes"
            ) { try await $0.expectForwarding { try $0.message(102, to: $1, length: 60_000) } },
            ConformanceCase(
                .routing, 3, ["CL-19"], sent: "GENERIC_MSG for an unknown node",
                expected: "the target drops it"
            ) { try await drops($0) { script, _ in try script.message(103, to: 30_000) } },
            ConformanceCase(
                .routing, 4, ["CL-19", "RX-8"], sent: "GENERIC_MSG for the second node, from an unknown node",
                expected: "the target drops it"
            ) { try await drops($0) { script, second in try script.message(104, to: second, from: 30_000) } },
            ConformanceCase(
                .routing, 5, ["CL-19", "RX-8"], sent: "GENERIC_MSG for the second node, in another cluster",
                expected: "the target drops it"
            ) { conversation in
                let cluster = conversation.target.cluster &+ 1
                return try await drops(conversation) { try $0.message(105, to: $1, cluster: cluster) }
            },
            ConformanceCase(
                .routing, 6, ["CL-19", "RX-10"], sent: "GENERIC_MSG for the second node, with the target as its source",
                expected: "the target drops it"
            ) { conversation in
                let own = conversation.targetNode
                return try await drops(conversation) { try $0.message(106, to: $1, from: own) }
            },
            ConformanceCase(
                .routing, 7, ["CL-19", "CL-20", "RX-8"],
                sent: "GENERIC_MSG of a member for the second node, from an address that belongs to no member",
                expected: "the target drops it"
            ) { conversation in
                try await drops(conversation, from: try conversation.foreignAddress) { try $0.message(107, to: $1) }
            },
            ConformanceCase(
                .routing, 8, ["CL-19"],
                sent: "GENERIC_MSG of the first node for a third node, from the address of the second node",
                expected: "the target forwards it, because any member may be a relay"
            ) { conversation in
                try conversation.requireNewNodes()
                _ = try conversation.foreignAddress
                return try await conversation.withNewNode { third in
                    try await conversation.join(third)
                    let packet = try conversation.first.make { try $0.message(108, to: third.id) }
                    let seen = try await conversation.second.send(packet, awaitingAt: third) {
                        $0.message(GenericMessage.self)
                    }
                    return .check(seen != nil, seen == nil ? "nothing in time" : "the target forwarded the packet")
                }
            },
            ConformanceCase(
                .routing, 9, ["CL-36"],
                sent: "a packet for the second node, of a capability that the target does not have",
                expected: "the second node receives the same bytes"
            ) { try await $0.expectForwarding { try $0.module(109, to: $1) } },
            ConformanceCase(
                .routing, 10, ["RL-11", "FR-31"],
                sent:
                    "a packet for the target with type 99 and version 32767, for each capability that the target announced",
                expected: "the target sends nothing because of it, and still answers PING"
            ) { conversation in
                let capabilities = conversation.capabilities.keys.sorted()
                guard !capabilities.isEmpty else { throw SkippedCase("the target announced no capability") }
                let own = conversation.targetNode
                for capability in capabilities {
                    let packet = try conversation.first.make {
                        try $0.module(110, to: own, version: .max, type: 99, capability: capability)
                    }
                    let seen = try await conversation.reactions(to: packet)
                    guard seen.isAnswered else { return .failed("\(capability): no PONG") }
                    if (seen.first + seen.second).contains(where: {
                        $0.header.type == 99 && $0.capability == capability
                    }) {
                        return .failed("\(capability): the target forwarded the packet")
                    }
                }
                return .passed("nothing for \(capabilities.joined(separator: ", "))")
            },
        ]
    }

    private static func drops(
        _ conversation: Conversation, from host: String? = nil, _ packet: (PacketScript, Int32) throws -> [UInt8]
    ) async throws -> ConformanceVerdict {
        try conversation.requireSecondNode()
        let packet = try conversation.first.make { try packet($0, conversation.second.id) }
        let seen = try await conversation.reactions(to: packet, from: host)
        let isForwarded = (seen.first + seen.second).contains { $0.message(GenericMessage.self) != nil }
        return .check(!isForwarded, isForwarded ? "the target forwarded the packet" : "nothing")
    }
}
