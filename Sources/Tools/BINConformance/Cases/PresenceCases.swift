import BINMessages

// These test cases need full-sharing mode. They request a sync to see whether the target stored a document.

extension ConformanceCase {
    static var presenceCases: [ConformanceCase] {
        [
            ConformanceCase(
                .presence, 1, ["CL-80", "PR-7"], sent: "a publish for an event that the target shares",
                expected: "the next sync contains the document"
            ) { try await stores($0, ["<presence/>"]) { [try $0.publish(expires: 600)] } },
            ConformanceCase(
                .presence, 2, ["PR-7"], sent: "a publish, then its end",
                expected: "the next sync does not contain the document"
            ) { try await stores($0, []) { [try $0.publish(expires: 600), try $0.publish(expires: 0)] } },
            ConformanceCase(
                .presence, 3, ["PR-7"], sent: "a publish for an unknown event",
                expected: "the next sync does not contain the document"
            ) { try await stores($0, []) { [try $0.publish(expires: 600, of: "conformance-none")] } },
            ConformanceCase(
                .presence, 4, ["CL-19", "RX-8"], sent: "a publish with an unknown node as its source",
                expected: "the next sync does not contain the document"
            ) { try await stores($0, []) { [try $0.publish(expires: 600, from: 30_000)] } },
        ]
    }

    /// Sends packets about a new presentity, and checks its documents in the next sync.
    /// - Parameter expected: the bodies of all expected documents.
    private static func stores(
        _ conversation: Conversation, _ expected: [String], _ packets: (PresenceMessages) throws -> [[UInt8]]
    ) async throws -> ConformanceVerdict {
        let capability = "presence"
        try conversation.requireVisibleData(of: capability)
        let presentity = try PresenceMessages(conversation, try await conversation.data(of: capability))
        try await conversation.deliver(try packets(presentity))
        let seen = try presentity.documents(in: try await conversation.data(of: capability))
        return .check(seen == expected, seen.isEmpty ? "not in the sync" : seen.joined(separator: ", "))
    }
}

private struct PresenceMessages {
    private let user: String
    private let event: String
    private let now: Int32
    private let messages: ModuleMessages<PresenceLayout>

    /// - Parameter sync: a sync from the target. The name of a shared event package is taken from it.
    init(_ conversation: Conversation, _ sync: [ReceivedPacket]) throws {
        messages = try ModuleMessages(conversation)
        user = conversation.uniqueName()
        now = Int32(clamping: conversation.target.unixTime())
        guard let (chunk, packet) = try messages.chunks(PresenceSyncChunk.self, in: sync).first else {
            throw SkippedCase("the sync is empty, so the runner knows no shared event")
        }
        event = packet.text(chunk.content.event)
    }

    /// - Parameter expires: the remaining lifetime in seconds; 0 ends the previous publication.
    func publish(expires: Int32, of other: String? = nil, from source: Int32? = nil) throws -> [UInt8] {
        var message = PresencePublish()
        var texts = TextArena()
        // A missing string is sent as one space (PR-2).
        let missing = texts.add(" ")
        message.content.user = texts.add(user)
        message.content.domain = texts.add("192.0.2.1")
        message.content.event = texts.add(other ?? event)
        message.content.oldETag = expires == 0 ? texts.add("a.\(user)") : missing
        message.content.newETag = texts.add(expires == 0 ? "" : "a.\(user)")
        message.content.expires = expires
        message.content.receivedTime = now
        message.content.sender = missing
        message.content.extraHeaders = missing
        message.content.sphere = missing
        message.content.body = texts.add(expires == 0 ? "" : "<presence/>")
        return try messages.packet(message, texts, from: source)
    }

    func documents(in sync: [ReceivedPacket]) throws -> [String] {
        try messages.chunks(PresenceSyncChunk.self, in: sync).compactMap { chunk, packet in
            packet.text(chunk.content.user) == user ? packet.text(chunk.content.body) : nil
        }
    }
}
