import BINMessages
import BINSimulation
import BINWire
import Testing

@testable import BINHealing

/// Gateways, counts, and the servers' own syncs.
@Suite struct HealerDutiesTests {
    private let routing = Routing(cluster: 1, source: 1, destination: 9)

    @Test(arguments: ["lost", "arrived", "taken back", "at once"])
    func `a server gives up a tag only if it has missed a later takeover`(packet: String) {
        var pair = Pair()
        pair.servers[0].tags = packet == "at once" ? [] : ["vip", "own"]
        pair.servers[1].tags = []
        pair.run(10)
        pair.serversAreLinked = false
        for index in 0...1 { pair.servers[index].tags = index == 0 ? ["vip", "own"] : ["vip"] }
        pair.run(20)
        #expect(pair.repairs.isEmpty)
        pair.link(true)
        pair.run(2)
        if packet == "arrived" { pair.servers[0].tags = ["own"] }
        if packet == "taken back" {
            var message = SharingTagActive()
            message.tag = Text(0..<3)
            let announcement =
                message.packet(
                    in: ReplicationLayouts(Pair.packets.release).sync ?? .a, texts: Array("vip".utf8), routing: routing)
                ?? []
            pair.change(at: 0) { _ in [announcement] }
        }
        pair.run(30)
        #expect(
            pair.repairs.map { "\($0.action) \($0.subject.name ?? "") \($0.origin ?? 0) \($0.packets.count)" }
                == (packet == "lost" ? ["release vip 2 1"] : []))
    }

    @Test func `phones heal while the servers give no snapshots of their calls`() {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 0)
        pair.change(at: 0) { $0.invite(ModelCall("kept")) }
        pair.run(10)
        for index in 0...1 { pair.agents[index]?.note(.waiting, of: .dialog) }
        pair.link(false)
        pair.remove("alice", at: 0)
        pair.register(Pair.contact("bob"), at: 0)
        pair.change(at: 0) { $0.invite(ModelCall("new")) }
        pair.run(20)
        pair.link(true)
        pair.run(6)
        #expect(pair.phones == [["bob c 1"], ["bob c 1"]] && pair.calls[1] == ["kept"])
        #expect(pair.agents.allSatisfy { $0?.isSettled == false })
        for index in 0...1 { pair.agents[index]?.note(.complete, of: .dialog) }
        pair.run(8)
        #expect(pair.servers[1].dialogs.count == 2 && pair.agents.allSatisfy { $0?.isSettled == true })
    }

    /// Returns two servers in a split, in which the first one has given its two gateways these flags.
    private func split(flags: [Int32]) -> Pair {
        var pair = Pair()
        pair.servers[0].tags = ["vip"]
        pair.servers[1].tags = []
        pair.link(false)
        pair.run(6)
        for (name, flag) in zip(["a", "b"], flags) where flag != 0 {
            pair.change(at: 0) { $0.set(gateway: name, flags: flag) }
        }
        pair.run(5)
        return pair
    }

    @Test func `a gateway that is switched off reaches the other server`() {
        var pair = split(flags: [12, 0])
        pair.link(true)
        pair.run(5)
        #expect(Set(pair.repairs.map(\.action)) == [.disable] && pair.repairs.allSatisfy { $0.origin == 1 })
    }

    @Test func `gateways follow the server that has taken the tag`() {
        var pair = split(flags: [4, 4])
        pair.servers[1].tags = ["vip"]
        pair.link(true)
        pair.servers[0].tags = []
        pair.run(60)
        #expect(!pair.repairs.isEmpty && pair.repairs.allSatisfy { $0.action == .enable && $0.origin == 2 })
    }

    @Test func `a probe that times out after its server has lost the tag is undone`() {
        var pair = split(flags: [4, 0])
        pair.link(true)
        pair.run(10)
        pair.servers[0].tags = []
        pair.servers[1].tags = ["vip"]
        pair.run(1)
        pair.change(at: 1) { $0.set(gateway: "a", flags: 0) }
        pair.run(10)
        pair.repairs = []
        pair.servers[0].gateways["a"] = 4
        pair.run(35)
        #expect(pair.repairs.first?.action == .enable && pair.repairs.first?.origin == 2)
    }

    @Test func `counts are passed on in the name of their server, and only over a broken link`() throws {
        var pair = Pair()
        var writer = PacketWriter()
        let name = Array("ratelimit-pipe-repl".utf8)
        try writer.begin(capability: name.span.bytes, type: 0, version: 1, framing: .v2_3)
        try writer.finish(routing: routing)
        let packet = writer.bytes.array
        for isLinked in [true, false] {
            pair.serversAreLinked = isLinked
            pair.run(1)
            pair.change(at: 0) { _ in [packet] }
            pair.run(1)
            #expect(pair.passed == (isLinked ? [] : [packet.dropLast(4) + [1, 0, 0, 0]]))
        }
    }

    @Test func `a call that begins while its server waits for a sync is protected`() {
        var pair = Pair()
        pair.agents[0]?.note(.waiting, of: .dialog)
        pair.change(at: 0) { $0.invite(ModelCall("call")) }
        pair.run(0.2)
        #expect(pair.repairs.map(\.reason) == [.protected])
    }

    @Test func `a failed sync is completed after all records are written`() {
        var pair = Pair()
        pair.register(Pair.contact("alice"), at: 1)
        pair.run(2)
        pair.agents[0]?.note(ServerSync(report: "Sync timed out, received [7] chunks"), of: .contact)
        pair.run(2)
        #expect(pair.repairs.map(\.action) == [.store, .complete])
        #expect(pair.repairs.last?.packets.first?.suffix(16).first == 7)
    }

    @Test(arguments: [([2, 3], true), ([2, 3], false), ([2, 3, 2], true), ([2], true)] as [([Int32], Bool)])
    func `a sync from two donors is ended with the sum of their chunks`(donors: [Int32], isStuck: Bool) throws {
        let pair = Pair()
        var agent = try #require(pair.agents[0])
        agent.tick(links: [2: ServerLink(.direct), 3: ServerLink(.none)], serverStart: "a", at: pair.now)
        agent.note(isStuck ? .receiving : .complete, of: .contact)
        for donor in donors {
            let packets = RecordPackets(
                ModelServer.release, routing: Routing(cluster: 1, source: donor, destination: 1))
            agent.noteEndOfSync(
                try #require(packets?.packet(endingSyncOf: CapabilityName.contacts, chunks: 7)), at: pair.now)
        }
        #expect(agent.repairs(limit: 10, at: pair.now.advanced(by: .milliseconds(500))).isEmpty)
        let counts = agent.repairs(limit: 10, at: pair.now.advanced(by: .seconds(1))).map {
            $0.packets.first?.suffix(16).first
        }
        #expect(counts == (isStuck && donors.count > 1 ? [UInt8(7 * donors.count)] : []))
    }

    @Test(arguments: [(nil, 500), ("Sync requested from node [2]", 500), ("Sync requested", 600)] as [(String?, Int)])
    func `a server that may be getting a sync gets no bulk of repairs`(report: String?, count: Int) {
        var pair = Pair(restore: .all)
        for number in 0..<600 { pair.register(Pair.contact("u\(number)"), at: 0) }
        pair.agents[0]?.note(ServerSync(report: report), of: .contact)
        pair.starts[0] = "b"
        pair.run(5)
        #expect(pair.repairs.count == count)
    }
}
