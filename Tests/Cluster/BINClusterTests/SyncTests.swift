import BINCluster
import BINMessages
import BINWire
import Testing

@Suite struct SyncTests {
    static let releases = ["2.4.2", "2.4", "3.0.5", "3.1.6", "3.2", "3.3", "3.6", "4.0"]

    private func donor(_ id: Int32, _ release: Release, _ knows: [Int32]) -> MemberConfiguration {
        var configuration = Simulation.configuration(id, knows: knows, release: release)
        var capability = CapabilityConfiguration("cap-x")
        capability.isAnnounced = true
        capability.servesSync = true
        configuration.capabilities = [capability]
        return configuration
    }

    private func requester(_ id: Int32, _ release: Release, _ knows: [Int32]) -> MemberConfiguration {
        var configuration = Simulation.configuration(id, knows: knows, release: release)
        var capability = CapabilityConfiguration("cap-x")
        capability.syncsAtStart = true
        configuration.capabilities = [capability]
        return configuration
    }

    private func serve(_ simulation: inout Simulation, _ id: Int32, chunks: Int, size: Int = 1000) {
        for offer in simulation.offers[id] ?? [] {
            simulation.act(id) { member, now in
                do throws(SendFailure) {
                    for number in 0..<chunks {
                        let chunk = [UInt8](repeating: UInt8(truncatingIfNeeded: number), count: size)
                        try member.provide(chunk.span.bytes, dataVersion: 3, to: offer, at: now)
                    }
                    try member.endSync(offer, at: now)
                } catch {
                    Issue.record("\(error)")
                }
            }
        }
        simulation.offers[id] = nil
    }

    private func steps(_ simulation: Simulation, _ id: Int32) -> [SyncStep] {
        (simulation.events[id] ?? []).compactMap { if case .sync(_, let step) = $0 { step } else { nil } }
    }

    @Test(arguments: releases)
    func `a node receives all data of another node, in packets that fit`(release: String) throws {
        let release = try #require(Release(release))
        var simulation = Simulation(seed: 5)
        // Sync v1 does not count chunks.
        try simulation.add(donor(1, release, [2]))
        try simulation.add(requester(2, release, [1]))
        simulation.run(for: .seconds(3))
        #expect(simulation.offers[1]?.count == 1)
        serve(&simulation, 1, chunks: 100)
        simulation.run(for: .seconds(1))
        let parts = simulation.parts[2] ?? []
        #expect(parts.count == 4)
        #expect(parts.allSatisfy { $0.1.count <= 32768 })
        let isV1 = release < Release(2, 4, 7)
        #expect(parts.reduce(0) { $0 + ($1.0.count ?? 0) } == (isV1 ? 0 : 100))
        #expect(parts.allSatisfy { $0.0.dataVersion == (isV1 ? nil : 3) })
        #expect(steps(simulation, 2).last == .finished(from: 1, chunks: isV1 ? 0 : 100))
        #expect(simulation.members[2]?.snapshot.capabilities.first?.isSynced == true)
    }

    /// Replaces node 1 with one that has no data, faster than any PING can show.
    private func restartEmpty(_ simulation: inout Simulation, _ release: Release) throws {
        var empty = donor(1, release, [2])
        empty.capabilities[0].startsUnsynced = true
        simulation.kill(1)
        try simulation.add(empty)
        simulation.act(2) { $0.connectionClosed(to: 1, at: $1) }
    }

    @Test(arguments: releases)
    func `a node that may have restarted is not asked for its data`(release: String) throws {
        let release = try #require(Release(release))
        var simulation = Simulation(seed: 5)
        try simulation.add(donor(1, release, [2]))
        try simulation.add(donor(2, release, [1]))
        simulation.run(for: .seconds(3))
        try restartEmpty(&simulation, release)
        var roster = Roster()
        simulation.act(2) { member, now in
            member.requestSync("cap-x", at: now)
            roster.update(from: member)
        }
        simulation.run(for: .seconds(10))
        #expect(roster.donors(of: "cap-x").isEmpty)
        #expect(steps(simulation, 2) == [.waiting])
    }

