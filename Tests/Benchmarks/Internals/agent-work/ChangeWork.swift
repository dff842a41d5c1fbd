import BINHealing
import BINMessages
import BINReplica
import BINWire

/// The work of an agent for each phone that registers again, or that a sync has.
struct ChangeWork {
    enum Kind: String, CaseIterable {
        case copy = "agent: apply a change, with its hashes"
        case log = "agent: log a change, and save it"
        case exchange = "agent: log a change, and pass it to a peer"
        case compare = "agent: adopt a contact of a sync, and compare it again"
    }

    private struct UnknownRelease: Error {}

    private var own: Healer
    private var peer: Healer
    private var replica: Replica
    private var updates: [[UInt8]] = []
    /// For each thousand, a sync with that many of the phones.
    private var syncs: [Int: SyncPackets] = [:]
    private var now = Instant(nanoseconds: 0, unixSeconds: 1_800_000_000)

    private static let phones = 3000
    private static let release = Release(3, 6, 8)

    init() throws {
        let routing = Routing(cluster: 1, source: 1, destination: 9)
        guard let packets = RecordPackets(Self.release, routing: routing) else { throw UnknownRelease() }
        own = Healer(.init(node: 1), packets, run: 1, at: now)
        peer = Healer(.init(node: 2), packets, run: 2, at: now)
        var rules = ReplicaConfiguration.exact(Self.release)
        rules.keepsHashes = true
        replica = Replica(rules)
        var producer = try ReplicationProducer(for: Self.release, routing: routing)
        tick()
        for number in 1...Self.phones {
            let insert = try producer.insert(Self.phone(number))
            own.log(insert, at: now)
            _ = apply(insert)
            updates.append(try producer.update(Self.phone(number, cseq: 2)))
            if number.isMultiple(of: 1000) { syncs[number] = SyncPackets(try Self.sync(of: number, routing)) }
        }
        pass()
        while !own.takeUnsaved().batch.isEmpty {}
    }

    /// Returns a contact with the fields of a desk phone behind NAT.
    private static func phone(_ number: Int, cseq: Int32 = 1) -> Contact {
        let token = String(UInt32(truncatingIfNeeded: number &* 2_654_435_761), radix: 16)
        let address = "10.\(number >> 16 & 255).\(number >> 8 & 255).\(number & 255):\(5060 + number % 50_000)"
        var contact = Contact(
            AddressOfRecord("user\(number)"), uri: "sip:user\(number)@\(address);ob;line=\(token)",
            expires: Contact.permanent)
        (contact.callID, contact.cseq, contact.received) = ("\(token)-\(number)@phone", cseq, "sip:\(address)")
        (contact.userAgent, contact.socket, contact.lastModified) = ("Desk phone 1.0", "udp:192.0.2.1:5060", 1 << 30)
        return contact
    }

    /// Returns the packets of a sync with the first phones, without its end.
    private static func sync(of count: Int, _ routing: Routing) throws -> [[UInt8]] {
        var producer = try ContactSyncProducer(for: release, routing: routing)
        var packets: [[UInt8]] = []
        for contact in (1...count).map({ phone($0) }) {
            try producer.add(AoRRecord(contact.aor)) { packets.append($0.array) }
            try producer.add(contact) { packets.append($0.array) }
        }
        try producer.end { packets.append($0.array) }
        return packets.dropLast()
    }

    /// Returns the number of rounds that have had their effect.
    /// - Parameter rounds: 1000, 2000 or 3000.
    mutating func perform(_ kind: Kind, rounds: Int) -> Int {
        switch kind {
        case .copy: return updates.prefix(rounds).count { apply($0) }
        case .log:
            return updates.prefix(rounds).count { packet in
                own.log(packet, at: now)
                return !own.takeUnsaved().batch.isEmpty
            }
        case .exchange:
            let start = peer.request(to: 1).next
            for packet in updates.prefix(rounds) { own.log(packet, at: now) }
            pass()
            return Int(peer.request(to: 1).next - start)
        case .compare: return compare(rounds)
        }
    }

    /// The ledger has the phones of the sync, and no others.
    private mutating func compare(_ count: Int) -> Int {
        var healer = Healer(.init(node: 1), own.packets, run: 1, at: now)
        // The first comparison fills the ledger.
        for _ in 0..<30 {
            now = now.advanced(by: .milliseconds(200))
            healer.tick(links: [:], serverStart: "start", at: now)
            if !healer.beginReading(of: healer.snapshotRequests.filter(\.isReady).map(\.kind), at: now).isEmpty {
                healer.endReading(ServerRecords(syncs[count] ?? [], healer.packets, healer.ids), at: now)
            }
            if now.nanoseconds == 3_000_000_000 { healer.noteDifference() }
        }
        return healer.isSettled ? healer.status.size.entries : 0
    }

    private mutating func apply(_ packet: [UInt8]) -> Bool {
        guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { return false }
        var changes = ReplicaChanges()
        replica.apply(
            packet.span.bytes, header, from: 1, release: Self.release, at: ReplicaTime(seconds: 0),
            into: &changes)
        return changes.changes.last?.action == .updated
    }

    private mutating func tick() {
        own.tick(links: [2: ServerLink(.direct)], serverStart: "start", at: now)
        peer.tick(links: [1: ServerLink(.direct)], serverStart: "start", at: now)
    }

    private mutating func pass() {
        var page: LedgerPage
        repeat {
            page = own.page(for: peer.request(to: 1), at: now)
            _ = peer.take(page, of: 1, askedAt: now, at: now)
        } while page.hasMore
    }
}
