import BINCluster
import BINMessages
import BINNode
import BINTransport
import BINWire
import Glibc
import Measuring
import OpenSIPSBIN
import Synchronization

/// Compares `OpenSIPSBIN` with a program that uses a `ClusterNode` directly. Both talk to a member in this process, which
/// keeps nothing. A real server is slower than either.
@main struct Main {
    static let count = 200_000
    static let agentNode: Int32 = 100

    static func main() async throws {
        try await memory()
        let contacts = (0..<count).map(contact)
        let burst = try Burst(contacts)
        try await compare("stream of changes", { try await streamed(burst) }, { try await consumed(burst) })
        try await compare("publishing", { try await published(contacts) }, { try await produced(contacts) })
        let toAgent = try Burst(contacts, for: agentNode)
        try await compare(
            "stream through an agent", with: "a joined one", { try await streamed(toAgent, throughAgent: true) },
            { try await streamed(toAgent, throughAgent: false) })
    }

    static func contact(_ number: Int) -> Contact {
        var contact = Contact(
            aor: "user\(number)@example.org", uri: "sip:user\(number)@192.0.2.1:5060", expiresIn: .seconds(3600))
        (contact.received, contact.socket) = ("sip:198.51.100.7:40312", "udp:203.0.113.1:5060")
        return contact
    }

    static func compare(
        _ name: String, with reference: String = "a bare member", _ high: @Sendable () async throws -> Duration,
        _ low: @Sendable () async throws -> Duration
    )
        async throws
    {
        var best = (high: Duration.seconds(1000), low: Duration.seconds(1000))
        for _ in 0..<5 { best = try await (min(best.high, high()), min(best.low, low())) }
        let rates = [best.high, best.low].map { Int(Duration.seconds(count) / $0) }
        print(
            "\(name): \(rates[0]) contacts a second, \(reference) \(rates[1]), share \(decimals(best.low / best.high))")
        note("\(name), time compared with \(reference)", best.high / best.low)
    }

    /// Syncs a million contacts, and reads them from the stream.
    static func memory() async throws {
        let delivered = try await Peer.run(synced: 1_000_000) { peer in
            try await peer.join {
                try await $0.changes(of: .contact).prefix { $0 != .current }.reduce(0) { sum, _ in sum + 1 }
            }
        }
        var usage = rusage()
        getrusage(RUSAGE_SELF.rawValue, &usage)
        print("\(delivered) contacts in the stream: at most \(usage.ru_maxrss * 1024 / 1_000_000) MB")
    }

    static func streamed(_ burst: Burst) async throws -> Duration {
        try await Peer.run { peer in
            try await peer.join { cluster in try await burst.connect { try await read(cluster, sending: $0) } }
        }
    }

    /// The same for a node of stand-ins: a member, or their first agent with a program. All share this process.
    static func streamed(_ burst: Burst, throughAgent: Bool) async throws -> Duration {
        try await TestCluster.run { servers in
            let ends = try [1, agentNode].map { try BINEndpoint(parsing: servers.address(of: $0)) }
            func measure(_ cluster: Cluster) async throws -> Duration {
                try await burst.connect(from: ends[0], to: ends[1]) { try await read(cluster, sending: $0) }
            }
            return throughAgent ? try await servers.connect(measure) : try await servers.join(as: agentNode, measure)
        }
    }

    static func read(_ cluster: Cluster, sending send: @escaping @Sendable () async throws -> Void) async throws
        -> Duration
    {
        var changes = cluster.changes(of: .contact).makeAsyncIterator()
        while let change = try await changes.next(), change != .current {}
        var left = count
        let start = ContinuousClock.now
        async let _ = send()
        while left > 0, let change = try await changes.next() { if case .added = change { left -= 1 } }
        return .now - start
    }

    static func consumed(_ burst: Burst) async throws -> Duration {
        let (stream, continuation) = AsyncStream.makeStream(of: Contact.self)
        return try await Peer.run { peer in
            try await peer.joinDirectly([Consumer(continuation)]) { _ in
                try await burst.connect { send in
                    let start = ContinuousClock.now
                    async let _ = send()
                    for await _ in stream.prefix(count) {}
                    return .now - start
                }
            }
        }
    }

    static func published(_ contacts: [Contact]) async throws -> Duration {
        try await Peer.run { peer in
            try await peer.join { cluster in
                try await cluster.check(contacts[0])
                return try await ContinuousClock().measure { try await cluster.publish(contacts) }
            }
        }
    }

    static func produced(_ contacts: [Contact]) async throws -> Duration {
        try await Peer.run { peer in
            try await peer.joinDirectly([]) { node in
                try await ContinuousClock().measure { try await send(contacts, from: node) }
            }
        }
    }

    static func send(_ contacts: [Contact], from node: isolated ClusterNode)
        async throws
    {
        var producer = try ReplicationProducer(
            for: .newest, routing: Routing(cluster: 1, source: 9, destination: 1))
        for contact in contacts {
            try await node.sendPaced(producer.insert(AoRRecord(contact.aor)), to: 1)
            try await node.sendPaced(producer.insert(contact), to: 1)
        }
        try await node.confirmAll(of: 1)
    }
}

/// Passes inserted contacts to another task, without keeping them.
final class Consumer: CapabilityHandler {
    let capability = Peer.capability
    private let consumer = Mutex(ReplicationConsumer(release: .newest))
    private let contacts: AsyncStream<Contact>.Continuation

    init(_ contacts: AsyncStream<Contact>.Continuation) { self.contacts = contacts }

    func receive(_ delivery: Delivery, on connection: PacketConnection?) {
        let events = consumer.withLock { try? $0.events(of: delivery.packet.span.bytes, delivery.header) }
        for event in events ?? [] { if case .contactInserted(let contact) = event.change { contacts.yield(contact) } }
    }
}
