import BINMessages
import BINReplica
import BINWire
import Testing

/// A follower reads the state again while its reader is current.
@Suite struct CheckTests {
    private static let now: UInt64 = 1_790_000_000
    private var follower = Follower(release: .newest, seed: 1)
    private let reader: Int

    init() {
        follower.advance(to: ReplicaTime(seconds: Self.now), uptime: .zero)
        reader = follower.addReader(of: [.contact], silence: .zero, isDetailed: true)
        follower.keep(.contact)
        _ = take()
    }

    private func contact(_ user: String) -> Contact {
        Contact(AddressOfRecord(user), uri: "sip:\(user)@192.0.2.1", expires: Self.now + 3600)
    }

    private mutating func check(finding users: String...) {
        follower.check(.contact)
        follower.beginReading(.contact)
        for user in users { _ = follower.read(listed: .contact(contact(user)), from: 1, release: .newest) }
        follower.endReading(.contact)
    }

    private mutating func comeAndGo(_ user: String) throws {
        var producer = try ReplicationProducer(for: .newest, routing: Routing(cluster: 1, source: 1, destination: 9))
        for packet in [try producer.update(contact(user)), try producer.delete(contact(user).key)] {
            let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            follower.receive(packet.span.bytes, header, of: .contact, from: 1)
        }
    }

    private mutating func take() -> [String] {
        var lines: [String] = []
        func note(_ changes: [ClusterChange], _ details: [ChangeDetails]) {
            lines += zip(changes, details).map { change, details in
                guard case .contact(let contact)? = change.record else { return "\(change.name)" }
                return "\(change.name) \(contact.aor.name)" + (details.wasFound ? ", found" : "")
            }
        }
        for batch in follower.takeAll(for: reader) {
            switch batch {
            case .changes(let changes, let details): note(changes, details)
            case .difference(var difference):
                while let changes = difference.next() { note(changes, difference.details) }
            }
        }
        return lines
    }

    @Test mutating func `a record that comes and goes just after a check reaches the reader`() throws {
        try comeAndGo("alice")
        check(finding: "bob")
        try comeAndGo("carol")
        #expect(take() == ["added alice", "removed alice", "added bob, found", "added carol", "removed carol"])
    }

    @Test mutating func `a reader that lets many checks pass is told that it is stale`() {
        check(finding: "alice")
        check(finding: "bob")
        check(finding: "carol")
        check(finding: "bob", "dave")
        #expect(
            take() == [
                "added alice, found", "removed alice, found", "added bob, found", "stale", "added dave, found",
                "current",
            ])
    }
}
