import BINMessages
import BINWire

extension ConformanceCase {
    static var linkCases: [ConformanceCase] {
        [
            ConformanceCase(
                .link, 1, ["CL-75"], sent: "up to three PINGs", expected: "PONG within a second"
            ) { conversation in
                let first = conversation.first
                var seen = ""
                // Tries three times, because a busy machine may delay an answer.
                for _ in 0..<3 {
                    let start = ContinuousClock.now
                    let time = try await first.send(try first.make { try $0.ping() }) {
                        $0.message(Pong.self) == nil ? nil : $0.time
                    }
                    guard let time else { return .failed("nothing in time") }
                    seen = "PONG after \(Int((time - start) / .milliseconds(1))) ms"
                    if time - start < .seconds(1) { return .passed(seen) }
                }
                return .failed(seen)
            },
            ConformanceCase(
                .link, 2, ["CL-75"], sent: "PING without a request for the node list", expected: "PONG without nodes"
            ) { conversation in
                guard let list = try await conversation.first.ping() else { return .failed("nothing in time") }
                return .check(list.isEmpty, "PONG with \(list.count) nodes")
            },
            ConformanceCase(
                .link, 3, ["CL-75"], sent: "PING that requests the node list",
                expected: "PONG with the second node, but without the target and the sender of the PING"
            ) { conversation in
                try conversation.requireSecondNode()
                guard let list = try await conversation.first.ping(list: true) else {
                    return .failed("no PONG with nodes in time")
                }
                return .check(
                    list.contains(conversation.second.id) && !list.contains(conversation.first.id)
                        && !list.contains(conversation.targetNode), "the list is \(list.sorted())")
            },
            ConformanceCase(
                .link, 4, ["CL-75"], sent: "nothing", expected: "PING of the target within two ping intervals"
            ) { conversation in
                let (start, log, patience) = (ContinuousClock.now, conversation.first.log, conversation.target.patience)
                let time = try await log.first(after: log.count, within: patience) {
                    $0.message(Ping.self) == nil ? nil : $0.time
                }
                guard let time else {
                    try conversation.requirePings()
                    return .failed("no PING within \(patience)")
                }
                return .passed("PING after \(Int((time - start) / .milliseconds(1))) ms")
            },
            ConformanceCase(
                .link, 5, ["CL-19", "RX-8"], sent: "PING of another cluster", expected: "no answer"
            ) { conversation in
                try await ignoresPing(conversation) { try $0.ping(cluster: conversation.target.cluster &+ 1) }
            },
            ConformanceCase(
                .link, 6, ["CL-19", "RX-24"], sent: "PING with the target as its source", expected: "no answer"
            ) { conversation in
                try await ignoresPing(conversation) { try $0.ping(from: conversation.targetNode) }
            },
            ConformanceCase(
                .link, 7, ["CL-19", "RX-8"], sent: "PING of a member from an address that belongs to no member",
                expected: "the member receives no answer"
            ) { conversation in
                let first = conversation.first
                let connection = try await first.connect(from: try conversation.foreignAddress)
                let count = first.log.count
                try await connection.write(try first.make { try $0.ping() })
                let pong = try await first.log.first(after: count, within: .seconds(1)) { $0.message(Pong.self) }
                connection.close()
                return .check(pong == nil, pong == nil ? "nothing within 1 s" : "PONG")
            },
            ConformanceCase(
                .link, 8, ["CL-16", "CL-75"], sent: "UNKNOWN_ID of a member",
                expected: "NODE_DESCRIPTION of the target with its URL and the path [target], then PING"
            ) { conversation in
                let first = conversation.first
                let count = first.log.count
                let answer = try await first.send(try first.make { try $0.unknownID() }) { packet in
                    packet.message(NodeDescription.self).map {
                        (path: $0.path.nodes, url: packet.text($0.properties.url))
                    }
                }
                if answer == nil, conversation.target.level == .minimum {
                    return .skipped("the target does not describe itself, so it needs a row in the tables of its peers")
                }
                guard let answer else { return .failed("no NODE_DESCRIPTION in time") }
                guard answer.path == [conversation.targetNode] else { return .failed("the path is \(answer.path)") }
                guard (try? BINEndpoint(parsing: answer.url)) != nil else {
                    return .failed("the URL is '\(answer.url)'")
                }
                let ping = try await first.log.first(after: count, within: conversation.target.patience) {
                    $0.message(Ping.self)
                }
                return .check(ping != nil, "NODE_DESCRIPTION with \(answer.url), \(ping == nil ? "no " : "")PING")
            },
            ConformanceCase(
                .link, 9, ["CL-31", "CL-75"], sent: "no PONG to any PING",
                expected: "the second node receives LS_UPDATE: the link is down, with the path [target]"
            ) { conversation in
                try conversation.requireSecondNode()
                let update = try await silenceFirstNode(conversation)
                conversation.first.answerPings(true)
                try await conversation.reviveLink()
                guard let update else {
                    try conversation.requirePings()
                    return .failed("no LS_UPDATE within \(conversation.target.patience)")
                }
                return .check(
                    update.path.nodes == [conversation.targetNode],
                    "LS_UPDATE with number \(update.sequence) and path \(update.path.nodes)")
            },
            ConformanceCase(
                .link, 10, ["CL-30"], sent: "no PONG until the target reports the link as down, then PONGs again",
                expected: "LS_UPDATE to the second node: the link is up; FULL_TOP_UPDATE to the first node"
            ) { conversation in
                try conversation.requireSecondNode()
                let isDown = try await silenceFirstNode(conversation) != nil
                conversation.first.answerPings(true)
                guard isDown else {
                    try conversation.requirePings()
                    return .failed("the link does not go down")
                }
                async let isUp = linkReport(conversation, isUp: true) != nil
                let topology = try await conversation.reviveLink()
                guard try await isUp else { return .failed("no LS_UPDATE with state 0") }
                return .check(topology != nil, "LS_UPDATE, \(topology == nil ? "no " : "")FULL_TOP_UPDATE")
            },
            ConformanceCase(
                .link, 11, ["CL-77", "CL-9"], sent: "CAP_UPDATE that requests a reply",
                expected: "CAP_UPDATE that requests no reply"
            ) { conversation in
                if conversation.target.level == .full {
                    try conversation.requireSecondNode()
                } else if conversation.capabilities.isEmpty {
                    return .skipped("the target has no capabilities")
                }
                let first = conversation.first
                // The target may send a request of its own before its reply.
                let reply = try await first.send(
                    try first.make { try $0.capabilities([(PacketScript.privateCapability, 1)], requiresReply: true) }
                ) { $0.message(CapabilityUpdate.self)?.requiresReply == 0 ? true : nil }
                // Even a target without capabilities must send a CAP_UPDATE, because the packet also lists the second
                // node's capability.
                return .check(reply != nil, "\(reply == nil ? "no " : "")CAP_UPDATE with requireReply 0")
            },
            ConformanceCase(
                .link, 12, ["CL-75"], sent: "PONG to a PING that requests the node list",
                expected: "FULL_TOP_UPDATE and CAP_UPDATE of the target"
            ) { conversation in
                let (log, own, target) = (conversation.first.log, conversation.targetNode, conversation.target)
                let firstPing = try await log.first(after: 0, within: target.patience) { $0.message(Ping.self) }
                guard firstPing != nil else { return .failed("no PING within \(target.patience)") }
                guard log.packets().contains(where: { $0.message(Ping.self)?.requestsNodeList == 1 }) else {
                    return .skipped("the link of the target was already up")
                }
                let topology = try await log.first(after: 0, within: target.promptness) {
                    $0.message(FullTopologyUpdate.self)?.origin.source == own ? true : nil
                }
                guard topology != nil else { return .failed("no FULL_TOP_UPDATE in time") }
                let capabilities = try await log.first(after: 0, within: target.promptness) {
                    $0.message(CapabilityUpdate.self)?.origin.source == own ? true : nil
                }
                return .check(capabilities != nil, "FULL_TOP_UPDATE, \(capabilities == nil ? "no " : "")CAP_UPDATE")
            },
        ]
    }

