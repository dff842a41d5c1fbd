import BINMessages
import BINWire

extension ConformanceCase {
    static var donorCases: [ConformanceCase] {
        [
            ConformanceCase(
                .donor, 1, ["CL-53", "CL-55"],
                sent: "SYNC_REQ for each capability that the target announced with state 1",
                expected: "SYNC packets and SYNC_END, all in the sync version of the release"
            ) { conversation in
                let version = conversation.layout.syncVersion
                return try await checkSyncs(conversation) { packets in
                    let wrong = packets.first { $0.header.version != version }
                    return .check(
                        wrong == nil,
                        wrong.map { "\($0.name) with version \($0.header.version)" }
                            ?? "\(packets.count - 1) SYNC and SYNC_END")
                }
            },
            ConformanceCase(
                .donor, 2, ["CL-56"], sent: "SYNC_REQ for each capability that the target announced with state 1",
                expected: "the total in SYNC_END is the number of chunks"
            ) { conversation in
                try conversation.requireTotalsOfSyncs()
                return try await checkSyncs(conversation) { packets in
                    let count = try packets.reduce(0) { $0 + (try $1.syncChunks().count) }
                    let total = packets.last?.message(SyncEnd.self)?.chunkCount ?? -1
                    return .check(total == count, "\(count) chunks, total \(total)")
                }
            },
            ConformanceCase(
                .donor, 3, ["CL-59", "CL-60", "RX-20"],
                sent: "SYNC_REQ for each capability that the target announced with state 1",
                expected: "every chunk can be read to its last byte in the layout of the release"
            ) { conversation in
                try await checkSyncs(conversation) { packets in
                    var interpreter = Interpreter(release: conversation.target.release)
                    var description = PacketDescription()
                    for packet in packets {
                        interpreter.interpret(
                            packet.bytes.span.bytes, packet.header, from: .unspecified, into: &description)
                        guard let failure = description.failure else { continue }
                        if case .undeclaredCapability = failure.reason {
                            return .passed("not checked, because the specification does not describe the capability")
                        }
                        return .failed("\(packet.name): \(failure.reason) at \(failure.offset)")
                    }
                    return .passed("\(packets.count) packets read")
                }
            },
            ConformanceCase(
                .donor, 4, ["FR-26", "FR-27"],
                sent: "SYNC_REQ for each capability that the target announced with state 1",
                expected: "no packet is longer than the largest size of the series"
            ) { conversation in
                try await checkSyncs(conversation) { packets in
                    let longest = packets.map(\.bytes.count).max() ?? 0
                    return .check(longest <= conversation.target.maximumLength, "at most \(longest) bytes")
                }
            },
            ConformanceCase(
                .donor, 5, ["CL-50"], sent: "SYNC_REQ for an unknown capability",
                expected: "no sync, and the target still answers PING"
            ) { try await refusesSync($0, of: ["conformance-none"]) },
            ConformanceCase(
                .donor, 6, ["CL-54", "RX-13"], sent: "SYNC_REQ for a capability that the target announced with state 0",
                expected: "no sync, because only a synced node may be a donor"
            ) { conversation in
                let pending = conversation.capabilities.filter { $0.value == 0 }.keys.sorted()
                guard let capability = pending.first else {
                    throw SkippedCase("the target announced no capability with state 0")
                }
                return try await refusesSync(conversation, of: [capability])
            },
        ]
    }

    static var hostileRequestCases: [ConformanceCase] {
        [
            ConformanceCase(
                .robustness, 20, ["CL-82"], sent: "SYNC_REQ for each capability of the target that has no sync",
                expected: "no sync, and the target still answers PING"
            ) { conversation in
                let names = conversation.capabilities.keys.filter {
                    Catalogue.declared.hasSync(capability: $0, in: conversation.target.release) == false
                }
                guard !names.isEmpty else { throw SkippedCase("the target announced no such capability") }
                return try await refusesSync(conversation, of: names.sorted())
            }
        ]
    }

    /// Requests a sync of each capability that the target announced as synced. `judge` checks the packets of each sync.
    private static func checkSyncs(
        _ conversation: Conversation, _ judge: ([ReceivedPacket]) throws -> ConformanceVerdict
    ) async throws -> ConformanceVerdict {
        let capabilities = conversation.syncable(state: 1)
        guard !capabilities.isEmpty else {
            throw SkippedCase("the target announced no capability with state 1 that has a sync")
        }
        var seen: [String] = []
        for capability in capabilities {
            let verdict = try judge(try await conversation.data(of: capability))
            guard case .passed(let text) = verdict else { return .failed("\(capability): \(verdict.detail)") }
            seen.append("\(capability): \(text)")
        }
        return .passed(seen.joined(separator: "; "))
    }

    private static func refusesSync(
        _ conversation: Conversation, of capabilities: [String]
    ) async throws -> ConformanceVerdict {
        let own = conversation.targetNode
        for capability in capabilities {
            let request = try conversation.first.make { try $0.syncRequest(capability, to: own) }
            let seen = try await conversation.reactions(to: request)
            guard seen.isAnswered else { return .failed("\(capability): no PONG") }
            guard !seen.first.contains(where: { $0.isSync(of: capability) }) else {
                return .failed("a sync of \(capability)")
            }
        }
        return .passed("nothing for \(capabilities.joined(separator: ", "))")
    }
}
