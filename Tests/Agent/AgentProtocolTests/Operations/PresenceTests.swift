import AgentProtocol
import Testing

@Suite struct PresenceTests {
    private func stored() throws -> Presence { try Presence(bytes: specimen("presence.json")) }

    @Test func `the specimen opens whole, and a later version is refused`() throws {
        #expect(try stored().bytes == specimen("presence.json"))
        #expect(try stored().owners == ["vip/1": 1])
        #expect(throws: StoredFault.laterVersion(2)) {
            try Presence(bytes: Array(#"{"format":"opensips-bin presence","version":2}"#.utf8))
        }
    }

    @Test(arguments: [
        (true, false, "downtime host 2", "warning", "a power failure or a crash. It was away for at most 10 min."),
        (true, true, "downtime host 2", "warning", "a shutdown. It was away for 10 min."),
        (false, false, "restart agent 2", "warning", "it crashed or was killed. It was away for at most 10 min."),
        (false, true, "restart agent 2", "notice", "it was stopped. It was away for 10 min."),
    ])
    func `the time between two runs has its cause`(
        hasBooted: Bool, hasStopped: Bool, subject: String, severity: String, ending: String
    ) throws {
        var former = try stored()
        former.hasStopped = hasStopped
        var present = Presence(boot: hasBooted ? "another" : former.boot, at: former.seen + 600)
        let found = present.follow(former)
        let entry = try #require(found)
        #expect(entry.subject == subject && entry.severity == severity && entry.summary.hasSuffix(ending))
        #expect(entry.from == former.seen && entry.to == present.seen)
        // Only without a boot is the new run of the server an event of its own.
        let restart = present.note(serverRun: former.seen + 590...former.seen + 600)
        #expect(restart?.subject == (hasBooted ? nil : "restart server 2"))
    }

    @Test func `a late reading of the uptime is no restart, and a restart is told once`() throws {
        var presence = try stored()
        let start: Int64 = 1_799_000_000
        let runs = [(0, 200), (9, 219), (0, 220), (225, 230), (226, 240)] as [(Int64, Int64)]
        let found = runs.compactMap { presence.note(serverRun: start + $0.0...start + $0.1)?.from }
        #expect(found == [start + 225])
        #expect(try presence.outdates(stored()) && !presence.outdates(presence))
    }
}
