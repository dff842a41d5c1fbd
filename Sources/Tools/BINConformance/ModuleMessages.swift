import BINMessages
import BINWire

/// Writes and reads the messages of one module in the layout of the target's release.
struct ModuleMessages<Layout: WireLayout> {
    let layout: Layout
    private let routing: Routing
    private let hasSizedChunks: Bool

    init(_ conversation: Conversation) throws {
        let target = conversation.target
        guard let layout = Layout.allCases.first(where: { $0.releases.contains(target.release) }) else {
            throw SkippedCase("this release has no such messages")
        }
        self.layout = layout
        hasSizedChunks = conversation.layout.syncVersion != 1
        routing = Routing(
            cluster: target.cluster, source: conversation.first.id, destination: conversation.targetNode)
    }

    func packet<Body: Message>(
        _ message: Body, _ texts: TextArena, from source: Int32? = nil
    ) throws -> [UInt8] where Body.Layout == Layout {
        var routing = routing
        if let source { routing.source = source }
        return try message.packet(texts, in: layout, routing)
    }

    /// Returns the messages in the chunks of a sync, each with the packet that contains its strings.
    func chunks<Chunk: Message>(
        _ type: Chunk.Type, in sync: [ReceivedPacket]
    ) throws -> [(chunk: Chunk, packet: ReceivedPacket)] where Chunk.Layout == Layout {
        guard hasSizedChunks else { throw SkippedCase("the chunks of this release have no sizes") }
        return try sync.flatMap { packet in
            try packet.syncChunks().filter { !$0.isEmpty }.map { range in
                (try Chunk(decoding: packet.bytes.span.bytes, range: range, in: layout), packet)
            }
        }
    }
}

extension ReceivedPacket {
    /// Returns the positions of the chunk contents in a SYNC packet; empty for any other packet.
    func syncChunks() throws(WireError) -> [Range<Int>] {
        guard let sync = message(SyncPacket.self) else { return [] }
        let chunks = SyncChunks(bytes.span.bytes, range: sync.chunks.range, isSized: true)
        if let error = chunks.failure { throw error }
        return chunks.contents
    }

    /// Returns whether the packet is a SYNC or SYNC_END of this capability.
    func isSync(of capability: String) -> Bool {
        endedSync == capability || message(SyncPacket.self).map { text($0.capability) } == capability
    }
}

extension Conversation {
    /// Skips the test case unless a sync can show the target's data for this capability.
    func requireVisibleData(of capability: String) throws {
        guard Catalogue.declared.hasSync(capability: capability, in: target.release) != false else {
            throw SkippedCase("\(capability) has no sync in this release, so the runner cannot see the target's data")
        }
        guard capabilities[capability] == 1 else {
            throw SkippedCase(
                "the target did not announce \(capability) with state 1, so the runner cannot see its data")
        }
    }

    /// Requests a sync from the target, and returns its packets up to SYNC_END.
    func data(of capability: String) async throws -> [ReceivedPacket] {
        let (count, own) = (first.log.count, targetNode)
        let end = try await first.send(
            try first.make { try $0.syncRequest(capability, to: own) }, within: target.patience
        ) { $0.endedSync == capability ? true : nil }
        guard end != nil else {
            throw ConformanceFault(description: "no SYNC_END for \(capability) within \(target.patience)")
        }
        return first.log.packets(after: count).filter { $0.isSync(of: capability) }
    }

    /// Sends packets one at a time. Otherwise, parallel workers of the target might reorder them.
    func deliver(_ packets: [[UInt8]]) async throws {
        for packet in packets {
            try await first.send(packet)
            try await first.ping()
        }
        _ = try await settle()
    }
}
