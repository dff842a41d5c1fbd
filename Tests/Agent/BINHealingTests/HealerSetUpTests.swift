import BINHealing
import BINMessages
import BINSimulation
import BINWire
import Testing

@Suite struct HealerSetUpTests {
    /// Registers a phone at servers that match by Call-ID, although their packets do not say so.
    private func register(_ callID: String, cseq: Int32 = 1, at index: Int, in pair: inout Pair) throws {
        var producer = try ReplicationProducer(
            for: ModelServer.release, routing: Routing(cluster: 1, source: Int32(index + 1), destination: 9))
        var contact = Pair.contact("alice", callID: callID, cseq: cseq)
        let (packet, now) = (try cseq > 1 ? producer.update(contact) : producer.insert(contact), pair.now)
        pair.agents[index]?.log(packet, at: now)
        contact.matching = .uriAndCallID
        for server in 0...1 where server == index || pair.serversAreLinked {
            pair.servers[server].apply(try producer.insert(contact))
        }
        pair.run(4)
    }

    @Test func `contacts that a server inserts beside one with their URI survive refreshes and restarts`() throws {
        var pair = Pair()
        try register("c0", at: 0, in: &pair)
        try register("c1", at: 1, in: &pair)
        try register("c0", cseq: 2, at: 0, in: &pair)
        let isRestored = pair.restartAgent(1) { _ in }
        try register("c2", at: 1, in: &pair)
        pair.agents[0]?.noteDifference()
        pair.run(8)
        #expect(isRestored && pair.phones == Array(repeating: ["alice c0 2", "alice c1 1", "alice c2 1"], count: 2))
    }

    @Test(arguments: [false, true])
    func `the first twins survive, although they arise during a split`(agentsAreLinked: Bool) throws {
        var pair = Pair()
        try register("c0", at: 0, in: &pair)
        (pair.serversAreLinked, pair.agentsAreLinked) = (false, agentsAreLinked)
        pair.run(4)
        try register("c1", at: 1, in: &pair)
        pair.link(true)
        pair.run(8)
        #expect(pair.phones == Array(repeating: ["alice c0 1", "alice c1 1"], count: 2))
        #expect(!pair.repairs.contains { $0.action == .remove })
    }

    @Test func `twins of different sides survive if the operator has named the matching mode`() throws {
        var pair = Pair(keepsTwins: true)
        pair.link(false)
        for index in 0...1 { try register("c\(index)", at: index, in: &pair) }
        pair.link(true)
        pair.run(8)
        #expect(pair.phones == Array(repeating: ["alice c0 1", "alice c1 1"], count: 2))
    }

    @Test func `twins that all servers hold stay, even if the operator has named the other matching mode`() throws {
        var pair = Pair(keepsTwins: false)
        for index in 0...1 { try register("c\(index)", at: index, in: &pair) }
        for index in 0...1 { pair.agents[index]?.noteDifference() }
        pair.run(8)
        #expect(pair.phones == Array(repeating: ["alice c0 1", "alice c1 1"], count: 2))
        #expect(pair.restraints == [[.contradicted], [.contradicted]])
    }

    @Test func `a contact that is inserted where its twin was lost replaces it`() {
        var pair = Pair()
        pair.register(Pair.contact("alice", callID: "c0"), at: 0)
        pair.run(4)
        pair.link(false)
        _ = pair.servers[1].remove(pair.servers[1].contacts[0])
        for cseq: Int32 in 1...2 { pair.register(Pair.contact("alice", callID: "c1", cseq: cseq), at: 1) }
        pair.run(4)
        pair.link(true)
        pair.run(8)
        #expect(pair.phones == [["alice c1 2"], ["alice c1 2"]])
    }

    @Test func `a contact of mid_registrar ends without a packet that unregisters it`() {
        var pair = Pair()
        var contact = Pair.contact("alice")
        contact.keyValues["expO"] = 600
        pair.register(contact, at: 0)
        pair.run(4)
        pair.link(false)
        pair.remove("alice", at: 0)
        pair.run(4)
        pair.link(true)
        let isRestored = pair.restartAgent(1) { _ in }
        pair.run(10)
        #expect(isRestored && pair.phones == [[], []])
        #expect(!pair.repairs.flatMap(\.packets).contains(where: ModelServer.unregisters))
    }

    @Test func `in a possible federation, calls heal, and the contacts stay in doubt until one changes`() {
        var pair = Pair()
        for index in 0...1 { pair.agents[index]?.note(mayBeFederated: true) }
        pair.serversAreLinked = false
        pair.run(4)
        pair.change(at: 0) { $0.invite(ModelCall("call")) }
        pair.run(8)
        #expect(pair.calls[1] == ["call"] && pair.agents[1]?.status.doubt == .possibleFederation)
        pair.register(Pair.contact("alice"), at: 0)
        pair.run(4)
        #expect(pair.phones[1] == ["alice c 1"] && pair.agents[1]?.status.doubt == nil)
    }

    @Test func `a kind that one agent leaves out heals nowhere, and the others go on`() {
        var pair = Pair { settings in
            guard settings.node == 1 else { return }
            settings.kinds = [.contact]
            settings.unlogged = [.dialog, .gateway]
        }
        pair.partition { pair in
            pair.register(Pair.contact("alice"), at: 0)
            pair.change(at: 1) { $0.invite(ModelCall("call")) }
        }
        #expect(pair.phones[1] == ["alice c 1"] && pair.calls == [[], ["call"]])
    }
}
