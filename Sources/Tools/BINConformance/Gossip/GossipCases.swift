import BINMessages
import BINWire

// To find out what the target knows about a member, these test cases request a DIGEST.

extension ConformanceCase {
    static var gossipCases: [ConformanceCase] { exchangeCases + updateCases + detectionCases + refusalCases }

    private static var exchangeCases: [ConformanceCase] {
        [
            ConformanceCase(
                gossip: 1, ["GS-14"], sent: "SUMMARY with sums that differ from those of the target",
                expected: "DIGEST with the target and the sender"
            ) { conversation in
                let known = try await conversation.digest()
                return .check(
                    [conversation.targetNode, conversation.node].allSatisfy { known?[$0] != nil },
                    known.map { "DIGEST with nodes \($0.keys.sorted())" } ?? "no DIGEST")
            },
            ConformanceCase(
                gossip: 2, ["GS-15", "GS-19"], sent: "DIGEST of the whole range, without any member",
                expected: "DELTA with the state of the target, including its `url`"
            ) { conversation in
                var digest = GossipDigest()
                digest.ranges = [GossipRange()]
                return try await answersWithState(conversation, digest)
            },
            ConformanceCase(
                gossip: 3, ["GS-16"], sent: "DELTA that requests the state of the target",
                expected: "DELTA with the state and without requests"
            ) { conversation in
                var delta = GossipDelta()
                var request = GossipKnowledge()
                request.node = conversation.targetNode
                delta.wants = [request]
                return try await answersWithState(conversation, delta)
            },
            ConformanceCase(
                gossip: 4, ["GS-18"], sent: "nothing", expected: "the target starts an exchange within ten rounds"
            ) { conversation in
                let (start, log, patience) = (ContinuousClock.now, conversation.log, conversation.target.patience)
                let time = try await log.first(after: log.count, within: patience) {
                    $0.message(GossipSummary.self, in: .a) == nil ? nil : $0.time
                }
                guard let time else { return .failed("no SUMMARY within \(patience)") }
                return .passed("SUMMARY after \(Int((time - start) / .milliseconds(1))) ms")
            },
            ConformanceCase(
                gossip: 5, ["GS-3"], sent: "SUMMARY of an unknown node, as a datagram",
                expected: "at most one datagram of at most 1,400 bytes"
            ) { conversation in
                let (count, stranger) = (conversation.log.count, conversation.newMember())
                var texts = TextArena()
                let summary = conversation.differingSummary(&texts)
                try await conversation.send(try conversation.packet(summary, texts, from: stranger))
                try await Task.sleep(for: .seconds(1))
                let sizes = conversation.log.packets(after: count).filter { $0.routing?.destination == stranger }
                    .map(\.bytes.count)
                return .check(sizes.count <= 1 && sizes.allSatisfy { $0 <= 1400 }, "datagrams of \(sizes) bytes")
            },
        ]
    }

    /// Sends a message, and expects that the target answers with its own state.
    private static func answersWithState<Body: Message>(
        _ conversation: GossipConversation, _ message: Body
    ) async throws -> ConformanceVerdict where Body.Layout == GossipLayout {
        let own = conversation.targetNode
        let answer = try await conversation.send(message) { packet in
            packet.message(GossipDelta.self, in: .a).flatMap { delta in
                // Skips pushes, which contain only the last changes (GS-49).
                delta.news.first { $0.knowledge.node == own && $0.base == 0 }.map { (packet, $0, delta.wants.count) }
            }
        }
        guard let (packet, update, requests) = answer else { return .failed("no DELTA with the state of node \(own)") }
        guard let url = update.entries.first(where: { packet.text($0.key) == "url" }) else {
            return .failed("a state without `url`")
        }
        return .check(
            requests == 0, "url \(packet.text(url.value)), version \(update.knowledge.version), \(requests) requests")
    }

