import BINHealing
import BINMessages
import BINSimulation
import BINWire
import Testing

@Suite struct HealerGapTests {
    @Test func `a call and a phone that end during a split while their agent is down do not return`() {
        var pair = Pair()
        pair.link(false)
        pair.run(4)
        pair.change(at: 0) { $0.invite("call", cseq: 1) }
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

    @Test(arguments: [false, true])
    func `a change that an agent learns of late gets the time of its server`(isSuspended: Bool) {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 0)
        pair.run(4)
        pair.link(false)
        var waiting: [[UInt8]] = []
        func meanwhile(_ pair: inout Pair) {
            pair.run(2)
            pair.register(Pair.contact("alice", callID: "first"), at: 1)
            pair.run(2)
            var contact = Pair.contact("alice", callID: "second")
            contact.lastModified = UInt64(pair.now.unixSeconds)
            waiting = pair.servers[0].register(contact)
            pair.run(2)
        }
        if isSuspended {
            var agent = pair.agents[0].take()
            meanwhile(&pair)
            for packet in waiting { agent?.log(packet, at: pair.now) }
            pair.agents[0] = agent
        } else {
            let isRestored = pair.restartAgent(0, boots: false, meanwhile: meanwhile)
            #expect(isRestored)
        }
        pair.run(6)
        pair.link(true)
        pair.run(10)
        #expect(pair.phones == [["alice second 1"], ["alice second 1"]])
    }
}
