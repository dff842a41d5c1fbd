import BINCluster
import BINMessages
import BINNode
import BINTransport
import BINWire
import OpenSIPSBIN
import Synchronization

/// Node 1, which stands for a server.
struct Peer: Sendable {
    static let capability = "usrloc-contact-repl"

    let node: ClusterNode

    /// - Parameter synced: the number of contacts in its sync.
    static func run<Result: Sendable>(
        synced: Int = 0, _ body: @escaping @Sendable (Peer) async throws -> Result
    ) async throws -> Result {
        var (configuration, contacts) = (configuration(1, knowing: 9), CapabilityConfiguration(WireName(capability)))
        (contacts.isAnnounced, contacts.servesSync) = (true, true)
        configuration.member.capabilities = [contacts]
        return try await ClusterSession(configuration, handlers: [Donor(synced)]).run { try await body(Peer(node: $0)) }
    }

    func join<Result>(_ body: (Cluster) async throws -> Result) async throws -> Result {
        try await Cluster.join("1=\(Self.url(1))", as: 9, listeningOn: "\(Self.url(9))", body)
    }

    func joinDirectly(
        _ handlers: [any CapabilityHandler], _ body: @escaping @Sendable (ClusterNode) async throws -> Duration
    ) async throws -> Duration {
        try await ClusterSession(Self.configuration(9, knowing: 1), handlers: handlers).run { node in
            try await node.reach(1, directly: true, within: .seconds(20))
            return try await body(node)
        }
    }

    static func url(_ id: Int32) -> BINEndpoint { BINEndpoint(host: "127.0.62.\(id)", port: 29556) }

    private static func configuration(_ id: Int32, knowing other: Int32) -> ClusterNode.Configuration {
        var member = MemberConfiguration(cluster: 1, node: id, url: url(id), release: .newest)
        member.becomeFullMember()
        member.nodes = [NodeConfiguration(node: other, url: url(other))]
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger.logLevel = .error
        return configuration
    }
}

/// Makes the contacts of a sync one by one, so that they take no memory.
private final class Donor: CapabilityHandler {
    let capability = Peer.capability
    private let left: Atomic<Int>
    private let contents: Mutex<ChunkContents>

    init(_ count: Int) throws {
        left = Atomic(count)
        contents = Mutex(try ChunkContents(for: .newest))
    }

    func receive(_ delivery: Delivery, on connection: PacketConnection?) {}

    func chunks(for node: Int32) -> SyncChunkSource? {
        SyncChunkSource(dataVersion: contents.withLock { $0.contactVersion } ?? 0) { [self] in
            let number = left.subtract(1, ordering: .relaxed).newValue
            return number < 0 ? nil : contents.withLock { try? $0.content(of: Main.contact(number)) }
        }
    }
}
