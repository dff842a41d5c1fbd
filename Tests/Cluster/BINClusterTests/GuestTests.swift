import BINCluster
import BINMessages
import BINWire
import Testing

/// Members that are not servers (Spec/extensions/guest.md). Nodes 1 and 2 stand for servers.
@Suite struct GuestTests {
    private var simulation = Simulation(seed: 1)
    private let contacts = GuestMark.contacts

    private func holder(_ id: Int32, isSynced: Bool = true) -> MemberConfiguration {
        var member = Simulation.configuration(id, knows: [1, 2, 9].filter { $0 != id })
        var capability = CapabilityConfiguration(contacts)
        (capability.isAnnounced, capability.servesSync, capability.syncsAtStart) = (true, true, !isSynced)
        member.capabilities = [capability]
        return member
    }

    private mutating func add(_ member: MemberConfiguration, _ change: (inout MemberConfiguration) -> Void = { _ in })
        throws
    {
        var member = member
        change(&member)
        try simulation.add(member)
        simulation.run(for: .seconds(2))
    }

    private func view(of node: Int32) -> ClusterSnapshot.NodeView? {
        simulation.members[1]?.snapshot.nodes.first { $0.node == node }
    }

    /// Returns the type and the number of an update of node 9. Each begins with the cluster, the source and the number.
    private static func update(_ packet: [UInt8]) -> (type: Int32, sequence: Int32)? {
        let bytes = packet.span.bytes
        guard let header = try? PacketHeader(datagram: bytes, framing: .v2_3),
            let opened = try? OpenedPacket(bytes, header), opened.node == 9
        else { return nil }
        return (header.type, packet[opened.body].dropFirst(8).prefix(4).reversed().reduce(0) { $0 << 8 | Int32($1) })
    }

    @Test(arguments: [(true, true, true), (false, true, false), (true, false, false)])
    mutating func `only a member that forwards and wants routes gets them`(relays: Bool, attracts: Bool, isUsed: Bool)
        throws
    {
        simulation.connects = { $0 == 9 || $1 == 9 }
        for id: Int32 in [1, 2] { try add(holder(id)) }
        try add(holder(9)) { ($0.relays, $0.attractsRoutes) = (relays, attracts) }
        #expect(view(of: 9)?.link == .up && view(of: 2)?.nextHop == (isUsed ? 9 : nil))
    }

    @Test mutating func `a standby counts for pings only while no server has contacts`() throws {
        try add(holder(1))
        try add(holder(9)) { $0.takesPings = false }
        #expect(simulation.members[1]?.workIndex(contacts).count == 1)
        #expect(view(of: 9)?.capabilities.map(\.isSynced) == [true], "tools can still fetch its contacts")
        simulation.kill(1)
        simulation.run(for: .seconds(10))
        try add(holder(1, isSynced: false))
        #expect(simulation.members[1]?.workIndex(contacts).count == 2)
        let offer = try #require(simulation.offers[9]?.first)
        simulation.act(9) { try? $0.endSync(offer, at: $1) }
        simulation.run(for: .milliseconds(20))
        #expect(simulation.members[1]?.workIndex(contacts).count == 1)
    }

    @Test mutating func `an observer withdraws the contacts of its id`() throws {
        try add(holder(1))
        try add(Simulation.configuration(9, knows: [1])) { $0.takesPings = false }
        #expect(simulation.events[1]?.contains(.capabilityChanged(node: 9, contacts, isSynced: false)) == true)
        #expect(view(of: 9)?.capabilities == [])
    }

    @Test mutating func `a killed member joins again although the server sends no PINGs`() throws {
        try add(holder(1)) { $0.timing.pingInterval = .seconds(1000) }
        try add(Simulation.configuration(9, knows: [1]))
        simulation.kill(9)
        try add(Simulation.configuration(9, knows: [1]))
        #expect(simulation.members[9]?.isLinkedBack(1) == true)
    }

    @Test mutating func `each server learns of each restart of a member that reports no links`() throws {
        for id: Int32 in [1, 2] { try add(holder(id)) { $0.timing.pingInterval = .seconds(1000) } }
        for _ in 1...4 {
            try add(Simulation.configuration(9, knows: [1, 2])) { $0.attractsRoutes = false }
            simulation.run(for: .seconds(8))
            #expect([1, 2].allSatisfy { simulation.members[9]?.isLinkedBack($0) == true })
            simulation.kill(9)
        }
    }

