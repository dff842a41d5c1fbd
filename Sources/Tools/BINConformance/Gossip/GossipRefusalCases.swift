import BINMessages

extension ConformanceCase {
    static var refusalCases: [ConformanceCase] {
        [
            ConformanceCase(
                gossip: 17, ["GS-36"], sent: "an update about a member, for another cluster",
                expected: "the target ignores it"
            ) { conversation in
                try await ignores(conversation) { delta, texts in
                    [try conversation.packet(delta, texts, cluster: conversation.target.cluster &+ 1)]
                }
            },
            ConformanceCase(
                gossip: 18, ["GS-36"],
                sent: "an update about a member, once for another node and once with the target as its source",
                expected: "the target ignores both"
            ) { conversation in
                try await ignores(conversation) { delta, texts in
                    [
                        try conversation.packet(delta, texts, to: conversation.targetNode &+ 1000),
                        try conversation.packet(delta, texts, from: conversation.targetNode),
                    ]
                }
            },
            ConformanceCase(
                gossip: 19, ["GS-36"],
                sent: "an update about a member, from an address other than that in the sender's `url`",
                expected: "the target ignores it"
            ) { conversation in
                guard conversation.target.isLoopback else {
                    throw SkippedCase("the case needs a second local address, which the runner has only on 127.0.0.0/8")
                }
                return try await ignores(conversation, fromOtherAddress: true) { delta, texts in
                    [try conversation.packet(delta, texts)]
                }
            },
            ConformanceCase(
                gossip: 20, ["GS-37"], sent: "an update about a member, with a byte after the last field",
                expected: "the target ignores it"
            ) { conversation in
                try await ignores(conversation) { delta, texts in
                    var packet = try conversation.packet(delta, texts)
                    packet.insert(0, at: packet.count - 12)
                    return [packet.withOwnLength()]
                }
            },
            ConformanceCase(
                gossip: 21, ["GS-37"],
                sent:
                    "updates about a member with an unknown status, with `base` above the version, and with versions that do not rise",
                expected: "the target ignores them"
            ) { conversation in
                try await ignores(conversation) { delta, texts in
                    var (status, base, order) = (delta, delta, delta)
                    status.news[0].knowledge.status = 4
                    base.news[0].base = 7
                    order.news[0].entries.append(order.news[0].entries[0])
                    return try [status, base, order].map { try conversation.packet($0, texts) }
                }
            },
        ]
    }

    /// Sends updates about a new member, and expects that the target ignores them.
    static func ignores(
        _ conversation: GossipConversation, fromOtherAddress: Bool = false,
        _ packets: (GossipDelta, TextArena) throws -> [[UInt8]]
    ) async throws -> ConformanceVerdict {
        let node = conversation.newMember()
        var delta = GossipDelta()
        var texts = TextArena()
        delta.news = [conversation.update(of: node, version: 1, [(1, "k", "v")], &texts)]
        for packet in try packets(delta, texts) {
            if fromOtherAddress {
                try await conversation.sendFromOtherAddress(packet)
            } else {
                try await conversation.send(packet)
            }
        }
        try await Task.sleep(for: .milliseconds(200))
        guard let known = try await conversation.digest() else { return .failed("no DIGEST") }
        return .check(known[node] == nil, "the member is \(known[node] == nil ? "unknown" : "known")")
    }
}
