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
        -> (phones: [[String]], doubts: [RepairPlan.Doubt])
    {
        var pair = Pair()
        let servers = try contacts.enumerated().map { index, contacts in
            for contact in contacts { _ = pair.servers[index].register(contact) }
            let routing = Routing(cluster: 1, source: 9, destination: Int32(index + 1))
            var server = RepairPlan.Server(try #require(RecordPackets(ModelServer.release, routing: routing)))
            server.records = pair.servers[index].sync.compactMap(server.packets.version(in:))
            (server.earlier, server.start) = (server.records, start)
            return server
        }
        let plan = RepairPlan(servers, split: split, at: pair.now)
        for (node, repair) in plan.repairs {
            for packet in repair.packets { pair.servers[Int(node) - 1].apply(packet) }
        }
        return (pair.phones, plan.undecided.map(\.doubt))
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
        #expect(try repair(contacts).doubts == [.newOrRemoved, .newOrRemoved])
        #expect(try repair(contacts).phones == [["left c 1", "new c 1"], []])
        #expect(try repair(contacts, split: 10).phones == [["new c 1"], ["new c 1"]])
    }

    @Test(arguments: [(Int64?.none, RepairPlan.Doubt.unknownStart), (7, .restarted)])
    func `nothing is removed that a restart explains`(start: Int64?, doubt: RepairPlan.Doubt) throws {
        let result = try repair([[contact("alice", at: 5)], []], split: 10, start: start)
        #expect(result.phones == [["alice c 1"], []] && result.doubts == [doubt])
    }
}
