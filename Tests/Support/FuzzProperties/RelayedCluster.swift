import BINMessages
import BINRelay
import BINReplica
import BINWire
import TestSupport

/// A relay between servers. Each server is a replica that follows the rules of its release.
struct RelayedCluster {
    var relay: Relay
    var servers: [Int32: Replica] = [:]
    var now = Instant(nanoseconds: 0, unixSeconds: 1_700_000_000)
    /// The actions of the relay that concern all contacts of a node, in order.
    var jobs: [RelayAction] = []
    var events: [RelayEvent] = []
    /// The servers that do not answer when the relay asks for their contacts.
    var silent: Set<Int32> = []
    /// The servers that neither send their contacts nor refuse.
    var hanging: Set<Int32> = []
    /// The servers that stay unsynced after a push.
    var stuck: Set<Int32> = []
    /// Whether no packet passes between the relay and the servers.
    var isCut = false
    static let relayID: Int32 = 9

    init(
        _ releases: [Int32: Release], flags: [String]? = ["NAT", "SIPPING", "OPEN"], detectsReleases: Bool = false
    ) {
        var configuration = Relay.Configuration(cluster: 1, node: Self.relayID, seed: 1)
        configuration.nodes = releases
        configuration.flags = flags
        configuration.detectsReleases = detectsReleases
        relay = Relay(configuration)
        for (id, release) in releases { servers[id] = Replica(ReplicaConfiguration(release: release, seed: 2)) }
    }

    func release(_ id: Int32) -> Release { servers[id]?.configuration.release ?? Release(4, 0, 1) }

    /// Makes all servers reachable and synced, and lets the relay read them.
    mutating func start() {
        for id in servers.keys.sorted() {
            relay.reachabilityChanged(of: id, isReachable: true, at: now)
            relay.syncStateChanged(of: id, .contacts, isSynced: true, at: now)
        }
        run(for: 5)
    }

    /// Replaces a server by an empty one, which is not synced yet.
    mutating func replace(_ id: Int32, by release: Release) {
        relay.reachabilityChanged(of: id, isReachable: false, at: now)
        servers[id] = Replica(ReplicaConfiguration(release: release, seed: 3))
        relay.setNodes(servers.mapValues(\.configuration.release))
        relay.reachabilityChanged(of: id, isReachable: true, at: now)
        relay.syncStateChanged(of: id, .contacts, isSynced: false, at: now)
    }

    /// Lets time pass, and performs the actions of the relay.
    mutating func run(for seconds: Int) {
        for _ in 0..<(seconds * 5) {
            now = now.advanced(by: .milliseconds(200))
            if isCut { relay.packetsMissed(of: nil, ClusterGap("a cut")) }
            relay.tick(at: now)
            perform()
        }
    }

    /// Sends a packet of a server to all others, as servers do.
    mutating func broadcast(from id: Int32, _ body: (inout ReplicationProducer) throws -> [UInt8]) throws {
        var producer = try ReplicationProducer(
            for: release(id), routing: Routing(cluster: 1, source: id, destination: 1))
        let packet = try body(&producer)
        deliver(packet, from: id, release(id), to: servers.keys.map { $0 })
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        guard !isCut else { return relay.packetsMissed(of: nil, ClusterGap("a cut")) }
        relay.receive(packet.span.bytes, header, from: id, at: now)
        perform()
    }

    private mutating func deliver(_ packet: [UInt8], from source: Int32, _ release: Release, to ids: [Int32]) {
        guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { return }
        var changes = ReplicaChanges()
        for id in ids {
            servers[id]?.apply(
                packet.span.bytes, header, from: source, release: release,
                at: ReplicaTime(seconds: UInt64(now.unixSeconds)), into: &changes)
        }
    }

    private mutating func perform() {
        while !relay.actions.isEmpty {
            let actions = relay.actions
            relay.actions = []
            for action in actions {
                switch action {
                case .deliver(let id):
                    while let packet = relay.nextPacket(for: id, at: now) {
                        deliver(Self.routed(packet, to: id), from: Self.relayID, release(id), to: [id])
                    }
                case .read(_, let id):
                    jobs.append(action)
                    read(id)
                case .push(_, let id):
                    jobs.append(action)
                    push(to: id)
                case .event(let event): events.append(event)
                case .announce: break
                }
            }
        }
    }

    private mutating func read(_ id: Int32) {
        guard !hanging.contains(id) else { return }
        guard let server = servers[id], !silent.contains(id) else {
            return relay.readingEnded(.contacts, isComplete: false, at: now)
        }
        let routing = Routing(cluster: 1, source: id, destination: Self.relayID)
        var parts: [[UInt8]] = []
        if var producer = try? ContactSyncProducer(for: release(id), routing: routing) {
            server.contacts.forEachAoR { aor in
                guard let record = server.contacts.record(of: aor) else { return }
                try? producer.add(record) { parts.append($0.array) }
                for handle in server.contacts.contacts(of: aor) {
                    guard let contact = server.contacts.copy(of: handle) else { continue }
                    try? producer.add(contact) { parts.append($0.array) }
                }
            }
            try? producer.end { parts.append($0.array) }
        }
        for part in parts.dropLast() {
            guard let header = try? PacketHeader(datagram: part.span.bytes, framing: .v2_3) else { continue }
            _ = relay.readPart(part.span.bytes, header, at: now)
        }
        relay.readingEnded(.contacts, isComplete: true, at: now)
    }

    private mutating func push(to id: Int32) {
        guard var chunks = relay.chunks(.contacts, for: id, at: now), let layout = ReplicationLayouts(release(id)).sync
        else {
            return
        }
        var content: [UInt8] = []
        while let chunk = chunks.next() {
            SyncChunks.append(chunk.span.bytes, isSized: layout.syncVersion >= 2, to: &content)
        }
        var texts = Arena()
        var sync = SyncPacket()
        sync.capability = texts.text("usrloc-contact-repl")
        sync.dataVersion = Int32(chunks.dataVersion)
        sync.chunks = texts.data(content)
        let routing = Routing(cluster: 1, source: Self.relayID, destination: id)
        if let packet = try? packet(sync, in: layout, from: texts.bytes, routing: routing) {
            deliver(packet, from: Self.relayID, release(id), to: [id])
        }
        relay.pushEnded(.contacts, to: id, isComplete: true, at: now)
        relay.syncStateChanged(of: id, .contacts, isSynced: !stuck.contains(id), at: now)
    }

    /// Returns a packet with the trailer that a cluster node appends.
    private static func routed(_ packet: [UInt8], to id: Int32) -> [UInt8] {
        var routed = packet
        for value in [1, relayID, id] { routed.append(littleEndian: value) }
        routed.store(littleEndian: UInt32(routed.count), at: 4)
        return routed
    }

    /// Returns the contacts of a server, sorted by URI.
    func contacts(of id: Int32) -> [Contact] {
        guard let store = servers[id]?.contacts else { return [] }
        return store.registered(at: UInt64(now.unixSeconds)).compactMap { store.copy(of: $0) }.sorted {
            $0.uri < $1.uri
        }
    }
}
