import BINMessages

// These test cases check whether the target forwards an update, because it forwards only those that it accepts (CL-22).

extension ConformanceCase {
    static var sequenceCases: [ConformanceCase] {
        [
            ConformanceCase(
                .sequence, 1, ["CL-22"], sent: "LS_UPDATE with the next number", expected: "the target forwards it"
            ) { try await forwards($0, true) { try $0.linkState($1) } },
            ConformanceCase(
                .sequence, 2, ["CL-22", "CL-27"], sent: "the same LS_UPDATE twice",
                expected: "the target forwards it once"
            ) { try await forwardsOnce($0) { try $0.linkState($1) } },
            ConformanceCase(
                .sequence, 3, ["CL-22"], sent: "LS_UPDATE with a lower number and an older time than the last one",
                expected: "the target does not forward it"
            ) { conversation in
                let link = conversation.second.id
                let old = try conversation.first.make { try $0.linkState(link) }
                let new = try conversation.first.make { try $0.linkState(link) }
                try await conversation.reactions(to: new)
                return try await forwards(conversation, false) { _, _ in old }
            },
            ConformanceCase(
                .sequence, 4, ["CL-22", "CL-23"],
                sent: "LS_UPDATE with the number 0 and a later time, as after a restart",
                expected: "the target forwards it"
            ) { try await forwards($0, true) { try $0.linkState($1, sequence: 0) } },
            ConformanceCase(
                .sequence, 5, ["CL-22"], sent: "LS_UPDATE with the number 0, and again with the same time",
                expected: "the target does not forward the second one"
            ) { conversation in
                let link = conversation.second.id
                let packet = try conversation.first.make { try $0.linkState(link, sequence: 0) }
                try await conversation.reactions(to: packet)
                return try await forwards(conversation, false) { _, _ in packet }
            },
            ConformanceCase(
                .sequence, 6, ["CL-21", "CL-22"],
                sent: "LS_UPDATE with the number 50, then CAP_UPDATE with the number 0 and a later time",
                expected: "the target forwards both, because each kind of update has its own counter"
            ) { conversation in
                guard conversation.layout.hasSequencedCapabilities else {
                    throw SkippedCase("CAP_UPDATE has no sequence numbers in this release")
                }
                let link = try await forwards(conversation, true) { try $0.linkState($1, sequence: 50) }
                guard case .passed = link else { return link }
                return try await forwards(conversation, true) { script, _ in
                    try script.capabilities([(PacketScript.privateCapability, 1)], sequence: 0)
                }
            },
            ConformanceCase(
                .sequence, 7, ["CL-22"], sent: "the same FULL_TOP_UPDATE twice", expected: "the target forwards it once"
            ) { conversation in
                let own = conversation.targetNode
                return try await forwardsOnce(conversation) { try $0.topology(neighbours: [own, $1]) }
            },
            ConformanceCase(
                .sequence, 8, ["CL-23", "RX-11"],
                sent: "LS_UPDATE with the number 2147483647, then one with the number 0 and a later time",
                expected: "the target forwards the second one, so a high number does not block a node"
            ) { conversation in
                let link = conversation.second.id
                try await conversation.reactions(
                    to: try conversation.first.make { try $0.linkState(link, sequence: .max) })
                return try await forwards(conversation, true) { try $0.linkState($1, sequence: 0) }
            },
        ]
    }

    /// Sends an update from the first node, and checks whether the target forwards it to the second node.
    /// - Parameter packet: builds the update. Its second parameter is the id of the second node.
    static func forwards(
        _ conversation: Conversation, _ expected: Bool, _ packet: (inout PacketScript, Int32) throws -> [UInt8]
    ) async throws -> ConformanceVerdict {
        let count = try await copies(conversation, 1, packet)
        return .check((count > 0) == expected, count > 0 ? "forwarded" : "not forwarded")
    }

    private static func forwardsOnce(
        _ conversation: Conversation, _ packet: (inout PacketScript, Int32) throws -> [UInt8]
    ) async throws -> ConformanceVerdict {
        let count = try await copies(conversation, 2, packet)
        return .check(count == 1, "forwarded \(count) times")
    }

    /// Sends the same update `times` times from the first node. Returns how often the second node receives it.
    private static func copies(
        _ conversation: Conversation, _ times: Int, _ packet: (inout PacketScript, Int32) throws -> [UInt8]
    ) async throws -> Int {
        try conversation.requireSecondNode()
        let (first, second) = (conversation.first, conversation.second)
        let packet = try first.make { try packet(&$0, second.id) }
        let count = second.log.count
        for _ in 0..<times { try await first.send(packet) }
        _ = try await conversation.settle()
        return second.log.packets(after: count).count { $0.floodSource == first.id }
    }
}
