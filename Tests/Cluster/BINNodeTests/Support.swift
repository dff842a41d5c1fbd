import BINCluster
import BINMessages
import BINNode
import BINTransport
import BINWire
import Logging
import ServiceLifecycle
import Synchronization
import TestSupport
import Testing

/// A capability handler that records what it receives and provides given chunks.
final class Keeper: CapabilityHandler {
    let capability: String
    private let state = Mutex(State())

    private struct State {
        /// The numbers after which the connection is closed, each once.
        var cuts: Set<Int32> = []
        var received: [(source: Int32, number: Int32)] = []
        var chunks: [[UInt8]] = []
        var gives: [[UInt8]] = []
    }

    init(_ capability: String, gives: [[UInt8]] = [], cuts: Set<Int32> = []) {
        self.capability = capability
        state.withLock {
            $0.gives = gives
            $0.cuts = cuts
        }
    }

    /// The received numbers, with the nodes that sent them.
    var received: [(source: Int32, number: Int32)] { state.withLock { $0.received } }
    /// The chunks received in syncs.
    var chunks: [[UInt8]] { state.withLock { $0.chunks } }

    func receive(_ delivery: Delivery, on connection: PacketConnection?) {
        var cursor = FieldCursor(delivery.packet.span.bytes, range: delivery.body, framing: delivery.header.framing)
        guard let number = try? cursor.readInt32() else { return }
        let isCut = state.withLock { state in
            state.received.append((delivery.source, number))
            return state.cuts.remove(number) != nil
        }
        if isCut { connection?.close() }
    }

    func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int {
        let contents = SyncChunks(part.packet.span.bytes, range: part.chunks, isSized: true).contents
        for content in contents {
            let bytes = Array(part.packet[content])
            state.withLock { $0.chunks.append(bytes) }
        }
        return contents.count
    }

    func chunks(for node: Int32) -> SyncChunkSource? {
        let all = state.withLock { $0.gives }
        let position = Mutex(0)
        return SyncChunkSource(dataVersion: 3) {
            position.withLock { position in
                guard position < all.count else { return nil }
                defer { position += 1 }
                return all[position]
            }
        }
    }
}

/// Returns a module packet that contains a number, without its trailer.
func packet(_ capability: String, _ number: Int32, padding: Int = 0) throws -> [UInt8] {
    var writer = PacketWriter()
    try writer.begin(capability: Array(capability.utf8).span.bytes, type: 1, version: 3, framing: .v2_3)
    try writer.write(number)
    try writer.writeRaw([UInt8](repeating: 7, count: padding).span.bytes)
    try writer.finish()
    return writer.copyBytes()
}

/// Nodes of one cluster at 127.0.0.1, 127.0.0.2 and so on, on one port.
struct Cluster {
    let port: Int
    let release: Release

    init(_ release: String = "4.0.1") throws {
        port = TestPort.next()
        self.release = try #require(Release(release))
    }

    func url(_ id: Int32) -> BINEndpoint { BINEndpoint(host: "127.0.0.\(id)", port: port) }

    /// Returns a node with an address on which nothing listens.
    func misplaced(_ id: Int32) -> NodeConfiguration {
        NodeConfiguration(node: id, url: BINEndpoint(host: url(id).host, port: 9))
    }

    /// Returns the configuration of a node that knows the nodes `knows` and admits others.
    func configuration(
        _ id: Int32, knows: [Int32], _ configure: (inout MemberConfiguration) -> Void = { _ in }
    ) -> ClusterNode.Configuration {
        var member = MemberConfiguration(cluster: 1, node: id, url: url(id), release: release)
        member.becomeFullMember()
        member.nodes = knows.map { NodeConfiguration(node: $0, url: url($0)) }
        member.discoversNodes = true
        member.timing.restartDelay = .milliseconds(50)
        configure(&member)
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        return configuration
    }

    /// Creates a node that knows the nodes `knows` and admits others.
    func node(
        _ id: Int32, knows: [Int32], handlers: [any CapabilityHandler] = [],
        _ configure: (inout MemberConfiguration) -> Void = { _ in }
    ) throws -> ClusterNode {
        try ClusterNode(configuration(id, knows: knows, configure), handlers: handlers)
    }
}

/// Runs nodes while `body` runs.
func running<Result: Sendable>(
    _ nodes: [any Service], _ body: @escaping @Sendable () async throws -> Result
) async throws -> Result {
    try await withThrowingTaskGroup(of: Result?.self) { group in
        for node in nodes {
            group.addTask {
                try await node.run()
                return nil
            }
        }
        group.addTask { try await body() }
        defer { group.cancelAll() }
        while let result = try await group.next() {
            if let result { return result }
        }
        throw NodeError.stopped
    }
}
