import BINMessages
import BINWire

// These test cases answer sync requests of the target. A successful sync ends the requests for a capability, so most
// cases send an invalid sync or none.

extension ConformanceCase {
    static var requesterCases: [ConformanceCase] {
        [
            ConformanceCase(
                .requester, 1, ["CL-49", "CL-81"],
                sent: "CAP_UPDATE with state 1 for a capability that the target announced with state 0",
                expected: "SYNC_REQ for the capability, in the sync version of the release"
            ) { conversation in
                try await withRequest(conversation) { request, capability in
                    .check(
                        request.header.version == conversation.layout.syncVersion,
                        "SYNC_REQ for \(capability) with version \(request.header.version)")
                }
            },
            ConformanceCase(
                .requester, 2, ["RX-27"],
                sent: "SYNC_END with the total 0 from the second node, although the target asked the first",
                expected: "no CAP_UPDATE with state 1"
            ) { conversation in
                try conversation.requireSecondNode()
                return try await withRequest(conversation) { _, capability in
                    let (second, own) = (conversation.second, conversation.targetNode)
                    let isSynced = try await announcesSync(
                        conversation, capability,
                        after: [try second.make { try $0.syncEnd(capability, total: 0, to: own) }],
                        from: second)
                    if isSynced { conversation.setOpenRequest(nil) }
                    return .check(!isSynced, isSynced ? "CAP_UPDATE with state 1" : "no CAP_UPDATE with state 1")
                }
            },
            ConformanceCase(
                .requester, 3, ["CL-56", "RX-13"], sent: "SYNC_END with the total 1000, without any chunk",
                expected: "no CAP_UPDATE with state 1"
            ) { conversation in
                try conversation.requireTotalsOfSyncs()
                return try await rejectsSync(conversation) { script, capability, own in
                    [try script.syncEnd(capability, total: 1000, to: own)]
                }
            },
            ConformanceCase(
                .requester, 4, ["CL-50", "RX-13"], sent: "nothing more for that sync",
                expected: "another SYNC_REQ for the capability"
            ) { conversation in
                guard let capability = conversation.failedRequest else {
                    throw SkippedCase("no sync of an earlier case failed")
                }
                // Nodes wait 15 s before they ask again.
                let (log, limit) = (conversation.first.log, max(.seconds(25), conversation.target.patience))
                let request = try await log.first(after: log.count, within: limit) {
                    $0.requestedSync == capability ? $0 : nil
                }
                guard let request else { return .failed("no SYNC_REQ within \(limit)") }
                conversation.setOpenRequest(request)
                return .passed("SYNC_REQ for \(capability)")
            },
            ConformanceCase(
                .requester, 5, ["CL-53", "CL-81"], sent: "SYNC_END with the total 0, as from a donor without data",
                expected:
                    "CAP_UPDATE with state 1, or neither this nor another SYNC_REQ if the target never serves syncs (CL-77)"
            ) { conversation in
                try await withRequest(conversation) { _, capability in
                    let (first, own) = (conversation.first, conversation.targetNode)
                    let count = first.log.count
                    conversation.setOpenRequest(nil)
                    let end = try first.make { try $0.syncEnd(capability, total: 0, to: own) }
                    if try await announcesSync(conversation, capability, after: [end], from: first, within: .seconds(3))
                    {
                        return .passed("CAP_UPDATE with \(capability) in state 1")
                    }
                    let isRepeated = try await first.log.first(after: count, within: .seconds(20)) {
                        $0.requestedSync == capability ? true : nil
                    }
                    return .check(
                        isRepeated == nil,
                        isRepeated == nil ? "neither state 1 nor another SYNC_REQ" : "another SYNC_REQ")
                }
            },
        ]
    }

    static var hostileDonorCases: [ConformanceCase] {
        [
            ConformanceCase(
                .robustness, 19, ["RX-6", "RX-13"],
                sent: """
                    for a sync that the target requested: SYNC with chunk sizes that are negative or exceed the packet, then SYNC_END with \
                    their number
                    """,
                expected: "no CAP_UPDATE with state 1, and the target still answers"
            ) { conversation in
                try conversation.requireTotalsOfSyncs()
                return try await rejectsSync(conversation) { script, capability, own in
                    let syncs = try script.brokenSyncs(capability, to: own)
                    return syncs + [try script.syncEnd(capability, total: Int32(syncs.count), to: own)]
                }
            }
        ]
    }

    /// Answers a sync request with invalid data, and expects that the target does not announce itself as synced.
    private static func rejectsSync(
        _ conversation: Conversation, _ packets: (PacketScript, String, Int32) throws -> [[UInt8]]
    ) async throws -> ConformanceVerdict {
        try await withRequest(conversation) { _, capability in
            let (first, own) = (conversation.first, conversation.targetNode)
            conversation.setOpenRequest(nil, failed: capability)
            let packets = try first.make { try packets($0, capability, own) }
            let isSynced = try await announcesSync(conversation, capability, after: packets, from: first)
            return .check(!isSynced, isSynced ? "CAP_UPDATE with state 1" : "no CAP_UPDATE with state 1")
        }
    }

    /// Runs `body` while the target waits for a sync. If no sync request is open, makes the target send one.
    private static func withRequest(
        _ conversation: Conversation, _ body: (ReceivedPacket, String) async throws -> ConformanceVerdict
    ) async throws -> ConformanceVerdict {
        if let request = conversation.openRequest, let capability = request.requestedSync {
            return try await body(request, capability)
        }
        guard let capability = conversation.nextUnsyncedCapability() else {
            throw SkippedCase("the target announced no further capability with state 0")
        }
        let first = conversation.first
        let announcement = try first.make {
            try $0.capabilities([(PacketScript.privateCapability, 1), (capability, 1)])
        }
        let request = try await first.send(announcement) { $0.requestedSync == capability ? $0 : nil }
        guard let request else { return .failed("no SYNC_REQ for \(capability) in time") }
        conversation.setOpenRequest(request)
        return try await body(request, capability)
    }

    /// Sends packets, and returns whether the target then announces the capability as synced.
    private static func announcesSync(
        _ conversation: Conversation, _ capability: String, after packets: [[UInt8]], from sender: ScriptedNode,
        within limit: Duration = .seconds(2)
    ) async throws -> Bool {
        let (log, own) = (conversation.first.log, conversation.targetNode)
        let count = log.count
        for packet in packets { try await sender.send(packet) }
        return try await log.first(after: count, within: limit) { packet in
            packet.message(CapabilityUpdate.self)?.nodes.contains { record in
                record.node == own
                    && record.capabilities.contains { packet.text($0.capability) == capability && $0.state == 1 }
            } == true ? true : nil
        } != nil
    }
}