    private static var updateCases: [ConformanceCase] {
        [
            ConformanceCase(
                gossip: 6, ["GS-5"],
                sent:
                    "updates about a member: incarnation 2, alive; incarnation 1, down; incarnation 2, suspected; a new generation",
                expected: "the target accepts all except the second"
            ) { conversation in
                let expected = ["+0 2 0", "+0 2 0", "+0 2 1", "+1 0 0"]
                var seen: [String] = []
                // The member never answers, so after some seconds the target suspects it by itself. That spoils a slow try.
                for _ in 0..<3 where seen != expected { seen = try await standings(conversation, expecting: expected) }
                return .check(seen == expected, "generation, incarnation, status: \(seen.joined(separator: ", "))")
            },
            ConformanceCase(
                gossip: 7, ["GS-10"],
                sent: "an update from version 5 on about a member that the target knows at version 1",
                expected: "the target ignores it"
            ) { conversation in
                try await version(conversation, 1) { node, texts in
                    conversation.update(of: node, version: 7, base: 5, [(7, "k", "v")], &texts)
                }
            },
            ConformanceCase(
                gossip: 8, ["GS-10"],
                sent: "an update from version 1 on about a member that the target knows at version 1",
                expected: "the target accepts it"
            ) { conversation in
                try await version(conversation, 3) { node, texts in
                    conversation.update(of: node, version: 3, base: 1, [(2, "a", "1"), (3, "b", "2")], &texts)
                }
            },
            ConformanceCase(
                gossip: 9, ["GS-12"],
                sent: "the complete state of a member that the target knows at version 1, with `base` 0 and `floor` 8",
                expected: "the target accepts it"
            ) { conversation in
                try await version(conversation, 9) { node, texts in
                    conversation.update(of: node, version: 9, base: 0, floor: 8, [(9, "k", "v")], &texts)
                }
            },
            ConformanceCase(
                gossip: 10, ["GS-7"], sent: "an update about a member whose start time is two years in the future",
                expected: "the target ignores it"
            ) { conversation in
                try await ignores(conversation) { delta, texts in
                    var delta = delta
                    delta.news[0].knowledge.generation &+= 63_072_000
                    return [try conversation.packet(delta, texts)]
                }
            },
            ConformanceCase(
                gossip: 11, ["GS-38"], sent: "updates about two members, one of them with a key of 200 bytes",
                expected: "the target accepts only the other one"
            ) { conversation in
                let (invalid, valid) = (conversation.newMember(), conversation.newMember())
                let known = try await known(conversation, valid) { texts in
                    let key = String(repeating: "k", count: 200)
                    return [
                        conversation.update(of: invalid, version: 1, [(1, key, "v")], &texts),
                        conversation.update(of: valid, version: 1, [(1, "k", "v")], &texts),
                    ]
                }
                guard known != nil else { return .failed("neither member is known") }
                let isKnown = try await conversation.digest()?[invalid] != nil
                return .check(!isKnown, isKnown ? "both members are known" : "one member is known")
            },
        ]
    }

    /// Sends four standings of a new member, and returns what the target knows after each, up to the first surprise.
    private static func standings(
        _ conversation: GossipConversation, expecting expected: [String]
    ) async throws -> [String] {
        let node = conversation.newMember()
        let updates: [(incarnation: Int32, status: Int32, later: Int32)] = [(2, 0, 0), (1, 2, 0), (2, 1, 0), (0, 0, 1)]
        func text(_ known: GossipKnowledge) -> String {
            "+\(known.generation &- conversation.generation) \(known.incarnation) \(known.status)"
        }
        var seen: [String] = []
        for (update, wanted) in zip(updates, expected) where expected.starts(with: seen) {
            let known = try await known(conversation, node, until: { text($0) == wanted }) { texts in
                [
                    conversation.update(
                        of: node, version: 1, incarnation: update.incarnation, status: update.status,
                        later: update.later, [(1, "url", "bin:192.0.2.1:1")], &texts)
                ]
            }
            seen.append(known.map(text) ?? "unknown")
        }
        return seen
    }

    /// Sends updates, and returns what the target then knows about a member. Repeats the question for a while, because it
    /// is a datagram and may overtake the updates on TCP.
    private static func known(
        _ conversation: GossipConversation, _ node: Int32, until isExpected: (GossipKnowledge) -> Bool = { _ in true },
        _ updates: (inout TextArena) -> [GossipNews]
    ) async throws -> GossipKnowledge? {
        var delta = GossipDelta()
        var texts = TextArena()
        delta.news = updates(&texts)
        try await conversation.send(try conversation.packet(delta, texts), overTCP: true)
        let end = ContinuousClock.now + conversation.target.promptness
        while true {
            try await Task.sleep(for: .milliseconds(100))
            let known = try await conversation.digest()?[node]
            if known.map(isExpected) == true || ContinuousClock.now > end { return known }
        }
    }

    /// Introduces a member at version 1 and sends `update`. Expects that the target then knows version `expected`.
    private static func version(
        _ conversation: GossipConversation, _ expected: Int32, _ update: (Int32, inout TextArena) -> GossipNews
    ) async throws -> ConformanceVerdict {
        let node = conversation.newMember()
        let first = try await known(conversation, node) { texts in
            [conversation.update(of: node, version: 1, [(1, "k", "v")], &texts)]
        }
        guard first?.version == 1 else { return .failed("the target does not know the member") }
        let known = try await known(conversation, node, until: { $0.version == expected }) { [update(node, &$0)] }
        return .check(known?.version == expected, "version \(known?.version ?? 0)")
    }

