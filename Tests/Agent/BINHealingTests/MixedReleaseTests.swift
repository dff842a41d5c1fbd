import BINMessages
import BINSimulation
import BINWire
import Testing

@testable import BINHealing

@Suite struct MixedReleaseTests {
    private func flagged(_ user: String) -> Contact {
        var contact = Pair.contact(user)
        // The new server has another order of the bits.
        contact.branchFlags = BranchFlags(bits: 4, names: ["NAT"])
        return contact
    }

    @Test func `an old server gets each change of a new one within a second`() {
        var pair = Pair(second: ModelServer.oldRelease)
        pair.register(Pair.contact("alice"), at: 0)
        pair.register(Pair.contact("bob"), at: 1)
        #expect(pair.phones[1] == ["bob c 1"])
        pair.run(1)
        #expect(pair.phones == Array(repeating: ["alice c 1", "bob c 1"], count: 2))
        pair.remove("alice", at: 0)
        pair.run(1)
        #expect(pair.phones == [["bob c 1"], ["bob c 1"]])
        #expect(pair.repairs.map(\.reason) == [.translated, .translated])
    }

    @Test(arguments: [(Release(4, 0, 1), "flag#2#1|"), (Release(4, 0, 4), "flag#3#1|")])
    func `a server gets a Boolean variable in a form that it reads`(release: Release, form: String) throws {
        var call = ModelCall("call")
        call.variables = ["flag": "1"]
        var sender = ModelServer(1, release: Release(4, 0, 4))
        let sent = try #require(sender.invite(call).first).replacing("flag#1#".utf8, with: "flag#3#".utf8)
        let format = try #require(RecordPackets(release, routing: Routing(cluster: 1, source: 2, destination: 1)))
        let version = try #require(format.version(in: sent))
        let written = try #require(format.packet(storingDialog: version, overwrites: false, by: .names))
        #expect(format.isRead(version) == release.hasBooleanVariables)
        #expect(written.contains(form.utf8))
    }

    @Test func `a contact with flags waits until the old server has named their order`() throws {
        var pair = Pair(second: ModelServer.oldRelease)
        pair.register(flagged("alice"), at: 0)
        pair.run(2)
        #expect(pair.phones[1] == [] && pair.agents[1]?.status.doubt == .unknownFlags)
        let probe = try #require(pair.agents[1]?.flagProbe)
        var server = ModelServer(2, release: ModelServer.oldRelease)
        for packet in probe.insert.packets { server.apply(packet) }
        #expect(server.contacts.map(\.branchFlags.bits) == [-1])
        for packet in probe.removal.packets { server.apply(packet) }
        #expect(server.contacts.isEmpty)
        pair.agents[1]?.note(flags: ["PING", "NAT"])
        pair.run(2)
        #expect(pair.servers[1].contacts.map(\.branchFlags.bits) == [2] && pair.agents[1]?.flagProbe == nil)
    }

    @Test func `an agent that only reports does not ask its server for flags`() {
        var pair = Pair(writes: false, second: ModelServer.oldRelease)
        pair.register(flagged("alice"), at: 0)
        pair.run(2)
        #expect(pair.agents[1]?.flagProbe == nil)
    }

    /// A seed whose link comes up late gives up its sync. In a rollback, it could not read a later one either.
    @Test(arguments: [ServerSync.skipped, .complete])
    func `a seed without a donor gets back the contacts from before its agent`(sync: ServerSync) {
        var pair = Pair(restore: RestoreScope.none)
        pair.agents = [nil, nil]
        pair.register(Pair.contact("alice"), at: 1)
        pair.agents = [pair.agent(0), pair.agent(1)]
        pair.run(10)
        pair.agents[0]?.noteRunning(start: "a", age: 100)
        pair.agents[1]?.note(mayBeFederated: false)
        pair.agents[1]?.note(sync, of: .contact)
        pair.restartServer(1, after: 5)
        pair.servers[1] = ModelServer(2)
        pair.run(15)
        #expect(pair.phones == [["alice c 1"], sync == .skipped ? ["alice c 1"] : []])
    }

    @Test func `a sync that the server discards counts as timed out`() {
        func states(_ sync: ServerSync, readable: [Bool]) -> [ServerSync] {
            var syncs = ServerSyncs()
            return [0, 9000, 10_000].map { syncs.actual(sync, of: .contact, readable: readable, at: .distantPast + $0) }
        }
        #expect(states(.waiting, readable: [true, false]) == [.waiting, .waiting, .timedOut(chunks: 0)])
        #expect(states(.receiving, readable: [false]).last == .timedOut(chunks: 0))
        #expect(states(.receiving, readable: [true, false]).last == .receiving)
        #expect(states(.waiting, readable: []).last == .waiting)
    }

    @Test func `only a fallback counts as a skipped sync`() {
        let reports = ["No donor => fallback to synced state", "Sync completed", nil]
        #expect(reports.map { ServerSync(syncedWith: $0) } == [.skipped, .complete, .complete])
    }

    @Test func `an old server that restarts gets the contacts that its sync cannot bring`() {
        var pair = Pair(restore: RestoreScope.none, second: ModelServer.oldRelease)
        pair.register(Pair.contact("alice"), at: 0)
        pair.run(4)
        pair.restartServer(1, after: 5)
        #expect(pair.phones[1] == [])
        pair.run(10)
        #expect(pair.phones[1] == ["alice c 1"])
    }

    @Test func `the log of an agent before 1.0.0 is refused with its cause`() {
        var pair = Pair()
        pair.agentsAreLinked = false
        pair.run(4)
        let now = pair.now
        _ = pair.agents[0]?.take(LedgerPage(release: ModelServer.release), of: 2, askedAt: now, at: now)
        #expect(pair.agents[0]?.status.obstacle == .unloggedPeer(2, cause: .earlierAgent))
    }
}
