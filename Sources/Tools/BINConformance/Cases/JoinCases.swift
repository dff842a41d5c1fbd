import BINMessages
import BINWire

extension ConformanceCase {
    static var joinCases: [ConformanceCase] {
        [
            withNewNode(
                .join, 1, ["CL-16", "TR-2"], sent: "PING of an unknown node",
                expected: "UNKNOWN_ID with the cluster and the id of the target, on the same connection"
            ) { conversation, node in
                let answer = try await node.send(try node.make { try $0.ping(list: true) }) { $0 }
                guard let answer, let unknown = answer.message(UnknownID.self) else {
                    return .failed(answer?.name ?? "nothing in time")
                }
                guard answer.isAnswer else { return .failed("UNKNOWN_ID on another connection") }
                return .check(
                    unknown.origin.cluster == conversation.target.cluster
                        && unknown.origin.source == conversation.targetNode,
                    "UNKNOWN_ID of node \(unknown.origin.source) in cluster \(unknown.origin.cluster)")
            },
            withNewNode(
                .join, 2, ["CL-16", "RX-8"],
                sent: "LS_UPDATE of an unknown node, and a packet from it to the second node",
                expected: "the target neither answers nor forwards them"
            ) { conversation, node in
                let (id, own, second) = (node.id, conversation.targetNode, conversation.second)
                let count = second.log.count
                try await node.send(
                    try node.make { try $0.linkState(own) }, try node.make { try $0.module(1, to: second.id) })
                _ = try await conversation.settle()
                let seen =
                    node.log.packets()
                    + second.log.packets(after: count).filter {
                        $0.routing?.source == id || $0.message(LinkStateUpdate.self)?.origin.source == id
                    }
                return .check(
                    seen.isEmpty, seen.isEmpty ? "nothing" : seen.map(\.name).joined(separator: ", "))
            },
            withNewNode(
                .join, 3, ["CL-16", "CL-75", "TR-1"], sent: "NODE_DESCRIPTION of an unknown node",
                expected: "the target connects to the URL of the node and sends a PING that requests the node list"
            ) { conversation, node in
                let patience = conversation.target.patience
                let list = try await node.send(
                    try node.make { try $0.description(url: node.url) }, within: patience
                ) { $0.isAnswer ? nil : $0.message(Ping.self)?.requestsNodeList }
                guard let list else { return .failed("no PING within \(patience)") }
                return .check(list == 1, "PING with reqNodeList \(list)")
            },
            withNewNode(
                .join, 4, ["CL-16", "CL-25"], sent: "NODE_DESCRIPTION of an unknown node",
                expected: "the second node receives it with the target added to the path, otherwise unchanged"
            ) { conversation, node in
                let packet = try node.make { try $0.description(url: node.url) }
                let seen = try await node.send(packet, awaitingAt: conversation.second) {
                    $0.message(NodeDescription.self)?.origin.source == node.id ? $0 : nil
                }
                return seen.checkFlooding(of: packet, path: [node.id, conversation.targetNode])
            },
            withNewNode(
                .join, 5, ["CL-7", "CL-30"], sent: "the complete join of a node, with an empty list in its PONG",
                expected: """
                    FULL_TOP_UPDATE with the path [target]: first the record of the target without a description, then all other nodes \
                    with descriptions
                    """
            ) { conversation, node in
                try await conversation.join(node)
                let update = node.log.packets().lazy.compactMap { $0.message(FullTopologyUpdate.self) }.first
                guard let update else { return .failed("no FULL_TOP_UPDATE") }
                let own = conversation.targetNode
                let others = update.nodes.dropFirst()
                let ids = Set(others.map(\.node))
                guard let first = update.nodes.first, first.node == own else {
                    return .failed("the first record is that of node \(update.nodes.first?.node ?? 0)")
                }
                if first.hasDescription != 0 { return .failed("the target describes itself") }
                if update.path.nodes != [own] { return .failed("the path is \(update.path.nodes)") }
                if ids.contains(node.id) { return .failed("the list contains the receiver") }
                if !ids.isSuperset(of: [conversation.first.id, conversation.second.id]) {
                    return .failed("the list has only nodes \(ids.sorted())")
                }
                return .check(
                    others.allSatisfy { $0.hasDescription != 0 },
                    "\(others.count) other nodes, \(others.count { $0.hasDescription != 0 }) with descriptions")
            },
            withNewNode(
                .join, 6, ["CL-9", "CL-30"], sent: "the complete join of a node",
                expected:
                    "after FULL_TOP_UPDATE a CAP_UPDATE that requests a reply, with the capabilities of the target first"
            ) { conversation, node in
                try await conversation.join(node)
                let packets = node.log.packets()
                let topology = packets.firstIndex { $0.message(FullTopologyUpdate.self) != nil }
                let place = packets.firstIndex { $0.message(CapabilityUpdate.self)?.requiresReply == 1 }
                // Even a target without capabilities must send a CAP_UPDATE, because the packet also lists the
                // runner's capability.
                guard let place, let update = packets[place].message(CapabilityUpdate.self) else {
                    return .failed("no CAP_UPDATE with requireReply 1")
                }
                guard let topology, topology < place else { return .failed("CAP_UPDATE before FULL_TOP_UPDATE") }
                let (first, own) = (update.nodes.first?.node ?? 0, conversation.targetNode)
                return .check(
                    first == own || !update.nodes.contains { $0.node == own },
                    "\(update.nodes.count) records, the first of node \(first)")
            },
            withNewNode(
                .join, 7, ["CL-75"],
                sent: "PING of the second node that requests the node list, after another node joined",
                expected: "the list contains the new node"
            ) { conversation, node in
                try await conversation.join(node)
                let list = try await conversation.second.ping(list: true) ?? []
                return .check(list.contains(node.id), "the list is \(list.sorted())")
            },
            withNewNode(
                .join, 8, ["CL-16"], sent: "FULL_TOP_UPDATE of a member that describes an unknown node",
                expected: "the target adds the node to its list"
            ) { conversation, node in
                let neighbours = [conversation.targetNode, conversation.second.id]
                try await conversation.first.send {
                    try $0.topology(neighbours: neighbours, describing: [(node.id, node.url)])
                }
                _ = try await conversation.settle()
                let list = try await conversation.second.ping(list: true) ?? []
                return .check(list.contains(node.id), "the list is \(list.sorted())")
            },
            ConformanceCase(
                .join, 9, ["RX-26"], sent: "NODE_DESCRIPTION with the URL `sip:127.0.0.1:5060`",
                expected: "the target neither forwards it nor adds the node to its list"
            ) { try await ignoresDescription($0, url: "sip:127.0.0.1:5060") },
            ConformanceCase(
                .join, 10, ["RX-24"], sent: "NODE_DESCRIPTION of node 0",
                expected: "the target neither forwards it nor adds the node to its list"
            ) { try await ignoresDescription($0, node: 0) },
            ConformanceCase(
                .join, 11, ["RX-24"], sent: "NODE_DESCRIPTION with the target's own id and another URL",
                expected: "the target does not forward it"
            ) { try await ignoresDescription($0, node: $0.targetNode) },
            ConformanceCase(
                .join, 12, ["RX-8"], sent: "NODE_DESCRIPTION of another cluster",
                expected: "the target neither forwards it nor adds the node to its list"
            ) { try await ignoresDescription($0, cluster: $0.target.cluster &+ 1) },
        ]
    }