    private static var detectionCases: [ConformanceCase] {
        [
            ConformanceCase(
                gossip: 12, ["GS-26"], sent: "HEARTBEAT_REQ",
                expected: "HEARTBEAT with the number of the request and the generation of the target"
            ) { conversation in
                let own = try await targetState(conversation)
                let heartbeat = try await heartbeat(conversation, own, status: 0)
                return .check(
                    heartbeat?.generation == own.generation,
                    heartbeat.map { "HEARTBEAT with generation \($0.generation)" } ?? "no HEARTBEAT")
            },
            ConformanceCase(
                gossip: 13, ["GS-6", "GS-26"], sent: "HEARTBEAT_REQ that calls the target suspected",
                expected: "HEARTBEAT with the next incarnation"
            ) { conversation in
                let own = try await targetState(conversation)
                let incarnation = try await heartbeat(conversation, own, status: 1)?.incarnation ?? -1
                return .check(
                    incarnation == own.incarnation + 1, "incarnation \(own.incarnation), then \(incarnation)")
            },
            ConformanceCase(
                gossip: 14, ["GS-6", "GS-8"], sent: "DELTA that calls the target down",
                expected: "the target is alive in the next incarnation"
            ) { conversation in
                let before = try await targetState(conversation)
                let after = try await known(
                    conversation, before.node, until: { $0.incarnation > before.incarnation }
                ) { _ in
                    var update = GossipNews()
                    update.knowledge = before
                    update.knowledge.status = 2
                    update.base = before.version
                    return [update]
                }
                guard let after else { return .failed("no DIGEST") }
                return .check(
                    after.incarnation > before.incarnation && after.status == 0,
                    "incarnation \(before.incarnation), then \(after.incarnation) with status \(after.status)")
            },
            ConformanceCase(
                gossip: 15, ["GS-24"], sent: "PROBE_REQ for the sender itself",
                expected: "HEARTBEAT_REQ, and after its answer PROBE_RESULT: reached"
            ) { conversation in
                var result = try await probe(conversation, conversation.node)
                // On a busy machine, the first answer may be late.
                for _ in 0..<2 where result?.isReached != 1 {
                    result = try await probe(conversation, conversation.node)
                }
                return .check(
                    result?.isReached == 1 && result?.generation == conversation.generation,
                    result.map { $0.isReached == 1 ? "reached" : "not reached" } ?? "no PROBE_RESULT")
            },
            ConformanceCase(
                gossip: 16, ["GS-24"], sent: "PROBE_REQ for a member that does not run",
                expected: "PROBE_RESULT: not reached"
            ) { conversation in
                let node = conversation.newMember()
                // No program listens on port 9, so the target cannot reach this member.
                let url = "bin:\(conversation.target.host):9"
                let known = try await known(conversation, node) { texts in
                    [conversation.update(of: node, version: 1, [(1, "url", url)], &texts)]
                }
                guard known != nil else { return .failed("the target does not know the member") }
                let result = try await probe(conversation, node)
                return .check(
                    result?.isReached == 0,
                    result.map { $0.isReached == 0 ? "not reached" : "reached" } ?? "no PROBE_RESULT")
            },
        ]
    }

    /// Returns the state that the target reports about itself.
    private static func targetState(_ conversation: GossipConversation) async throws -> GossipKnowledge {
        guard let own = try await conversation.digest()?[conversation.targetNode] else {
            throw ConformanceFault(description: "no DIGEST with the target")
        }
        return own
    }

    private static func heartbeat(
        _ conversation: GossipConversation, _ known: GossipKnowledge, status: Int32
    ) async throws -> Heartbeat? {
        var request = HeartbeatRequest()
        request.sequence = conversation.nextSequence()
        request.generation = known.generation
        request.incarnation = known.incarnation
        request.status = status
        return try await conversation.send(request) { packet in
            packet.message(Heartbeat.self, in: .a).flatMap { $0.sequence == request.sequence ? $0 : nil }
        }
    }

    private static func probe(_ conversation: GossipConversation, _ node: Int32) async throws -> ProbeResult? {
        var request = ProbeRequest()
        request.sequence = conversation.nextSequence()
        request.node = node
        return try await conversation.send(request) { packet in
            packet.message(ProbeResult.self, in: .a).flatMap { $0.sequence == request.sequence ? $0 : nil }
        }
    }
}
