import BINHealing
import BINMessages
import BINSimulation
import BINWire
import Testing

/// The proposals of the healer in a pair whose first server has the sharing tag.
@Suite struct WriteGateTests {
    private var pair = Pair()

    init() {
        pair.servers[0].tags = ["vip"]
        pair.run(3)
    }

    private func call(_ callID: String, isPinged: Bool = false, passage: Int = 0) -> ModelCall {
        var call = ModelCall(callID, tag: "vip")
        call.isPinged = isPinged
        call.passage = passage
        call.variables["hop"] = "\(passage)"
        return call
    }

    // MARK: Timeouts

    @Test(arguments: [true, false])
    mutating func `a cut-off server ends a pinged call only while the tag stays`(moves: Bool) {
        let call = call("pinged", isPinged: true)
        pair.change(at: 0) { $0.invite(call) }
        pair.partition {
            if moves { $0.servers[1].tags = ["vip"] }
            $0.run(5)
            $0.change(at: 0) { $0.end($0.dialogs[0]) }
            if moves { $0.servers[0].tags = [] }
        }
        #expect(pair.calls[1] == (moves ? ["pinged"] : []) && pair.restraints[1] == (moves ? [.serving] : []))
    }

    @Test(arguments: [("REMOVE", true), ("NAT", false)])
    mutating func `a phone stays if missing pings can explain its removal`(flag: String, stays: Bool) {
        var contact = Pair.contact("alice")
        contact.branchFlags = BranchFlags(names: [flag])
        pair.register(contact, at: 0)
        pair.partition { $0.change(at: 0) { $0.remove($0.contacts[0], withAoR: false) } }
        #expect(pair.phones == [[], stays ? ["alice c 1"] : []])
    }

    @Test mutating func `the new owner of a tag gets no call whose BYE it may have refused`() {
        let call = call("old")
        pair.partition {
            $0.change(at: 0) { $0.invite(call) }
            $0.servers[1].tags = ["vip"]
        }
        #expect(pair.calls[1] == [] && pair.restraints[1] == [.ownerLacks])
    }

    @Test(arguments: [0, 1])
    mutating func `a tag stays with the host that has the address`(holder: Int) {
        pair.partition {
            $0.servers[1].tags = ["vip"]
            $0.traits[1 - holder].hasAddresses = false
        }
        #expect(pair.servers[holder].tags == ["vip"] && pair.servers[1 - holder].tags == [])
    }

    // MARK: The operator

    @Test mutating func `a gateway that was off before the agents knew it follows the operator who switches it on`() {
        for index in 0...1 {
            pair.servers[index].gateways["a"] = 12
            let isRestored = pair.restartAgent(index) { _ in }
            #expect(isRestored)
        }
        pair.run(8)
        pair.partition { $0.change(at: 0) { $0.set(gateway: "a", flags: 0) } }
        #expect(pair.servers.map { $0.gateways["a"] } == [0, 0])
    }

    @Test mutating func `a gateway that is drained on the backup stays off`() {
        pair.servers[1].gateways["a"] = 12
        pair.partition { $0.change(at: 0) { $0.set(gateway: "a", flags: 0) } }
        #expect(pair.repairs.isEmpty && pair.restraints[1] == [.operatorChange])
    }

    @Test(arguments: [true, false])
    mutating func `a gateway that a reload has replaced stays on`(isDrainedInCut: Bool) {
        if !isDrainedInCut { pair.change(at: 0) { $0.set(gateway: "a", flags: 12) } }
        pair.partition {
            if isDrainedInCut { $0.change(at: 0) { $0.set(gateway: "a", flags: 12) } }
            $0.run(5)
            for index in 0...1 { $0.servers[index].gateways["a"] = 0 }
        }
        #expect(pair.repairs.isEmpty)
    }

    @Test(arguments: [0, 1], [true, false])
    mutating func `the trusted server decides, and only an applied plan is written`(trusted: Int, applies: Bool) throws
    {
        let call = call("pinged", isPinged: true)
        pair.change(at: 0) { $0.invite(call) }
        pair.register(Pair.contact("alice"), at: 0)
        pair.partition {
            $0.servers[1].tags = ["vip"]
            $0.change(at: 0) { $0.end($0.dialogs[0]) }
            for user in ["alice", "bob"] { _ = $0.servers[0].register(Pair.contact(user, cseq: 5)) }
            $0.servers[1].gateways["a"] = 12
        }
        let before = pair
        let agent = try #require(pair.agents[0])
        let records = pair.servers.compactMap { $0.snapshot(of: Healer.Kind.repairable, for: agent) }
        var plan = OperatorPlan(following: Int32(trusted + 1), records[trusted], since: pair.now)
        plan.compare(records[1 - trusted], of: Int32(2 - trusted)) { _ in true }
        pair.agents[0]?.review(&plan, applies: applies, at: before.now)
        pair.run(70)
        pair.partition { _ in }
        #expect(plan.repairs.count == 4)
        for index in 0...1 {
            let model = applies ? trusted : index
            #expect(pair.phones[index] == before.phones[model] && pair.calls[index] == before.calls[model])
            #expect(pair.servers[index].gateways == before.servers[model].gateways)
        }
    }

    @Test mutating func `an agent that only reports writes an order`() throws {
        pair = Pair(writes: false)
        _ = pair.servers[0].register(Pair.contact("alice"))
        let agent = try #require(pair.agents[0])
        let records = pair.servers.compactMap { $0.snapshot(of: [.contact], for: agent) }
        let now = pair.now
        var plan = OperatorPlan(following: 1, records[0], since: now)
        plan.compare(records[1], of: 2) { _ in true }
        pair.agents[0]?.review(&plan, applies: true, at: now)
        pair.run(5)
        #expect(pair.phones[1] == ["alice c 1"] && pair.agents[0]?.reportingPeer == nil)
    }