    @Test(arguments: [false, true])
    func `a node whose link has just failed is not called synced before others`(hasFailed: Bool) throws {
        let release = try #require(Release("3.6"))
        let layout = try #require(ClustererLayout.allCases.first { $0.releases.contains(release) })
        var simulation = Simulation(seed: 5)
        try simulation.add(donor(2, release, [9]))
        try simulation.add(donor(9, release, [1, 2]))
        simulation.run(for: .seconds(3))
        var named: Set<Int32> = []
        simulation.onSend = { from, to, bytes in
            guard (from, to) == (9, 1), let header = try? PacketHeader(datagram: bytes.span.bytes, framing: .v2_3),
                header.type == CapabilityUpdate.identity(in: layout)?.type,
                let update = try? CapabilityUpdate(decoding: OpenedPacket(bytes.span.bytes, header), in: layout)
            else { return }
            named.formUnion(update.nodes.map(\.node))
        }
        if hasFailed {
            simulation.kill(2)
            simulation.act(9) { $0.sendFailed(to: 2, at: $1) }
        }
        try simulation.add(requester(1, release, [9]))
        simulation.run(for: .milliseconds(1500))
        #expect(simulation.members[9]?.link(1) == .up && simulation.members[9]?.link(2) != .down)
        #expect(named.contains(9) && named.contains(2) != hasFailed)
    }

    @Test(arguments: [false, true])
    func `a request that crosses a withdrawal is taken only if the donor can wait`(waits: Bool) throws {
        var simulation = Simulation(seed: 5)
        var (first, second) = (donor(1, .newest, [2]), requester(2, .newest, [1]))
        (first.capabilities[0].takesLateRequests, second.capabilities[0].syncsAtStart) = (waits, false)
        try simulation.add(first)
        try simulation.add(second)
        simulation.run(for: .seconds(3))
        simulation.act(2) { _ = $0.requestSync("cap-x", at: $1) }
        simulation.act(1) { $0.setSynced("cap-x", false, at: $1) }
        simulation.run(for: .seconds(1))
        #expect(steps(simulation, 2).contains(.requested(from: 1)))
        #expect(simulation.offers[1]?.count == (waits ? 1 : nil))
    }

    @Test func `the answer of a node that has restarted since the request completes no sync`() throws {
        let release = try #require(Release("4.0"))
        var simulation = Simulation(seed: 5)
        try simulation.add(donor(1, release, [2]))
        try simulation.add(requester(2, release, [1]))
        simulation.run(for: .seconds(3))
        try restartEmpty(&simulation, release)
        simulation.run(for: .seconds(2))
        // A server answers although it is not synced.
        simulation.act(1) { member, now in #expect(throws: Never.self) { try member.offerSync("cap-x", to: 2, at: now) }
        }
        simulation.offers[1] = simulation.offers[1]?.suffix(1)
        serve(&simulation, 1, chunks: 0)
        simulation.run(for: .seconds(1))
        #expect(steps(simulation, 2).suffix(3) == [.requested(from: 1), .failed(from: 1, .donorLost), .waiting])
    }

    @Test(arguments: releases)
    func `a node that sends no PING is a donor again soon after its connection broke`(release: String) throws {
        let release = try #require(Release(release))
        var simulation = Simulation(seed: 5)
        var busy = donor(1, release, [2])
        busy.timing.pingInterval = .seconds(1000)
        try simulation.add(busy)
        try simulation.add(donor(2, release, [1]))
        simulation.run(for: .seconds(3))
        simulation.act(2) { member, now in
            member.connectionClosed(to: 1, at: now)
            member.requestSync("cap-x", at: now)
        }
        simulation.run(for: .milliseconds(500))
        #expect(steps(simulation, 2) == [.waiting, .requested(from: 1)])
    }

    @Test func `a sync without data ends at once`() throws {
        let release = try #require(Release("4.0"))
        var simulation = Simulation(seed: 5)
        try simulation.add(donor(1, release, [2]))
        try simulation.add(requester(2, release, [1]))
        simulation.run(for: .seconds(3))
        serve(&simulation, 1, chunks: 0)
        simulation.run(for: .seconds(1))
        #expect(steps(simulation, 2).last == .finished(from: 1, chunks: 0))
    }

