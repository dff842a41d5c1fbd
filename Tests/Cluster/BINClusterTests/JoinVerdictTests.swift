import BINCluster
import BINMessages
import BINWire
import Testing

/// Whether a new node may come up (GU-16), and how a member finds that out by itself (GU-17).
@Suite struct JoinVerdictTests {
    private func server(_ node: Int32, _ calls: JoinFacts.Calls, _ change: (inout JoinFacts) -> Void = { _ in })
        -> JoinFacts
    {
        var facts = JoinFacts(of: node, calls: calls)
        (facts.sharesDialogs, facts.hasBackupTag, facts.syncsByItself) = (true, true, true)
        change(&facts)
        return facts
    }

    @Test func `each single reason makes a server harmless`() {
        let servers = [
            server(1, .tagged), server(2, .untagged) { $0.sharesDialogs = false },
            server(3, .untagged) { $0.hasBackupTag = false }, server(4, .untagged) { $0.syncsByItself = false },
            server(5, .untagged) { $0.release = Release(3, 1, 17) },
        ]
        #expect(JoinVerdict(servers) == .harmless)
    }

    @Test func `one server is enough to keep the node down, and known harm comes before doubt`() {
        let (safe, unknown) = (server(1, .tagged), JoinFacts(of: 2, calls: .unknown("silent")))
        #expect(JoinVerdict([safe, unknown]) == .unknown(server: 2, reason: "silent"))
        #expect(JoinVerdict([safe, unknown, server(3, .untagged)]) == .harmful(server: 3))
        #expect(JoinVerdict([server(1, .untagged) { $0.syncsByItself = nil }]) == .harmful(server: 1))
    }

    private func member(_ id: Int32, knows: [Int32], with names: [String]) -> MemberConfiguration {
        var member = Simulation.configuration(id, knows: knows)
        member.capabilities = names.map { name in
            var capability = CapabilityConfiguration(WireName(name))
            capability.isAnnounced = true
            return capability
        }
        return member
    }

    private func guest(_ id: Int32, knows: [Int32], with names: [String] = [dialogs]) -> MemberConfiguration {
        var guest = member(id, knows: knows, with: names)
        guest.becomeHarmless(keeping: [.settings])
        guest.joinCondition = JoinCondition(doubt: "nothing was asked", consent: "--yes")
        return guest
    }

    private static let (contacts, dialogs) = (CapabilityName.contacts, CapabilityName.dialogs)

    @Test func `a node that tells nothing does not end a membership that another one has cleared`() throws {
        var simulation = Simulation(seed: 1)
        try simulation.add(member(1, knows: [], with: [Self.contacts]))
        try simulation.add(guest(9, knows: [1, 2]))
        simulation.run(for: .seconds(2))
        try simulation.add(member(2, knows: [9], with: []))
        simulation.run(for: .seconds(20))
        #expect(simulation.events[1]?.contains(.nodeUp(9)) == true)
        #expect(simulation.members[9]?.joinRefusal == nil)
    }

    @Test(arguments: [
        ([contacts], [contacts], true), ([dialogs], [contacts], false), ([contacts], [dialogs], false),
        ([dialogs, "ext-stand-in"], [contacts], true), ([], [], false),
    ])
    func `a guest comes up only if no server in reach shares dialogs`(first: [String], second: [String], comesUp: Bool)
        throws
    {
        var simulation = Simulation(seed: 1)
        try simulation.add(member(1, knows: [2], with: first))
        try simulation.add(member(2, knows: [1], with: second))
        simulation.run(for: .seconds(2))
        try simulation.add(guest(9, knows: [1]))
        simulation.run(for: .seconds(comesUp ? 1 : 20))
        for server: Int32 in [1, 2] { #expect(simulation.events[server]?.contains(.nodeUp(9)) == comesUp) }
        #expect((simulation.members[9]?.joinRefusal == nil) == comesUp)
    }

    @Test(arguments: [[dialogs], [contacts, dialogs]])
    func `two such guests do not wait for each other`(names: [String]) throws {
        var simulation = Simulation(seed: 1)
        try simulation.add(guest(8, knows: [9], with: names))
        try simulation.add(guest(9, knows: [8], with: names))
        simulation.run(for: .seconds(2))
        #expect(simulation.events[8]?.contains(.nodeUp(9)) == true)
        #expect(simulation.events[9]?.contains(.nodeUp(8)) == true)
    }

    @Test func `a node takes no work from servers unless its program says so`() {
        var member = MemberConfiguration(cluster: 1, node: 9, url: Simulation.url(9), release: .newest)
        #expect(!member.takesPings && !member.attractsRoutes)
        member.becomeFullMember()
        #expect(member.takesPings && member.attractsRoutes)
    }
}