    @Test mutating func `a member does not call a node synced whose connection has closed`() throws {
        simulation.connects = { $0 == 9 || $1 == 9 }
        try add(holder(2)) { $0.timing.pingInterval = .seconds(1000) }
        try add(holder(9)) { $0.takesPings = false }
        try simulation.add(holder(1, isSynced: false))
        for _ in 1...40 {
            simulation.act(9) { $0.connectionClosed(to: 2, at: $1) }
            simulation.run(for: .milliseconds(50))
        }
        #expect(view(of: 2)?.nextHop == 9 && view(of: 2)?.capabilities == [])
        // Once a connection lasts, the member asks the node.
        simulation.run(for: .seconds(1))
        #expect(view(of: 2)?.capabilities == [AnnouncedCapability(name: contacts, isSynced: true)])
    }

    @Test mutating func `the pings of a stopped server are handed over, and back if it only was cut off`() throws {
        for id: Int32 in [1, 2] { try add(holder(id)) { $0.timing.pingInterval = .seconds(1000) } }
        try add(Simulation.configuration(9, knows: [1, 2]))
        var (roster, handover, unneeded) = (Roster(), PingHandover(), PingHandover())
        func reports(_ simulation: inout Simulation) -> [String] {
            var found: [String] = []
            for _ in 1...20 {
                simulation.run(for: .seconds(1))
                simulation.act(9) { member, now in
                    roster.update(from: member)
                    found += handover.update(roster, withdraws: true, at: now).map { "\($0.node) \($0.isSynced)" }
                    #expect(unneeded.update(roster, withdraws: false, at: now).isEmpty)
                }
            }
            return found
        }
        #expect(reports(&simulation) == [])
        simulation.connects = { Set([$0, $1]) != [2, 9] }
        #expect(reports(&simulation) == ["2 false"])
        simulation.connects = { _, _ in true }
        simulation.run(for: .seconds(70))
        #expect(reports(&simulation) == ["2 true"])
    }

    @Test(arguments: [(false, 1), (true, 2)])
    mutating func `a PONG is repeated only if no topology follows it`(isStuck: Bool, expected: Int) throws {
        try add(holder(1))
        try add(Simulation.configuration(9, knows: [1]))
        var pongs = 0
        simulation.onSend = { from, _, bytes in
            if from == 9, (try? PacketHeader(datagram: bytes.span.bytes, framing: .v2_3))?.type == 1 { pongs += 1 }
        }
        simulation.connects = { from, _ in from == 9 || pongs == 0 || !isStuck }
        simulation.act(1) { $0.sendFailed(to: 9, at: $1) }
        simulation.run(for: .milliseconds(900))
        #expect(pongs == expected)
    }

    @Test(arguments: [
        ([false, false], true, 1), ([false, false, false], true, 2), ([false], true, 0),
        ([false, true, false], true, 0),
        ([false, false], false, 0),
    ])
    mutating func `two lists in a row that deny a link end it, and get a PONG`(
        lists: [Bool], comesUp: Bool, expected: Int
    ) throws {
        try add(holder(1))
        try add(Simulation.configuration(9, knows: [1])) { ($0.sharesID, $0.comesUp) = (true, comesUp) }
        var pongs = 0
        simulation.onSend = { from, _, bytes in
            if from == 9, (try? PacketHeader(datagram: bytes.span.bytes, framing: .v2_3))?.type == 1 { pongs += 1 }
        }
        for isUp in lists { simulation.act(9) { $0.noteListing(of: 1, linksBack: isUp, at: $1) } }
        #expect(pongs == expected)
        #expect(simulation.members[9]?.isLinkedBack(1) == (comesUp && expected == 0))
        simulation.run(for: .seconds(10))
        #expect(simulation.members[9]?.isLinkedBack(1) == comesUp, "a link that works shows again")
    }

    @Test mutating func `a denial from before a link came up does not count against it`() throws {
        try add(holder(1))
        try add(Simulation.configuration(9, knows: [1])) { $0.sharesID = true }
        simulation.act(9) { $0.noteListing(of: 1, linksBack: false, at: $1) }
        simulation.act(1) { $0.sendFailed(to: 9, at: $1) }
        simulation.run(for: .seconds(1))
        simulation.act(9) { $0.noteListing(of: 1, linksBack: false, at: $1) }
        #expect(simulation.members[9]?.isLinkedBack(1) == true)
    }

