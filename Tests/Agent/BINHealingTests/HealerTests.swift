import BINMessages
import BINReplica
import BINSimulation
import BINWire
import Testing

@testable import BINHealing

@Suite struct HealerTests {
    @Test func `a late packet that the server applies after the first repeat is undone`() throws {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 0)
        pair.run(8)
        pair.link(false)
        var late: [[UInt8]] = []
        let stored = try #require(pair.servers[1].contacts.first)
        pair.change(at: 1) { server in
            late = server.remove(stored)
            return late
        }
        pair.run(2)
        pair.register(Pair.contact("alice", cseq: 2), at: 0)
        pair.run(2)
        pair.agentsAreLinked = true
        pair.run(6)
        pair.drains += 1
        pair.run(0.4)
        for packet in late { pair.servers[0].apply(packet) }
        #expect(pair.phones[0] == [])
        pair.run(2)
        #expect(pair.phones[0] == ["alice c 2"])
    }

    @Test(arguments: [0.8, 1.2])
    func `a phone that leaves its server during the repeats does not return there`(lag: Double) throws {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 0)
        pair.run(2)
        #expect(pair.phones == [["alice c 1"], ["alice c 1"]])
        let stored = try #require(pair.servers[0].contacts.first)
        let unread = pair.servers[0].remove(stored)
        pair.drains += 1
        pair.run(lag)
        #expect(pair.phones[0] == [])
        for packet in unread { pair.agents[0]?.log(packet, at: pair.now) }
        pair.run(8)
        #expect(pair.phones == [[], []])
    }

    @Test func `changes are carried after late packets, although the link looks right`() {
        var pair = Pair()
        (pair.drains, pair.givesSyncs) = (1, false)
        pair.run(2)
        for packet in pair.servers[1].register(Pair.contact("alice")) { pair.agents[1]?.log(packet, at: pair.now) }
        pair.run(1)
        #expect(pair.phones[0] == ["alice c 1"])
    }

    @Test func `phones that a restarted server never had do not count as removals`() {
        var pair = Pair()
        pair.link(false)
        for number in 0..<150 {
            pair.register(Pair.contact("visitor\(number)"), at: 1)
            pair.remove("visitor\(number)", at: 1)
        }
        pair.register(Pair.contact("alice"), at: 1)
        (pair.servers[0], pair.starts[0], pair.givesSyncs) = (ModelServer(1), "b", false)
        pair.agents[0]?.note(.waiting, of: .contact)
        pair.agents[1]?.note(.waiting, of: .contact)
        pair.run(5)
        pair.link(true)
        pair.run(2)
        #expect(pair.agents[0]?.status.isStopped == false)
        #expect(pair.phones[0] == ["alice c 1"])
    }

    @Test func `an undisturbed server gets no packet`() {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 0)
        pair.change(at: 1) { $0.invite(ModelCall("call")) }
        pair.run(3)
        pair.register(Pair.contact("alice", callID: "d"), at: 1)
        pair.run(3)
        pair.remove("alice", at: 0)
        pair.change(at: 1) { $0.end($0.dialogs[0]) }
        pair.run(10)
        #expect(pair.repairs.isEmpty && pair.agents.allSatisfy { $0?.isSettled == true })
    }

    @Test func `after a split, the latest change of each phone wins`() {
        var pair = Pair()
        for user in ["alice", "bob", "carol"] { pair.register(Pair.contact(user), at: 0) }
        pair.run(3)
        pair.link(false)
        pair.remove("bob", at: 0)
        pair.register(Pair.contact("carol", callID: "first"), at: 0)
        pair.run(3)
        pair.remove("alice", at: 1)
        pair.register(Pair.contact("bob", cseq: 3), at: 1)
        pair.register(Pair.contact("carol", callID: "second"), at: 1)
        pair.run(5)
        pair.link(true)
        pair.run(5)
        #expect(pair.phones == Array(repeating: ["bob c 3", "carol second 1"], count: 2))
    }

    @Test func `the agents carry changes while only the servers are apart`() {
        var pair = Pair()
        pair.serversAreLinked = false
        pair.run(6)
        pair.register(Pair.contact("alice"), at: 0)
        pair.change(at: 0) { $0.invite(ModelCall("call")) }
        pair.run(1)
        #expect(pair.phones[1] == ["alice c 1"] && pair.servers[1].dialogs.map(\.callID) == ["call"])
        #expect(pair.repairs.map(\.reason) == [.carried, .carried] && pair.repairs[0].origin == 1)
    }

    @Test func `two calls with one id both survive, and the right one ends`() {
        var pair = Pair()
        for index in 0...1 { pair.servers[index].tags = ["tag\(index)"] }
        pair.link(false)
        for index in 0...1 { pair.change(at: index) { $0.invite(ModelCall("call\(index)", tag: "tag\(index)")) } }
        pair.run(5)
        pair.link(true)
        pair.run(8)
        #expect(pair.servers.map(\.dialogs.count) == [2, 2])
        pair.change(at: 1) { $0.end($0.dialogs.first { $0.callID == "call1" }!) }
        pair.run(5)
        #expect(pair.servers.map { $0.dialogs.map(\.callID) } == [["call0"], ["call0"]])
    }

    @Test func `restarted servers get back what has not expired`() {
        var pair = Pair()
        var brief = Pair.contact("bob")
        brief.expires = UInt64(pair.now.unixSeconds + 5)
        for contact in [Pair.contact("alice"), brief] { pair.register(contact, at: 0) }
        pair.run(6)
        (pair.servers, pair.starts) = ([ModelServer(1), ModelServer(2)], ["b", "b"])
        pair.run(5)
        #expect(
            pair.phones == [["alice c 1"], ["alice c 1"]] && pair.repairs.allSatisfy { $0.justification == .restore })
    }

    @Test func `calls that a server drops in its sync with a restarted one come back if all is restored`() {
        var pair = Pair(restore: .all)
        for index in 0...1 {
            _ = pair.servers[index].invite(ModelCall("old"))
            pair.agents[index]?.noteDifference()
        }
        pair.run(8)
        pair.agents[1]?.noteGap()
        (pair.servers, pair.starts[1]) = ([ModelServer(1), ModelServer(2)], "b")
        pair.agents[0]?.noteDifference()
        pair.run(8)
        #expect(pair.servers.map { $0.dialogs.map(\.callID) } == [["old"], ["old"]])
    }

    @Test func `a call that ends before an agent begins to heal is not revived`() {
        var pair = Pair()
        pair.link(false)
        _ = pair.servers[0].invite(ModelCall("ended"))
        pair.agents = [pair.agent(0), nil]
        pair.run(8)
        pair.link(true)
        _ = pair.servers[0].end(pair.servers[0].dialogs[0])
        pair.run(10)
        pair.agents[1] = pair.agent(1)
        pair.run(10)
        #expect(pair.repairs.isEmpty && pair.agents.allSatisfy { $0?.isSettled == true })
    }

    @Test func `a phone that leaves while its agent is down is not revived`() {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 0)
        pair.register(Pair.contact("bob"), at: 1)
        pair.run(10)
        let isRestored = pair.restartAgent(0) {
            for user in ["alice", "bob"] { $0.remove(user, at: 0) }
            $0.run(10)
            #expect($0.agents[1]?.status.obstacle == .unloggedPeer(1, cause: .late))
        }
        pair.run(10)
        #expect(isRestored && pair.phones == [[], []] && pair.repairs.isEmpty)
    }

    @Test func `an agent that was away for longer than removals last revives nothing`() {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 0)
        pair.run(3)
        let isRestored = pair.restartAgent(0) {
            $0.link(false)
            $0.run(1)
            $0.remove("alice", at: 1)
            $0.skip(Double(Periods.retention) / 1000 + 100)
            $0.run(3)
            ($0.servers[0], $0.starts[0]) = (ModelServer(1), "b")
            $0.link(true)
        }
        pair.run(10)
        #expect(isRestored && pair.phones == [[], []] && pair.agents.allSatisfy { $0?.isSettled == true })
    }

    @Test func `a phone that leaves just after another agent has found it is not revived`() {
        var pair = Pair()
        var contact = Pair.contact("alice")
        contact.lastModified = 1000
        for index in 0...1 { _ = pair.servers[index].register(contact) }
        pair.register(Pair.contact("bob"), at: 0)
        pair.run(3)
        pair.agents[0]?.noteDifference()
        pair.run(0.6)
        pair.agentsAreLinked = false
        pair.remove("alice", at: 1)
        pair.run(1)
        pair.agentsAreLinked = true
        pair.agents[0]?.noteDifference()
        pair.run(8)
        #expect(pair.phones == [["bob c 1"], ["bob c 1"]])
    }

    @Test func `a difference without history stays`() {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 0)
        _ = pair.servers[0].register(Pair.contact("unknown"))
        pair.agents[0]?.noteDifference()
        pair.run(10)
        #expect(pair.phones == [["alice c 1", "unknown c 1"], ["alice c 1"]])
    }

    @Test func `too many removals stop the repairs until they are resumed`() {
        var pair = Pair()
        for number in 0..<150 { pair.register(Pair.contact("u\(number)"), at: 0) }
        pair.run(3)
        pair.link(false)
        pair.change(at: 0) { server in server.contacts.flatMap { server.remove($0) } }
        pair.run(5)
        pair.link(true)
        pair.run(8)
        #expect(pair.agents[1]?.status.isStopped == true && pair.servers[1].contacts.count == 150)
        let isRestored = pair.restartAgent(1) { _ in }
        pair.run(5)
        #expect(isRestored && pair.agents[1]?.status.doubt == .removalLimit(.contact, share: 20))
        #expect(pair.agents[0]?.status.stoppedPeer == 2 && pair.restraints[1] == [.removalLimit])
        pair.agents[1]?.resume(at: pair.now)
        pair.run(8)
        #expect(pair.phones == [[], []])
    }

    @Test func `an agent that cannot read its server says so`() {
        var pair = Pair()
        #expect(pair.agents[0]?.status.doubt == nil && pair.agents[0]?.status.stoppedPeer == nil)
        pair.givesSyncs = false
        pair.agents[0]?.noteDifference()
        pair.run(62)
        #expect(pair.agents[0]?.status.doubt == .unconfirmed(.contact))
        pair.agents[1] = pair.agent(1)
        pair.run(2)
        #expect(pair.agents[0]?.status.doubt == .unread)
        #expect(pair.agents[1]?.status.doubt == .unread)
        pair.givesSyncs = true
        pair.run(8)
        #expect(pair.agents.allSatisfy { $0?.status.doubt == nil })
    }

    @Test func `a report names a difference without repeating it for ever`() {
        var pair = Pair(writes: false)
        pair.link(false)
        pair.register(Pair.contact("alice"), at: 0)
        pair.run(5)
        pair.link(true)
        pair.run(10)
        #expect(pair.repairs.first?.subject.aor == "alice" && pair.repairs.first?.reason == .missing)
        #expect(pair.agents.allSatisfy { $0?.isSettled == true })
    }

    @Test(arguments: [ContactMatching.uriAndCallID, .parameters(["pn-prid"])])
    func `the match mode of a packet decides about the other contacts with its URI`(matching: ContactMatching) {
        var pair = Pair()
        pair.link(false)
        for index in 0...1 {
            var contact = Pair.contact("alice", callID: "c\(index)")
            contact.matching = matching
            pair.register(contact, at: index)
            pair.run(4)
        }
        pair.link(true)
        pair.run(8)
        let (first, second) = ("alice c0 1", "alice c1 1")
        #expect(
            pair.phones == (matching == .uriAndCallID ? [[first, second], [first, second]] : [[second], [second]]))
    }

    @Test func `a variable that is set during a split reaches the other server`() throws {
        var pair = Pair()
        pair.change(at: 0) { $0.invite(ModelCall("call")) }
        pair.run(8)
        pair.link(false)
        var value = DialogValue()
        (value.callID, value.variable, value.text) = (Text(0..<4), Text(4..<5), Text(5..<6))
        (value.hashID, value.valueType) = (1, 1)
        let routing = Routing(cluster: 1, source: 1, destination: 2)
        let packet = try #require(value.packet(in: .l, texts: Array("callkv".utf8), routing: routing))
        pair.change(at: 0) { server in
            server.apply(packet)
            return [packet]
        }
        pair.run(5)
        pair.link(true)
        pair.run(8)
        #expect(pair.servers[1].dialogs.first?.variables["k"] == "v")
    }

    @Test func `the log of a release that cannot be healed is refused with its cause`() throws {
        var pair = Pair()
        pair.agentsAreLinked = false
        pair.run(4)
        let passed = pair.agents[0]?.take(
            LedgerPage(release: Release(3, 1, 17)), of: 2, askedAt: pair.now, at: pair.now)
        #expect(
            passed == []
                && pair.agents[0]?.status.obstacle
                    == .unloggedPeer(2, cause: .otherRelease(Release(3, 1, 17)))
        )
        #expect(RecordPackets(Release(3, 2, 3), routing: Routing(cluster: 1, source: 9, destination: 1)) == nil)
    }

    @Test func `a damaged log is refused whole`() throws {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 0)
        let unsaved = pair.agents[0]?.takeUnsaved()
        let saved = try #require(unsaved)
        var next = pair.agent(0)
        let damaged = LedgerBatch(entries: saved.batch.entries.dropLast())
        let isRestored = next.restore(saved.memory, batches: [saved.batch, damaged])
        #expect(!isRestored && next.status.size.entries == 0)
    }
}