    @Test(
        arguments: [([["a"], []], true), ([["a"], ["b"]], true), ([["a"], ["b"]], false)] as [([Set<String>], Bool)])
    mutating func `an order can let each record follow the server that serves it`(tags: [Set<String>], wereEqual: Bool)
        throws
    {
        for index in 0...1 { pair.servers[index].tags = tags[index] }
        pair.run(5)
        let equalAt = pair.now.unixSeconds
        for (index, user, time) in [(0, "new", equalAt + 1), (1, "left", equalAt - 60)] {
            var contact = Pair.contact(user)
            contact.lastModified = UInt64(time)
            _ = pair.servers[index].register(contact)
            _ = pair.servers[index].invite(ModelCall(user, tag: "a"), bucket: Int32(index))
        }
        let agent = try #require(pair.agents[0])
        let records = pair.servers.compactMap { $0.snapshot(of: Healer.Kind.repairable, for: agent) }
        let now = pair.now
        let choice = agent.servingChoice(equalAt: wereEqual ? equalAt : nil)
        var plan = OperatorPlan(following: choice, among: [1: records[0], 2: records[1]], since: now)
        for index in 0...1 { plan.compare(records[index], of: Int32(index + 1)) { _ in true } }
        pair.agents[0]?.review(&plan, applies: true, at: now)
        pair.run(5)
        #expect(pair.calls == [["new"], ["new"]])
        #expect(pair.phones == [["new c 1"], [wereEqual ? "new c 1" : "left c 1"]])
    }

    // MARK: Exact writes

    @Test mutating func `each passage of a call keeps its own variables`() {
        let passages = [call("spiral"), call("spiral", passage: 1)]
        pair.partition { pair in for passage in passages { pair.change(at: 0) { $0.invite(passage) } } }
        #expect(pair.servers[1].dialogs.count == 2 && Set(pair.servers[1].dialogs) == Set(pair.servers[0].dialogs))
    }

    @Test mutating func `two passages with one number are left alone`() {
        let passages = [call("spiral"), call("spiral", passage: 1)]
        pair.partition { pair in for index in 0...1 { pair.change(at: index) { $0.invite(passages[index]) } } }
        #expect(pair.repairs.isEmpty && pair.restraints.contains([.ambiguous]))
    }

    @Test(arguments: [1, 7] as [Int32])
    mutating func `a contact that is published again after its removal stays`(cseq: Int32) {
        pair.register(Pair.contact("web", cseq: cseq), at: 0)
        pair.run(10)
        pair.remove("web", at: 0)
        pair.run(0.2)
        pair.register(Pair.contact("web", cseq: cseq), at: 1)
        pair.partition { _ in }
        #expect(pair.phones == [["web c \(cseq)"], ["web c \(cseq)"]])
    }

    @Test mutating func `a push contact heals without hitting the desk phone of its user`() {
        var app = Pair.contact("alice", callID: "app")
        app.uri = "sip:app@192.0.2.2;pn-prid=token"
        app.matching = .parameters(["pn-prid"])
        pair.register(Pair.contact("alice"), at: 0)
        pair.serversAreLinked = false
        pair.run(6)
        for uri in [app.uri, "sip:app@192.0.2.3;pn-prid=token"] {
            app.uri = uri
            app.cseq += 1
            var other = ModelServer(1)
            pair.change(at: 0) { _ in other.register(app) }
            pair.run(3)
            #expect(Set(pair.servers[1].contacts.map(\.uri)) == [uri, "sip:alice@192.0.2.1"])
        }
    }

    @Test mutating func `a write that the server refuses is tried three times`() {
        pair.takesRepairs = false
        pair.partition { $0.register(Pair.contact("alice"), at: 0) }
        pair.run(60)
        #expect(pair.repairs.count == 3 && pair.restraints[1] == [.refused] && pair.agents[1]?.isSettled == true)
    }

    @Test mutating func `the limit holds back the removals of calls, and nothing else`() {
        for call in (0..<150).map({ call("c\($0)") }) { pair.change(at: 0) { $0.invite(call) } }
        pair.partition {
            $0.change(at: 0) { server in server.dialogs.flatMap { server.end($0) } }
            $0.register(Pair.contact("alice"), at: 0)
        }
        #expect(pair.calls[1].count == 150 && pair.phones[1] == ["alice c 1"] && pair.restraints[1] == [.removalLimit])
    }

    // MARK: Rest

    @Test(arguments: [1.0, 3], [1, 2])
    mutating func `a busy phone causes no repairs after a fault`(interval: Double, servers: Int) {
        pair.serversAreLinked = false
        for step in 1...30 {
            if step == 5 { pair.link(true) }
            if step == 15 {
                pair.repairs = []
                pair.snapshots = 0
            }
            pair.register(Pair.contact("busy", cseq: Int32(step)), at: step % servers)
            pair.run(interval)
        }
        #expect(pair.repairs.isEmpty && pair.snapshots == 0)
    }

    @Test mutating func `the phone of an unsynced server waits until that can be asked`() {
        for kind in [Healer.Kind.contact, .dialog] { pair.agents[1]?.note(.receiving, of: kind) }
        pair.agents[1]?.noteGap()
        pair.partition { $0.register(Pair.contact("alice"), at: 1) }
        #expect(pair.phones[0] == [] && pair.restraints[0] == [.noWitness])
        #expect(pair.agents[1]?.status.doubt == .unsynced(.contact))
        pair.agents[1]?.note(.complete, of: .contact)
        pair.run(8)
        #expect(pair.phones[0] == ["alice c 1"])
    }
}