    /// Stops the PONGs of the first node, and returns the target's report that the link is down.
    private static func silenceFirstNode(_ conversation: Conversation) async throws -> LinkStateUpdate? {
        // An earlier case may have reset the link. A PING without a request for nodes shows that it is up again.
        let log = conversation.first.log
        let isUp = try await log.first(after: log.count, within: conversation.target.patience) {
            $0.message(Ping.self)?.requestsNodeList == 0 ? true : nil
        }
        guard isUp != nil else { return nil }
        conversation.first.answerPings(false)
        return try await linkReport(conversation, isUp: false)
    }

    /// Waits for the LS_UPDATE in which the target reports its link to the first node as up or down.
    private static func linkReport(_ conversation: Conversation, isUp: Bool) async throws -> LinkStateUpdate? {
        let (id, own, log) = (conversation.first.id, conversation.targetNode, conversation.second.log)
        return try await log.first(after: log.count, within: conversation.target.patience) { packet in
            guard let update = packet.message(LinkStateUpdate.self), update.origin.source == own,
                update.neighbour == id, (update.state == 0) == isUp
            else { return nil }
            return update
        }
    }

    private static func ignoresPing(
        _ conversation: Conversation, _ packet: (PacketScript) throws -> [UInt8]
    ) async throws -> ConformanceVerdict {
        let first = conversation.first
        var answer: String?
        // A PONG does not name its PING, so the first one may be a late answer to an earlier case.
        for _ in 1...2 {
            answer = try await first.send(try first.make { try packet($0) }, within: .seconds(1)) {
                $0.message(Pong.self) == nil && $0.message(UnknownID.self) == nil ? nil : $0.name
            }
            if answer == nil { break }
        }
        return .check(answer == nil, answer ?? "nothing within 1 s")
    }
}
