import BINHealing
import BINMessages
import BINSimulation
import Testing

@Suite struct RestoreTests {
    /// Returns two servers with a phone over UDP, one over TCP, and a call.
    private func populated(_ scope: RestoreScope? = .contacts) -> Pair {
        var pair = Pair(restore: scope)
        var connected = Pair.contact("tcp")
        connected.received = "sip:192.0.2.1:40000;Transport=TCP"
        for contact in [Pair.contact("udp"), connected] { pair.register(contact, at: 0) }
        pair.change(at: 0) { $0.invite(ModelCall("call")) }
        pair.run(5)
        return pair
    }

    private func restartAll(_ pair: inout Pair, meanwhile: (inout Pair) -> Void = { _ in }) {
        pair.deaf = [0, 1]
        pair.serversAreLinked = false
        pair.run(2)
        meanwhile(&pair)
        pair.run(2)
        let tags = pair.servers[0].tags
        pair.servers = [ModelServer(1), ModelServer(2)]
        pair.servers[0].tags = tags
        pair.starts = ["b", "b"]
        pair.deaf = []
        pair.serversAreLinked = pair.agentsAreLinked
        pair.run(10)
    }

    @Test(arguments: RestoreScope.allCases, [false, true])
    func `the setting decides what returns after a restart of all servers`(scope: RestoreScope, hasSQL: Bool) {
        var pair = populated(scope)
        for index in 0...1 { pair.traits[index].loadsContacts = hasSQL }
        restartAll(&pair)
        let phones = scope == .all ? ["tcp c 1", "udp c 1"] : scope == .contacts && !hasSQL ? ["udp c 1"] : []
        #expect(pair.phones == [phones, phones] && pair.calls[0] == (scope == .all ? ["call"] : []))
        #expect(pair.restraints == [[], []])
    }

    @Test(
        arguments: [ServerTraits.Registrar.plain, .limited, .midRegistrar, .absent, .unknown],
        [nil, RestoreScope.contacts])
    func `without the setting, only a plain registrar gets its contacts back`(
        registrar: ServerTraits.Registrar, scope: RestoreScope?
    ) {
        var pair = populated(scope)
        for index in 0...1 { pair.traits[index].registrar = registrar }
        restartAll(&pair)
        let phones = scope != nil || registrar == .plain ? ["udp c 1"] : []
        #expect(pair.phones == [phones, phones] && pair.restraints == [[], []])
    }

    @Test func `nothing returns before the log of a peer that was still running is read`() {
        var pair = populated()
        restartAll(&pair) { $0.agentsAreLinked = false }
        #expect(pair.phones == [[], []] && pair.restraints[0] == [.awaitsLog])
        pair.link(true)
        pair.run(10)
        #expect(pair.phones == [["udp c 1"], ["udp c 1"]])
    }

    @Test func `the repair of an operator does not outlast a restart`() throws {
        var pair = populated(RestoreScope.none)
        _ = pair.servers[0].register(Pair.contact("unlogged"))
        let agent = try #require(pair.agents[0])
        let records = pair.servers.compactMap { $0.snapshot(of: [.contact], for: agent) }
        let now = pair.now
        var plan = OperatorPlan(following: 1, records[0], since: now)
        plan.compare(records[1], of: 2) { _ in true }
        pair.agents[0]?.review(&plan, applies: true, at: now)
        pair.run(5)
        #expect(pair.phones[1].contains("unlogged c 1"))
        restartAll(&pair)
        #expect(pair.phones == [[], []])
    }

    @Test func `a call that no server has after a restart is no difference`() {
        var pair = populated()
        pair.servers[0].tags = ["vip"]
        pair.change(at: 0) { $0.invite(ModelCall("tagged", tag: "vip")) }
        pair.run(10)
        restartAll(&pair)
        #expect(pair.calls == [[], []] && pair.restraints == [[], []])
    }

    @Test func `a restored call follows its origin before the server has a donor`() {
        var pair = populated(.all)
        var changed = ModelCall("call")
        changed.cseq = 2
        pair.partition {
            $0.change(at: 0) { $0.invite(changed) }
            $0.run(2)
            $0.servers[1] = ModelServer(2)
            $0.starts[1] = "b"
            $0.agents[1]?.note(.waiting, of: .dialog)
        }
        #expect(pair.servers[1].dialogs.map(\.cseq) == [2])
    }

    @Test func `the last running server gets its phones back alone`() {
        var pair = populated()
        pair.agents[1] = nil
        pair.link(false)
        pair.run(10)
        let isRestored = pair.restartAgent(0) { restartAll(&$0) }
        pair.run(10)
        #expect(isRestored && pair.phones[0] == ["udp c 1"])
    }

    @Test func `nothing returns if an agent has stopped before its server`() {
        var pair = populated()
        pair.agents[0]?.noteExit()
        let isRestored = pair.restartAgent(0) { restartAll(&$0) }
        pair.run(10)
        #expect(isRestored && pair.phones == [[], []])
    }

    @Test(arguments: [RestoreScope.contacts, .all])
    func `one order starts the stopped cluster empty`(scope: RestoreScope) {
        var pair = populated(scope)
        var running = pair.agents[0]?.forget(at: pair.now)
        #expect(running == 1)
        restartAll(&pair) { pair in
            let now = pair.now
            running = pair.agents[0]?.forget(at: now)
        }
        #expect(running == nil && pair.repairs.isEmpty)
    }
}
