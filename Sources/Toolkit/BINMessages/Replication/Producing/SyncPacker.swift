package import BINWire

/// Puts the chunks of one capability into SYNC packets, and ends them with SYNC_END (CL-53 to CL-58).
package struct SyncPacker: ~Copyable, Sendable {
    private(set) var chunkCount = 0

    private let capability: String
    private let dataVersion: Int16
    private let routing: Routing
    private let packetSize: Int
    private let layout: ClustererLayout
    private var writer: PacketWriter
    /// The chunks for the next packet.
    private var chunks: [UInt8] = []
    private var lastSize = 0
    /// The length of a sync packet without chunks, in bytes; 0 before the first chunk.
    private var emptyLength = 0

    package init(
        _ capability: String, dataVersion: Int16, for release: Release, routing: Routing, packetSize: Int = 32768
    ) throws(ProductionFailure) {
        guard let layout = ReplicationLayouts(release).sync else { throw .notInRelease("syncs", release) }
        try ReplicationProducer.check(routing)
        self.capability = capability
        self.dataVersion = dataVersion
        self.routing = routing
        self.packetSize = packetSize
        self.layout = layout
        writer = PacketWriter(maximumLength: ReplicationProducer.maximumLength(release, .v2_3))
    }

    /// Passes the last packet and SYNC_END to `body`.
    package mutating func end(_ body: (RawSpan) -> Void) throws(ProductionFailure) {
        if !chunks.isEmpty { try sendPacket(body) }
        var message = SyncEnd()
        var arena = TextArena()
        message.capability = arena.add(capability)
        message.chunkCount = Int32(clamping: chunkCount)
        try ReplicationProducer.write(&message, in: layout, from: arena, routing: routing, with: &writer)
        chunkCount = 0
        lastSize = 0
        body(writer.bytes)
    }

    /// Adds the content of a chunk, and passes each full packet to `body`.
    package mutating func add(_ content: [UInt8], _ body: (RawSpan) -> Void) throws(ProductionFailure) {
        if emptyLength == 0 {
            try writePacket()
            emptyLength = writer.offset
        }
        let isSized = layout.syncVersion >= 2
        let size = content.count + (isSized ? 8 : 4)
        let capacity = writer.maximumLength - emptyLength
        guard size <= capacity else { throw .packetTooLong(maximum: writer.maximumLength) }
        // The limit applies to the packet without its trailer.
        let isFull = emptyLength - routing.size + chunks.count + lastSize > packetSize
        if !chunks.isEmpty, isFull || chunks.count + size > capacity { try sendPacket(body) }
        unsafe SyncChunks.append(content.span.bytes, isSized: isSized, to: &chunks)
        lastSize = content.count
        chunkCount += 1
    }

    private mutating func sendPacket(_ body: (RawSpan) -> Void) throws(ProductionFailure) {
        try writePacket()
        chunks.removeAll(keepingCapacity: true)
        body(writer.bytes)
    }

    private mutating func writePacket() throws(ProductionFailure) {
        var message = SyncPacket()
        var arena = TextArena()
        message.capability = arena.add(capability)
        message.dataVersion = Int32(dataVersion)
        message.chunks = arena.add(chunks)
        try ReplicationProducer.write(&message, in: layout, from: arena, routing: routing, with: &writer)
    }
}
