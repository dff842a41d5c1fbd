import BINMessages
import BINWire
import Testing

@testable import BINReplica

/// A program that has alice and bob, and whose agent restarts.
@Suite struct StreamCopyTests {
    private static let time = ReplicaTime(seconds: 1_800_000_000)
    private static let lost = ChangeCursor(run: 1, position: 2, time: time).adrift

    private var copy = StreamCopy(after: nil)

    init() {
        copy.connect()
        for name in ["alice", "bob"] { _ = pass(.added(phone(name))) }
        _ = pass(.current, at: ChangeCursor(run: 1, position: 2, time: Self.time)) { $0.endsState = true }
        copy.connect()
        _ = pass(.stale(ClusterGap("reset")), at: Self.lost) { $0.isReset = true }
    }

    private func phone(_ name: String, cseq: Int32 = 1) -> ClusterRecord {
        var contact = Contact(AddressOfRecord(name), uri: "sip:u@192.0.2.1", expires: Self.time.seconds + 100)
        (contact.callID, contact.cseq) = (name, cseq)
        return .contact(contact)
    }

    private func place(_ position: UInt64) -> ChangeCursor { ChangeCursor(run: 2, position: position, time: Self.time) }

    /// Returns what the program gets for one change of the agent.
    private mutating func pass(
        _ change: ClusterChange, at cursor: ChangeCursor? = nil, _ edit: (inout ChangeDetails) -> Void = { _ in }
    ) -> [String] {
        var (details, bytes, list) = (ChangeDetails(time: Self.time), [UInt8](), ChangeList())
        details.cursor = cursor
        edit(&details)
        ChangeFrame.append(change, details, to: &bytes)
        _ = ChangeFrame.take(from: &bytes) { copy.take($0, into: &list) }
        return list.map { change, details in
            let name = if case .contact(let contact)? = change.record { " \(contact.callID)" } else { "" }
            return "\(change.name.rawValue)\(name) \(details.cursor == Self.lost ? "before" : "after")"
        }
    }

    @Test mutating func `an agent that has not read its server yet removes no record`() {
        let got = [
            pass(.stale(ClusterGap("no link")), at: place(0)) { $0.endsState = true },
            pass(.added(phone("alice")), at: place(1)), pass(.updated(phone("alice", cseq: 2)), at: place(2)),
            pass(.current, at: place(3)),
        ]
        #expect(got == [["stale before"], [], ["updated alice before"], ["removed bob before", "current after"]])
    }

    @Test mutating func `a current state removes the records that it lacks`() {
        let got = [pass(.added(phone("alice"))), pass(.current, at: place(0)) { $0.endsState = true }]
        #expect(got == [[], ["removed bob before", "current after"]])
    }
}