    @Test mutating func `all servers notice a member that leaves in its first second`() throws {
        for id: Int32 in [1, 2] { try add(holder(id)) }
        try simulation.add(Simulation.configuration(9, knows: [1, 2]))
        simulation.run(for: .milliseconds(400))
        simulation.act(9) { $0.leave(at: $1) }
        simulation.run(for: .milliseconds(50))
        #expect([1, 2].allSatisfy { simulation.members[$0]?.snapshot.nodes.first { $0.node == 9 }?.link != .up })
    }

    @Test(arguments: [[true], [true, false, true], [true, true]])
    mutating func `two lists in a row make up for a lost end of a sync`(lists: [Bool]) throws {
        try add(holder(1, isSynced: false))
        try add(Simulation.configuration(9, knows: [1])) { $0.becomeHarmless() }
        simulation.run(for: .seconds(3))
        for isSynced in lists {
            simulation.act(9) { [contacts] in $0.noteListing(of: 1, synced: isSynced ? [contacts] : [], at: $1) }
        }
        let isKnown = simulation.events[9]?.contains(.capabilityChanged(node: 1, contacts, isSynced: true))
        #expect(isKnown == (lists == [true, true]))
    }

    @Test mutating func `a member with a shared id comes up on request, reports no link, and not after a break`() throws
    {
        for id: Int32 in [1, 2] { try add(holder(id)) }
        try add(Simulation.configuration(9, knows: [1])) {
            $0.becomeHarmless()
            ($0.sharesID, $0.comesUp, $0.discoversNodes) = (true, false, false)
        }
        simulation.run(for: .seconds(10))
        #expect(view(of: 9)?.link == .down)
        simulation.act(9) { $0.setComesUp(true, at: $1) }
        simulation.run(for: .seconds(2))
        #expect(view(of: 9)?.link == .up)
        #expect(simulation.members[2]?.snapshot.nodes.first { $0.node == 9 }?.neighbours == [])
        #expect(simulation.events[9]?.contains { if case .refused = $0 { true } else { false } } == false)
        simulation.act(9) { $0.connectionClosed(to: 1, at: $1) }
        simulation.run(for: .seconds(20))
        #expect(view(of: 9)?.link == .down)
    }

    @Test(arguments: [true, false])
    mutating func `a server that has refused a connection learns first of the routes to a shared id`(hasRefused: Bool)
        throws
    {
        try add(holder(1))
        try add(Simulation.configuration(9, knows: [1])) { ($0.sharesID, $0.comesUp) = (true, false) }
        simulation.act(9) { member, now in
            member.note(otherServers: [2])
            if hasRefused { member.connectionRefused(by: 1) }
            member.connectionOpened(to: 1, at: now)
        }
        simulation.run(for: .milliseconds(50))
        #expect(view(of: 2)?.neighbours == (hasRefused ? [9] : []))
        #expect(view(of: 9)?.link != .up && view(of: 9)?.neighbours == [])
    }

    @Test mutating func `a notice of routes changes nothing on a server that runs`() throws {
        for id: Int32 in [1, 2] { try add(holder(id)) }
        try add(Simulation.configuration(9, knows: [1])) { ($0.sharesID, $0.discoversNodes) = (true, false) }
        let notice = try #require(simulation.members[9]?.routeNotice(through: [2]))
        let before = view(of: 2)?.neighbours
        for packet in notice { simulation.inject(packet, from: 9, to: 1) }
        simulation.run(for: .milliseconds(50))
        #expect(notice.count == 2 && view(of: 2)?.neighbours == before && before?.contains(9) == false)
    }

    @Test mutating func `an unlinked member stays down until its server has ended`() throws {
        try add(holder(1))
        try add(Simulation.configuration(9, knows: [1])) { $0.sharesID = true }
        #expect(view(of: 9)?.link == .up)
        simulation.act(9) { $0.unlinkUntilRestart(at: $1) }
        simulation.run(for: .milliseconds(10))
        #expect(view(of: 9)?.link != .up)
        simulation.act(9) { $0.setComesUp(true, at: $1) }
        simulation.run(for: .seconds(70))
        #expect(view(of: 9)?.link != .up)
        simulation.act(9) { member, now in
            member.connectionClosed(to: 1, at: now)
            member.setComesUp(true, at: now)
        }
        simulation.run(for: .seconds(5))
        #expect(view(of: 9)?.link == .up)
    }