    /// Returns a case that runs with a new node, which the target does not know.
    private static func withNewNode(
        _ group: ConformanceGroup, _ number: Int, _ rules: [String], sent: String, expected: String,
        run: @escaping @Sendable (Conversation, ScriptedNode) async throws -> ConformanceVerdict
    ) -> ConformanceCase {
        ConformanceCase(group, number, rules, sent: sent, expected: expected) { conversation in
            try conversation.requireNewNodes()
            return try await conversation.withNewNode { try await run(conversation, $0) }
        }
    }

    private static func ignoresDescription(
        _ conversation: Conversation, url: String? = nil, node: Int32? = nil, cluster: Int32? = nil
    ) async throws -> ConformanceVerdict {
        try conversation.requireNewNodes()
        return try await conversation.withNewNode { stranger in
            let (second, id) = (conversation.second, node ?? stranger.id)
            let count = second.log.count
            try await stranger.send { try $0.description(url: url ?? stranger.url, node: id, cluster: cluster) }
            // An answer to PING on the same connection shows that the target has processed NODE_DESCRIPTION.
            _ = try? await stranger.send(try stranger.make { try $0.ping() }, within: .milliseconds(500)) { $0 }
            _ = try await conversation.settle()
            let isForwarded = second.log.packets(after: count).contains {
                $0.message(NodeDescription.self)?.origin.source == id
            }
            guard !isForwarded else { return .failed("the target forwarded the packet") }
            let list = try await second.ping(list: true) ?? []
            return .check(!list.contains(id), "the list is \(list.sorted())")
        }
    }
}

extension ReceivedPacket? {
    /// Checks that the target forwarded `packet` with `path` as its new path, and without other changes.
    func checkFlooding(of packet: [UInt8], path: [Int32]) -> ConformanceVerdict {
        guard let bytes = self?.bytes else { return .failed("nothing in time") }
        let head = packet.count - 4 * path.count
        guard bytes.count == packet.count + 4 else {
            return .failed("\(bytes.count) bytes instead of \(packet.count + 4)")
        }
        // Before the path, only the length field (bytes 4 to 7) may differ.
        guard bytes[..<4] == packet[..<4], bytes[8..<head] == packet[8..<head] else {
            return .failed("other bytes before the path")
        }
        var cursor = FieldCursor(bytes.span.bytes, range: head..<bytes.count, framing: .v2_3)
        let seen = (0...path.count).map { _ in (try? cursor.readInt32()) ?? 0 }
        return .check(seen == [Int32(path.count)] + path, "path \(seen.dropFirst())")
    }
}
