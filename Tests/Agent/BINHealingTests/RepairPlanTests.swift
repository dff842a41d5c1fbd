import BINHealing
import BINMessages
import BINSimulation
import BINWire
import Testing

@Suite struct RepairPlanTests {
    private func contact(_ user: String, callID: String = "c", cseq: Int32 = 1, at time: UInt64) -> Contact {
        var contact = Pair.contact(user, callID: callID, cseq: cseq)
        contact.lastModified = time
        return contact
    }

    /// Returns the contacts of two servers after their repairs, and the doubts.
    private func repair(_ contacts: [[Contact]], split: Int64? = nil, start: Int64? = 0) throws
        -> (phones: [[String]], doubts: [RepairPlan.Reason])
    {
        var pair = Pair()
        for (index, contacts) in contacts.enumerated() {
            for contact in contacts { _ = pair.servers[index].register(contact) }
        }
        let plan = try plan(pair, split: split, start: start)
        write(plan.repairs, to: &pair)
        return (pair.phones, plan.undecided.map(\.reason))
    }

    /// - Parameter extra: further records of the second server.
    private func plan(
        _ pair: Pair, extra: [[UInt8]] = [], split: Int64?, start: Int64? = 0,
        change: (inout RepairPlan.Server) -> Void = { _ in }
    ) throws -> RepairPlan {
        let servers = try pair.servers.indices.map { index in
            let routing = Routing(cluster: 1, source: 9, destination: Int32(index + 1))
            var server = RepairPlan.Server(try #require(RecordPackets(ModelServer.release, routing: routing)))
            server.records =
                pair.servers[index].versions(Pair.packets)
                + (index == 1 ? extra : []).compactMap(
                    server.packets.version(in:))
            (server.earlier, server.start) = (server.records, start)
            server.activeTags = ["tag\(index + 1)"]
            server.addresses = [IPAddress(ipv4: UInt32(index + 1))]
            server.traits = pair.traits[index]
            change(&server)
            return server
        }
        return RepairPlan(servers, split: split, at: pair.now)
    }

    private func write(_ repairs: [(node: Int32, repair: Repair)], to pair: inout Pair) {
        for (node, repair) in repairs {
            for packet in repair.packets { pair.servers[Int(node) - 1].apply(packet) }
        }
    }

    @Test func `the copy of a record that has ended since the plan is taken back`() throws {
        var pair = Pair()
        for user in ["leaves", "stays"] { _ = pair.servers[0].register(contact(user, at: 15)) }
        var plan = try plan(pair, split: 10)
        pair.remove("leaves", at: 0)
        write(plan.repairs, to: &pair)
        #expect(plan.origins.map(\.routing.destination) == [1] && pair.phones[1].count == 2)
        let records = pair.servers[0].versions(Pair.packets)
        write(plan.withdrawCopies(of: 1, keeping: records), to: &pair)
        #expect(pair.phones == [["stays c 1"], ["stays c 1"]])
    }

    @Test(arguments: [(Int64(9), 0), (10, 0), (11, 1)])
    func `a call that its owner lacks is removed or left, and never copied`(start: Int64, left: Int) throws {
        var (call, texts) = (DialogCreated(), TextArena())
        (call.content.callID, call.content.fromTag, call.content.toTag) = (
            texts.add("c"), texts.add("a"), texts.add("b")
        )
        (call.content.variables, call.content.state) = (texts.add("dlgX_shtag#1#tag1|"), 4)
        (call.content.hashID, call.content.startTime) = (1, .init(start))
        let packet = try #require(call.packet(in: .l, texts: texts.bytes, routing: Pair.packets.routing))
        let plan = try plan(Pair(), extra: [packet], split: 10)
        #expect(plan.repairs.map { "\($0.node) \($0.repair.action)" } == Array(repeating: "2 remove", count: 1 - left))
        #expect(plan.undecided.map(\.reason) == Array(repeating: .doubt(.endedOrElsewhere), count: left))
    }

    @Test func `the higher CSeq wins, and between Call-IDs the later time`() throws {
        let result = try repair([
            [contact("alice", cseq: 2, at: 1), contact("bob", callID: "old", cseq: 9, at: 5)],
            [contact("alice", at: 9), contact("bob", callID: "new", at: 6)],
        ])
        #expect(result.phones == Array(repeating: ["alice c 2", "bob new 1"], count: 2) && result.doubts.isEmpty)
    }

    @Test func `a phone on one server is decided only by the start of the split`() throws {
        let contacts = [[contact("left", at: 5), contact("new", at: 15)], []]
        #expect(try repair(contacts).doubts == [.doubt(.newOrRemoved), .doubt(.newOrRemoved)])
        #expect(try repair(contacts).phones == [["left c 1", "new c 1"], []])
        #expect(try repair(contacts, split: 10).phones == [["new c 1"], ["new c 1"]])
    }

    @Test(arguments: [(Int64?.none, RepairPlan.Doubt.unknownStart), (7, .restarted)])
    func `nothing is removed that a restart explains`(start: Int64?, doubt: RepairPlan.Doubt) throws {
        let result = try repair([[contact("alice", at: 5)], []], split: 10, start: start)
        #expect(result.phones == [["alice c 1"], []] && result.doubts == [.doubt(doubt)])
    }

    @Test(arguments: [
        ("only tag", Restraint.serving), ("floating address", .serving), ("unknown addresses", .serving),
        ("disabled link", .disabledLink),
    ])
    func `the guard keeps a phone that the plan would remove`(fact: String, restraint: Restraint) throws {
        var pair = Pair()
        _ = pair.servers[0].register(contact("alice", at: 5))
        let plan = try plan(pair, split: 10) { server in
            if fact == "only tag" { server.activeTags = server.node == 1 ? ["vip"] : [] }
            if fact == "floating address" { server.addresses = [IPAddress(ipv4: 100)] }
            if fact == "unknown addresses" { server.addresses = nil }
            if fact == "disabled link" { server.disabledPeers = [1] }
        }
        #expect(plan.repairs.isEmpty && plan.undecided.map(\.reason) == [.restraint(restraint)])
    }

    @Test func `beside a limit, an active server gets only one contact of a user`() throws {
        var pair = Pair()
        for name in ["first", "second"] {
            var contact = contact("alice", callID: name, at: 15)
            contact.uri = "sip:\(name)@192.0.2.1"
            _ = pair.servers[0].register(contact)
        }
        let plan = try plan(pair, split: 10) { $0.traits.registrar = .limited }
        #expect(plan.repairs.count == 1 && plan.undecided.map(\.reason) == [.restraint(.contactLimit)])
    }

    @Test func `a call that cannot be read is not called equal`() throws {
        var server = ModelServer(2)
        let packets = server.invite(ModelCall("call", tag: "tag1")).map(Pair.withUnknownType)
        let plan = try plan(Pair(), split: 10) { server in
            server.records = packets.compactMap(server.packets.version)
            server.earlier = server.records
        }
        #expect(plan.repairs.isEmpty && plan.undecided.map(\.reason) == [.restraint(.unreadable)])
    }
}
