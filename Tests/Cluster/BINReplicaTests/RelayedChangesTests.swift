import BINMessages
import BINReplica
import Testing

@Suite struct RelayedChangesTests {
    private static let start = ReplicaTime(seconds: 1_790_000_000)
    private var follower = Follower(relayedWithSeed: 1)
    private var relay = RelayedChanges()
    private let reader: Int

    init() {
        follower.advance(to: Self.start, uptime: .zero)
        reader = follower.addReader(of: ClusterRecord.Kind.allCases, silence: .zero)
    }

    private func phone(_ user: String) -> ClusterRecord {
        .contact(Contact(AddressOfRecord(user), uri: "sip:\(user)@192.0.2.1", expires: Contact.permanent))
    }

    private mutating func pass(_ changes: ClusterChange..., wasFound: Bool = false) {
        for change in changes { relay.pass(change, wasFound: wasFound, to: &follower) }
    }

    @Test mutating func `records that a gap has cost leave as one difference, when the gap ends`() {
        pass(.added(phone("alice")), .added(phone("bob")), .added(phone("carol")), .current)
        _ = follower.takeAll(for: reader)
        pass(.stale(ClusterGap("the server has restarted")), .removed(phone("carol")))
        pass(.removed(phone("alice")), wasFound: true)
        #expect(follower.replica.contacts.count == 2 && follower.gap(in: [.contact]) != nil)
        pass(.current)
        #expect(follower.replica.contacts.count == 1 && follower.gap(in: [.contact]) == nil)
        var found: [ClusterChange] = []
        for case .difference(var difference) in follower.takeAll(for: reader) {
            while let changes = difference.next() { found += changes }
        }
        #expect(found.map(\.record?.id) == [phone("alice").id])
    }

    @Test mutating func `a copy that has refused a record is current again when that record has left`() throws {
        pass(.current)
        var last = phone("alice")
        for port in 1...70_000 where follower.gap(in: [.contact]) == nil {
            last = .contact(
                Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1:\(port)", expires: Contact.permanent))
            pass(.added(last))
        }
        pass(.current, .added(phone("bob")))
        try #require(follower.gap(in: [.contact]) != nil)
        pass(.removed(last))
        #expect(follower.gap(in: [.contact]) == nil)
    }

    @Test mutating func `counters last until the other copy removes them`() {
        let count = ProfileRecord(profile: "calls", value: "a", total: 7, nodes: [1: 3, 2: 2], time: Self.start)
        let pipe = PipeRecord(
            name: "gw", algorithm: .tailDrop, limit: 9, flags: .bin, total: 5, nodes: [1: 4], time: Self.start)
        pass(.added(.profile(count)), .added(.pipe(pipe)), .current)
        let later = ReplicaTime(seconds: Self.start.seconds + 86_400)
        follower.advance(to: later, uptime: .seconds(86_400))
        #expect(
            follower.replica.profiles.records(at: later).map { ClusterRecord.profile($0).timeless } == [
                ClusterRecord.profile(count).timeless
            ])
        #expect(
            follower.replica.pipes.records(at: later).map { ClusterRecord.pipe($0).timeless } == [
                ClusterRecord.pipe(pipe).timeless
            ])
        pass(.expired(.profile(count)), .expired(.pipe(pipe)))
        #expect(follower.replica.profiles.count == 0 && follower.replica.pipes.count == 0)
    }
}
