import BINMessages
import BINTransport
import BINWire

/// The packets of node 1 for many contacts. They are made in advance, so that the receiver sets the pace.
struct Burst: Sendable {
    private var blocks: [[UInt8]] = [[]]
    private let greeting: [UInt8]

    init(_ contacts: [Contact], for node: Int32 = 9) throws {
        var producer = try ReplicationProducer(for: .newest, routing: Routing(cluster: 1, source: 1, destination: node))
        greeting = try producer.insert(AoRRecord(AddressOfRecord("first")))
        for contact in contacts {
            if blocks[blocks.count - 1].count > 60_000 { blocks.append([]) }
            blocks[blocks.count - 1] += try producer.insert(AoRRecord(contact.aor)) + producer.insert(contact)
        }
    }

    /// Opens a connection, and gives `body` the function that sends the packets.
    func connect(
        from: BINEndpoint = Peer.url(1), to: BINEndpoint = Peer.url(9),
        _ body: (@escaping @Sendable () async throws -> Void) async throws -> Duration
    ) async throws
        -> Duration
    {
        var configuration = TCPClient.Configuration()
        configuration.localAddress = try .init(ipAddress: from.host, port: 0)
        configuration.logger.logLevel = .error
        let client = try TCPClient(to, configuration: configuration)
        async let _ = client.run()
        // A follower reads the state again after a new connection, which is not to be measured.
        try await client.send(greeting)
        return try await body { for block in blocks { try await client.send(block) } }
    }
}
