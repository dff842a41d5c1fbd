import BINMessages
import BINWire

extension ConformanceCase {
    static var floodCases: [ConformanceCase] {
        [
            ConformanceCase(
                .flood, 1, ["CL-25"], sent: "LS_UPDATE of a member",
                expected: "the second node receives it with the target added to the path, otherwise unchanged"
            ) { try await floods($0) { try $0.linkState($1) } },
            ConformanceCase(
                .flood, 2, ["CL-25"], sent: "LS_UPDATE of a member", expected: "the target does not send it back"
            ) { conversation in
                try conversation.requireSecondNode()
                let (id, link) = (conversation.first.id, conversation.second.id)
                let seen = try await conversation.reactions(to: try conversation.first.make { try $0.linkState(link) })
                let isBack = seen.first.contains { $0.message(LinkStateUpdate.self)?.origin.source == id }
                return .check(!isBack, isBack ? "the same LS_UPDATE" : "nothing")
            },
            ConformanceCase(
                .flood, 3, ["CL-25", "CL-27"], sent: "LS_UPDATE with the second node in its path",
                expected: "the target does not forward it to the second node"
            ) { conversation in
                let path = [conversation.first.id, conversation.second.id]
                return try await forwards(conversation, false) { try $0.linkState($1, path: path) }
            },
            ConformanceCase(
                .flood, 4, ["CL-26"], sent: "LS_UPDATE with 24 nodes in its path", expected: "the target forwards it"
            ) { conversation in
                let path = [conversation.first.id] + (Int32(20_001)...20_023)
                return try await forwards(conversation, true) { try $0.linkState($1, path: path) }
            },
            ConformanceCase(
                .flood, 5, ["CL-26"], sent: "LS_UPDATE with 26 nodes in its path",
                expected: "the target does not forward it"
            ) { conversation in
                let path = [conversation.first.id] + (Int32(20_001)...20_025)
                return try await forwards(conversation, false) { try $0.linkState($1, path: path) }
            },
            ConformanceCase(
                .flood, 6, ["CL-25"], sent: "CAP_UPDATE of a member that requests a reply",
                expected:
                    "the second node receives it with requireReply 0 and the target added to the path, otherwise unchanged"
            ) { conversation in
                try await floods(conversation, clearsReply: true) { script, _ in
                    try script.capabilities(
                        [(PacketScript.privateCapability, 1), ("conformance-other", 0)], requiresReply: true)
                }
            },
            ConformanceCase(
                .flood, 7, ["CL-25"], sent: "FULL_TOP_UPDATE of a member",
                expected: "the second node receives it with the target added to the path, otherwise unchanged"
            ) { conversation in
                let own = conversation.targetNode
                return try await floods(conversation) { try $0.topology(neighbours: [own, $1]) }
            },
            ConformanceCase(
                .flood, 8, ["CL-22"], sent: "LS_UPDATE about a link to an unknown node",
                expected: "the target does not forward it"
            ) { try await forwards($0, false) { script, _ in try script.linkState(30_000) } },
            ConformanceCase(
                .flood, 9, ["CL-16"], sent: "CAP_UPDATE with the capabilities of an unknown node",
                expected: "the target does not forward it"
            ) { conversation in
                try await forwards(conversation, false) { script, _ in
                    try script.capabilities([(PacketScript.privateCapability, 1)], of: 30_000)
                }
            },
            ConformanceCase(
                .flood, 10, ["CL-34"],
                sent: "LS_UPDATE: the link between the first two nodes is down; then a third node joins",
                expected: "FULL_TOP_UPDATE to the third node does not list that link"
            ) { conversation in
                try conversation.requireNewNodes()
                let (first, link) = (conversation.first, conversation.second.id)
                try await first.send { try $0.linkState(link, isUp: false) }
                let verdict = try await conversation.withNewNode { third -> ConformanceVerdict in
                    try await conversation.join(third)
                    let update = third.log.packets().lazy.compactMap { $0.message(FullTopologyUpdate.self) }.first
                    guard let record = update?.nodes.first(where: { $0.node == first.id }) else {
                        return .failed("no record of node \(first.id)")
                    }
                    return .check(!record.neighbours.contains(link), "links to \(record.neighbours)")
                }
                try await first.send { try $0.linkState(link) }
                return verdict
            },
        ]
    }

    /// Sends an update, and expects that the target forwards it with its own id added to the path.
    /// - Parameter clearsReply: whether the target must set `requireReply`, the last field before the path, to 0.
    private static func floods(
        _ conversation: Conversation, clearsReply: Bool = false,
        _ packet: (inout PacketScript, Int32) throws -> [UInt8]
    ) async throws -> ConformanceVerdict {
        try conversation.requireSecondNode()
        let (first, second) = (conversation.first, conversation.second)
        var packet = try first.make { try packet(&$0, second.id) }
        let seen = try await first.send(packet, awaitingAt: second) { $0.floodSource == first.id ? $0 : nil }
        if clearsReply { packet.store(littleEndian: Int32(0), at: packet.count - 12) }
        return seen.checkFlooding(of: packet, path: [first.id, conversation.targetNode])
    }
}