    @Test(arguments: [true, false])
    mutating func `a member gets the capabilities of a busy server after a lost request`(sharesID: Bool) throws {
        // A busy server sends no PING that would show that it still runs (CL-85).
        try add(holder(1)) { $0.timing.pingInterval = .seconds(3600) }
        try add(Simulation.configuration(9, knows: [1])) {
            $0.becomeHarmless()
            ($0.sharesID, $0.discoversNodes) = (sharesID, false)
        }
        // The first two updates are lost. Other members with a shared id have left a high number at the server (CL-22).
        var (sent, stored) = (0, Int32(sharesID ? 50 : 0))
        simulation.loses = { _, _, packet in
            guard let update = Self.update(packet), update.type == 9 else { return false }
            sent += 1
            guard sent > 2, update.sequence == 0 || update.sequence > stored else { return true }
            stored = update.sequence
            return false
        }
        simulation.act(9) {
            $0.sendFailed(to: 1, at: $1)
            $0.setComesUp(true, at: $1)
        }
        simulation.run(for: .seconds(5))
        #expect(simulation.members[9]?.workIndex(contacts).count == 2)
    }

    @Test(arguments: [true, false])
    mutating func `a server that has missed the capabilities of a donor gets them through a guest`(isSynced: Bool)
        throws
    {
        try add(holder(1))
        try add(Simulation.configuration(9, knows: [1, 2])) { $0.becomeHarmless() }
        var requests = 0
        simulation.loses = { from, to, packet in
            guard (try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3))?.type == 9 else { return false }
            if (from, to) == (9, 1), Self.update(packet) != nil { requests += 1 }
            return from != 9 && to != 9
        }
        try add(holder(2, isSynced: isSynced))
        simulation.run(for: .seconds(10))
        let knowsDonor = simulation.events[2]?.contains(.capabilityChanged(node: 1, contacts, isSynced: true))
        #expect(knowsDonor == !isSynced)
        #expect((isSynced ? 0...0 : 1...2).contains(requests))
    }

    @Test mutating func `a server passes on the capabilities of a member with a shared id, but no 0 and no link`()
        throws
    {
        for id: Int32 in [1, 2] { try add(holder(id)) }
        var passed: [(type: Int32, sequence: Int32)] = []
        simulation.onSend = { from, to, packet in
            if (from, to) == (1, 2), let update = Self.update(packet) { passed.append(update) }
        }
        try add(Simulation.configuration(9, knows: [1])) {
            $0.becomeHarmless()
            ($0.sharesID, $0.discoversNodes) = (true, false)
        }
        simulation.act(9) { $0.leave(at: $1) }
        simulation.run(for: .seconds(1))
        let numbers = passed.filter { $0.type == 9 }.map(\.sequence)
        #expect(numbers.first == 1 && !numbers.contains(0) && !passed.contains { $0.type == 2 })
        #expect(view(of: 9)?.link != .up)
    }

    @Test(arguments: [true, false])
    mutating func `a server that prepares a sync for its own guest need not answer its PINGs`(isSyncing: Bool) throws {
        try add(holder(1))
        try add(Simulation.configuration(9, knows: [1])) {
            $0.becomeHarmless()
            ($0.sharesID, $0.capabilities) = (true, [CapabilityConfiguration(GuestMark.contacts)])
            $0.capabilities[0].repeatsSyncs = false
            ($0.timing.pingInterval, $0.timing.pingTimeout) = (.seconds(1), .seconds(2))
        }
        if isSyncing { simulation.act(9) { $0.requestSync(GuestMark.contacts, from: 1, at: $1) } }
        simulation.connects = { _, _ in false }
        simulation.run(for: .seconds(14))
        #expect((simulation.members[9]?.link(1) == .up) == isSyncing)
        simulation.run(for: .seconds(14))
        #expect(simulation.members[9]?.link(1) == .down, "the excuse ends with the timeout of the sync")
    }

    @Test mutating func `a member that stays down is heard all the same`() throws {
        try add(holder(1))
        try add(Simulation.configuration(9, knows: [1])) { $0.comesUp = false }
        simulation.run(for: .seconds(100))
        simulation.act(9) { member, _ in try? member.deactivate("other", on: 1) }
        simulation.run(for: .seconds(1))
        #expect(simulation.events[1]?.contains(.tag("other", .announced(by: 9))) == true)
        #expect(simulation.events[1]?.contains(.nodeUp(9)) == false)
    }
}
