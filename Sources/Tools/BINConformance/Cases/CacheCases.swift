import BINMessages

// These test cases request a sync to see whether the target stored a key.

extension ConformanceCase {
    static var cacheCases: [ConformanceCase] {
        [
            ConformanceCase(
                .cache, 1, ["CL-80", "CD-4"], sent: "an insert into a replicated collection, for 600 s",
                expected: "the next sync contains the key with its value and the remaining time"
            ) { try await stores($0, ["one for 1 to 600 s"]) { [try $0.insert("one", expires: 600)] } },
            ConformanceCase(
                .cache, 2, ["CD-4"], sent: "an insert that never expires",
                expected: "the next sync contains the key without an expiry"
            ) { try await stores($0, ["one for ever"]) { [try $0.insert("one", expires: 0)] } },
            ConformanceCase(
                .cache, 3, ["CD-4"], sent: "two inserts of a key with different values",
                expected: "the next sync contains the key once, with the second value"
            ) {
                try await stores($0, ["two for ever"]) {
                    [try $0.insert("one", expires: 600), try $0.insert("two", expires: 0)]
                }
            },
            ConformanceCase(
                .cache, 4, ["CD-4"], sent: "an insert, then a remove",
                expected: "the next sync does not contain the key"
            ) { try await stores($0, []) { [try $0.insert("one", expires: 600), try $0.remove()] } },
            ConformanceCase(
                .cache, 5, ["CL-19", "RX-8"], sent: "an insert with an unknown node as its source",
                expected: "the next sync does not contain the key"
            ) { try await stores($0, []) { [try $0.insert("one", expires: 600, from: 30_000)] } },
            ConformanceCase(
                .cache, 6, ["CD-4"], sent: "an insert into an unknown collection",
                expected: "the next sync does not contain the key"
            ) { try await stores($0, []) { [try $0.insert("one", expires: 600, into: "conformance-none")] } },
            ConformanceCase(
                .cache, 7, ["CD-4"], sent: "an insert for one second, and the sync request 3 s later",
                expected: "the sync does not contain the key"
            ) { try await stores($0, [], after: .seconds(3)) { [try $0.insert("one", expires: 1)] } },
        ]
    }

    /// Sends packets about a new key, and checks the entries of this key in the next sync.
    /// - Parameter expected: the expected entries, written as `value for lifetime`.
    private static func stores(
        _ conversation: Conversation, _ expected: [String], after delay: Duration = .zero,
        _ packets: (CacheMessages) throws -> [[UInt8]]
    ) async throws -> ConformanceVerdict {
        let capability = "cachedb-local-repl"
        try conversation.requireVisibleData(of: capability)
        let key = try CacheMessages(conversation, try await conversation.data(of: capability))
        try await conversation.deliver(try packets(key))
        try await Task.sleep(for: delay)
        let seen = try key.entries(in: try await conversation.data(of: capability))
        return .check(seen == expected, seen.isEmpty ? "not in the sync" : seen.joined(separator: ", "))
    }
}

private struct CacheMessages {
    private let key: String
    private let collection: String
    private let messages: ModuleMessages<CachedbLocalLayout>

    /// - Parameter sync: a sync from the target. The name of a replicated collection is taken from it.
    init(_ conversation: Conversation, _ sync: [ReceivedPacket]) throws {
        messages = try ModuleMessages(conversation)
        key = conversation.uniqueName()
        if let (chunk, packet) = try messages.chunks(CacheSyncChunk.self, in: sync).first {
            collection = packet.text(chunk.collection)
        } else if conversation.target.release < Release(3, 3, 0) {
            // Before 3.3, every collection is replicated, and the collection `default` always exists.
            collection = "default"
        } else {
            throw SkippedCase("the sync is empty, so the runner knows no replicated collection")
        }
    }

    func insert(
        _ value: String, expires: Int32, into other: String? = nil, from source: Int32? = nil
    ) throws -> [UInt8] {
        var message = CacheInsert()
        var texts = TextArena()
        message.collection = texts.add(other ?? collection)
        message.key = texts.add(key)
        message.value = texts.add(value)
        message.expires = expires
        return try messages.packet(message, texts, from: source)
    }

    func remove() throws -> [UInt8] {
        var message = CacheRemove()
        var texts = TextArena()
        message.collection = texts.add(collection)
        message.key = texts.add(key)
        return try messages.packet(message, texts)
    }

    func entries(in sync: [ReceivedPacket]) throws -> [String] {
        try messages.chunks(CacheSyncChunk.self, in: sync).compactMap { chunk, packet in
            guard packet.text(chunk.key) == key else { return nil }
            // In layout A, the expiry is relative to the start of the sender (CD-1). The runner does not know that
            // time, so it accepts any expiry.
            let isRemaining = messages.layout == .a || (1...600).contains(chunk.expires)
            let time = chunk.expires == 0 ? "ever" : isRemaining ? "1 to 600 s" : "\(chunk.expires) s"
            return "\(packet.text(chunk.value)) for \(time)"
        }
    }
}
