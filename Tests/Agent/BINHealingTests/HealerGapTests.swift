import BINHealing
import BINMessages
import BINSimulation
import BINWire
import Testing

@Suite struct HealerGapTests {
    @Test(arguments: [true, false])
    func `a phone that the own sync has revived is reported, and its removal is not forgotten`(leavesBeforeGap: Bool) {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 1)
        pair.run(4)
        pair.link(false)
        pair.run(4)
        var refreshed = Pair.contact("alice", cseq: 2)
        refreshed.lastModified = UInt64(pair.now.unixSeconds + 3)
        pair.register(refreshed, at: 0)
        pair.run(2)
        if leavesBeforeGap { pair.remove("alice", at: 1) }
        pair.givesSyncs = false
        let isRestored = pair.restartAgent(1) { $0.run(1) }
        pair.agents[1]?.note(.waiting, of: .contact)
        pair.run(2)
        if !leavesBeforeGap { pair.remove("alice", at: 1) }
        pair.run(2)
        let donor = pair.servers[0]
        pair.servers[1].syncContacts(from: donor)
        pair.agents[1]?.note(.complete, of: .contact)
        pair.givesSyncs = true
        pair.run(2)
        pair.link(true)
        pair.run(10)
        #expect(isRestored && pair.repairs.isEmpty && pair.restraints == [[.laterRefresh], [.laterRefresh]])
    }

    @Test func `a call and a phone that end during a split while their agent is down do not return`() {
        var pair = Pair()
        pair.link(false)
        pair.run(4)
        pair.change(at: 0) { $0.invite(ModelCall("call")) }
        pair.register(Pair.contact("alice"), at: 0)
        pair.run(1)
        let isRestored = pair.restartAgent(0) {
            $0.change(at: 0) { $0.end($0.dialogs[0]) }
            $0.remove("alice", at: 0)
            $0.run(6)
        }
        pair.run(6)
        pair.link(true)
        pair.run(10)
        #expect(isRestored && pair.phones == [[], []] && pair.servers.allSatisfy(\.dialogs.isEmpty))
    }

    /// The server of a phone that has left comes back with the records of the other one, at once or after its agent.
    @Test(arguments: [0.4, 2, 5, 12], [0.4, 1, 10])
    func `a phone that leaves between the ends of an agent and its server does not return`(lead: Double, pause: Double)
    {
        var pair = Pair()
        for (index, user) in ["alice", "bob"].enumerated() { pair.register(Pair.contact(user), at: index) }
        pair.register(Pair.contact("stays"), at: 1)
        pair.run(8)
        let isRestored = pair.restartAgent(1) { pair in
            for user in ["alice", "bob"] { pair.remove(user, at: 1) }
            pair.run(lead)
            pair.restartServer(1, after: pause)
        }
        pair.run(15)
        #expect(isRestored && pair.phones == [["stays c 1"], ["stays c 1"]])
    }

    @Test(arguments: [3.0, 12], [0.4, 10])
    func `a phone that leaves a server whose agent hears nothing does not return`(lead: Double, pause: Double) {
        var pair = Pair()
        for (index, user) in ["alice", "bob"].enumerated() { pair.register(Pair.contact(user), at: index) }
        pair.register(Pair.contact("stays"), at: 1)
        pair.run(8)
        pair.deaf = [1]
        for user in ["alice", "bob"] { pair.remove(user, at: 1) }
        pair.run(lead)
        pair.restartServer(1, after: pause)
        pair.run(1)
        pair.deaf = []
        pair.run(15)
        #expect(pair.phones == [["stays c 1"], ["stays c 1"]])
    }

    /// The resumed agent runs for each time in `runs`, with a short pause in between. Then it notices its gap, or restarts.
    @Test(arguments: [[0.2], [3], [1.5, 0.2]], [false, true])
    func `phones of a split heal although a server gave up its suspended agent`(runs: [Double], restarts: Bool) {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 0)
        pair.run(4)
        let suspended = pair.agents[1].take()
        pair.run(15)
        pair.link(false)
        pair.run(1)
        for (index, user) in ["bob", "carol"].enumerated() {
            var contact = Pair.contact(user)
            contact.lastModified = UInt64(pair.now.unixSeconds)
            pair.register(contact, at: index)
        }
        pair.run(5)
        pair.link(true)
        pair.run(15)
        (pair.agents[1], pair.givesSyncs) = (suspended, false)
        pair.run(runs[0])
        for seconds in runs.dropFirst() {
            let paused = pair.agents[1].take()
            pair.run(2)
            pair.agents[1] = paused
            pair.run(seconds)
        }
        if restarts {
            let isRestored = pair.restartAgent(1) { $0.run(1) }
            #expect(isRestored)
        } else {
            pair.agents[1]?.noteGap()
        }
        pair.givesSyncs = true
        pair.run(20)
        #expect(pair.phones == Array(repeating: ["alice c 1", "bob c 1", "carol c 1"], count: 2))
    }

    @Test func `a change that waits for a suspended agent gets the time of its server`() {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 0)
        pair.run(4)
        pair.link(false)
        var suspended = pair.agents[0].take()
        pair.run(2)
        pair.register(Pair.contact("alice", callID: "first"), at: 1)
        pair.run(2)
        var contact = Pair.contact("alice", callID: "second")
        contact.lastModified = UInt64(pair.now.unixSeconds)
        let waiting = pair.servers[0].register(contact)
        pair.run(2)
        for packet in waiting { suspended?.log(packet, at: pair.now) }
        pair.agents[0] = suspended
        pair.run(6)
        pair.link(true)
        pair.run(10)
        #expect(pair.phones == [["alice second 1"], ["alice second 1"]])
    }
}