    @Test func `live packets are held until a sync ends, and keep their source`() throws {
        let release = try #require(Release("3.6"))
        var simulation = Simulation(seed: 5)
        simulation.appliesSync = false
        for id in [1, 3] as [Int32] { try simulation.add(donor(id, release, [1, 2, 3].filter { $0 != id })) }
        try simulation.add(requester(2, release, [1, 3]))
        simulation.run(for: .seconds(3))
        let donor = try #require(simulation.offers.keys.first)
        serve(&simulation, donor, chunks: 1)
        simulation.run(for: .seconds(1))
        let packet = try modulePacket("cap-x", fields: [7])
        for id in [1, 3] as [Int32] {
            simulation.act(id) { try? $0.send(packet.span.bytes, to: 2, at: $1) }
        }
        simulation.run(for: .seconds(1))
        #expect(simulation.delivered[2] == nil)
        simulation.act(2) { $0.syncApplied("cap-x", chunks: 1, at: $1) }
        #expect(simulation.delivered[2]?.map(\.source).sorted() == [1, 3])
        #expect(simulation.members[2]?.snapshot.capabilities.first?.held == 0)
    }

    @Test func `if a donor is silent, the sync fails and another donor is asked`() throws {
        let release = try #require(Release("3.6"))
        var simulation = Simulation(seed: 5)
        for id in [1, 3] as [Int32] { try simulation.add(donor(id, release, [1, 2, 3].filter { $0 != id })) }
        try simulation.add(requester(2, release, [1, 3]))
        simulation.run(for: .seconds(10))
        let first = simulation.offers.keys.sorted()
        #expect(first.count == 1)
        simulation.offers = [:]
        simulation.run(for: .seconds(10))
        let second = simulation.offers.keys.sorted()
        #expect(second.count == 1)
        #expect(first != second)
        serve(&simulation, second[0], chunks: 5)
        simulation.run(for: .seconds(1))
        #expect(steps(simulation, 2).contains(.failed(from: first[0], .timeout)))
        #expect(steps(simulation, 2).last == .finished(from: second[0], chunks: 5))
    }

    @Test func `a sync with fewer chunks applied than announced is incomplete`() throws {
        let release = try #require(Release("3.6"))
        var simulation = Simulation(seed: 5)
        simulation.appliesSync = false
        try simulation.add(donor(1, release, [2]))
        try simulation.add(requester(2, release, [1]))
        simulation.run(for: .seconds(3))
        serve(&simulation, 1, chunks: 3)
        simulation.run(for: .seconds(1))
        simulation.act(2) { $0.syncApplied("cap-x", chunks: 2, at: $1) }
        #expect(steps(simulation, 2).contains(.failed(from: 1, .incomplete)))
        #expect(simulation.members[2]?.snapshot.capabilities.first?.isSynced == false)
        simulation.run(for: .seconds(16))
        #expect(simulation.offers[1]?.count == 1)
    }

    @Test func `a node provides data only if configured to do so`() throws {
        let release = try #require(Release("3.6"))
        var simulation = Simulation(seed: 5)
        var silent = Simulation.configuration(1, knows: [2], release: release)
        silent.capabilities = [CapabilityConfiguration("cap-x")]
        silent.capabilities[0].isAnnounced = true
        try simulation.add(silent)
        try simulation.add(requester(2, release, [1]))
        simulation.run(for: .seconds(30))
        #expect(simulation.offers.isEmpty)
        #expect(
            simulation.members[2]?.snapshot.nodes.first?.capabilities == [
                AnnouncedCapability(name: "cap-x", isSynced: false)
            ])
    }

    @Test func `a seed node without a donor counts as synced after a while`() throws {
        let release = try #require(Release("3.6"))
        var simulation = Simulation(seed: 5)
        var seed = requester(1, release, [2])
        seed.isSeed = true
        try simulation.add(seed)
        simulation.run(for: .seconds(4))
        #expect(simulation.members[1]?.snapshot.capabilities.first?.isSynced == false)
        simulation.run(for: .seconds(2))
        #expect(steps(simulation, 1).last == .finished(from: nil, chunks: 0))
    }
}
