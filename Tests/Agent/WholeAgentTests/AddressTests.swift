import BINWeb
import BINWire
import NIOHTTP1
import Scheduling
import SimulatedHosts
import TestSupport
import Testing

@testable import SimulatedAgents

/// Whole agents keep a floating address. A phone judges that through a router whose ARP entries do not expire.
@Suite(.timeLimit(.minutes(30))) struct AddressTests {
    private static let address = FloatingPair.address

    enum Fault: CaseIterable {
        case carrier, interface, cutOff, wrongVLAN, routersOtherVLAN, workers, refusal

        func set(_ isPresent: Bool, on interface: PhoneInterface) {
            switch self {
            case .carrier: interface.hasCarrier = !isPresent
            case .cutOff: interface.isCutOff = isPresent
            case .wrongVLAN: (interface.isCutOff, interface.hearsStrangers) = (isPresent, isPresent)
            case .routersOtherVLAN:
                Self.wrongVLAN.set(isPresent, on: interface)
                interface.hearsRouter = isPresent
            case .workers: interface.unreadBytes[address] = isPresent ? 0 : nil
            case .interface: interface.exists = !isPresent
            case .refusal: interface.refusesAddresses = isPresent
            }
            if isPresent, self == .interface || self == .refusal { interface.addresses = [] }
        }

        var finding: String {
            switch self {
            case .carrier: "failed-check: On node 1, the interface eth1 has no carrier."
            case .interface: "failed-check: On node 1, this host has no interface eth1 for the address 192.0.2.50/24."
            case .cutOff, .wrongVLAN, .routersOtherVLAN:
                "failed-check: On node 1, the neighbours of the interface eth1 do not answer."
            case .workers: "failed-check: On node 1, the server does not answer SIP requests at 192.0.2.50:5060."
            case .refusal: "failed-command: Adding the address of the tag vip fails on node 1."
            }
        }
    }

    @Test func `an owner that cannot serve hands the address over, and all hosts name the cause`() async throws {
        try await FloatingPair.run { pair in
            for fault in Fault.allCases {
                fault.set(true, on: pair[1])
                let seen = try await pair.watch(for: 10)
                #expect(seen.outage < 3.5 && seen.overlap == 0 && pair.holders == [2], "\(fault): \(seen)")
                let findings = try await pair.findings(at: 2)
                #expect(findings.contains(fault.finding), "\(findings)")
                fault.set(false, on: pair[1])
                #expect(try await pair.watch(for: 2).outage == 0 && pair.holders == [2])
                _ = try await pair.site.agents[1]?.call.ask(.PUT, "/tags/vip", body: Array("1".utf8))
                try await pair.expectHealth()
                try #require(pair.holders == [1])
            }
        }
    }

    @Test func `a handover needs no thread of the concurrency pool, which other work can keep busy`() async throws {
        try await FloatingPair.run { pair in
            let before = pair.site.network.strayReads
            pair[1].hasCarrier = false
            let seen = try await pair.watch(for: 5)
            #expect(seen.outage < 3.5 && pair.holders == [2])
            #expect(pair.site.network.strayReads == before)
        }
    }

    @Test func `changes by other programs are undone at once, unless failover is paused`() async throws {
        try await FloatingPair.run { pair in
            pair[1].addresses = []
            #expect(try await pair.watch(for: 3).outage < 0.1 && pair.holders == [1])
            pair[2].addresses = [Self.address]
            pair[2].announce(Self.address)
            let seen = try await pair.watch(for: 3)
            #expect(seen.outage <= 1 && seen.overlap < 0.1 && pair.holders == [1], "\(seen)")
            #expect(try await pair.findings(at: 1).contains { $0.contains("node 2") && $0.contains("was removed") })
            try await pair.site.expectFindings([], at: [1, 2], within: .zero)

            for _ in 0..<3 {
                pair[2].addresses = [Self.address]
                try await Task.wait(for: .seconds(3))
            }
            try await pair.site.expectFindings(["contested-address"], at: [1, 2], within: .seconds(5))

            #expect(try await pair.order(at: 1, .PUT, "pause") == .ok)
            try await Task.wait(for: .seconds(1))
            pair[2].addresses = [Self.address]
            #expect(try await pair.watch(for: 3).overlap == 3)
            #expect(try await pair.order(at: 1, .DELETE, "pause") == .ok)
            #expect(try await pair.watch(for: 3).overlap < 1 && pair.holders == [1])
        }
    }

    @Test func `a fault on both hosts moves nothing, and the first one to recover serves`() async throws {
        try await FloatingPair.run { pair in
            pair[2].hasCarrier = false
            try await pair.site.expectFindings(["failed-check"], at: [1, 2], within: .seconds(10))
            pair[1].hasCarrier = false
            #expect(try await pair.watch(for: 10).outage == 10 && pair.holders == [1])
            pair[2].hasCarrier = true
            #expect(try await pair.watch(for: 5).outage < 1 && pair.holders == [2])
        }
    }

    @Test func `an address that only its owner reaches is not healthy`() async throws {
        try await FloatingPair.run { pair in
            pair[1].dropsPhones = true
            try await pair.site.expectFindings(["unreachable-address"], at: [1, 2], within: .seconds(9))
            pair[1].dropsPhones = false
            try await pair.expectHealth()
        }
    }

    @Test func `a backup in the wrong VLAN moves nothing`() async throws {
        try await FloatingPair.run { pair in
            Fault.wrongVLAN.set(true, on: pair[2])
            let seen = try await pair.watch(for: 20)
            #expect(seen.outage == 0 && pair.holders == [1])
        }
    }

    @Test func `a server without a socket at the address takes no tag`() async throws {
        try await FloatingPair.run(socketless: 2) { pair in
            #expect(
                try await pair.site.agents[1]?.call.ask(.PUT, "/tags/vip", body: Array("2".utf8)).status == .conflict)
            await pair.site.killServer(1)
            try await Task.wait(for: .seconds(8))
            #expect(pair.holders.isEmpty)
            try await pair.site.startServer(1)
            #expect(try await pair.watch(for: 15).outage < 5 && pair.holders == [1])
        }
    }

    @Test func `agents that stand still in turn move the address only once`() async throws {
        try await FloatingPair.run { pair in
            var (owners, outage) = ([[Int32]](), 0.0)
            for id: Int32 in [1, 2, 1, 2, 1, 2, 1, 2] {
                await pair.site.agents[id]?.process.suspend()
                outage += try await pair.watch(for: 3).outage
                await pair.site.agents[id]?.process.resume()
                outage += try await pair.watch(for: 2).outage
                owners.append(pair.holders)
            }
            #expect(owners.allSatisfy { $0 == [2] } && outage < 0.5, "\(owners), \(outage)")

            // Their patience ends with the answers of the address.
            await pair.powerOff(2)
            #expect(try await pair.watch(for: 10).outage < 3 && pair.holders == [1])
        }
    }

    @Test func `without systemd, the address of a dead agent expires, but not during a pause`() async throws {
        try await FloatingPair.run { pair in
            #expect(try await pair.order(at: 1, .PUT, "pause") == .ok)
            try await Task.wait(for: .seconds(1))
            await pair.site.endAgent(1, isKilled: true)
            #expect(try await pair.watch(for: 20).outage == 0 && pair.holders == [1])
            try await pair.site.startAgent(1)
            try await Task.wait(for: .seconds(10))
            #expect(try await pair.order(at: 1, .DELETE, "pause") == .ok)
            try await pair.expectHealth()

            await pair.site.endAgent(1, isKilled: true)
            #expect(try await pair.watch(for: 11).outage == 0 && pair.holders == [2])
            try await pair.site.expectFindings(["silent-agent"], at: [2], within: .seconds(10))
        }
    }

    @Test func `only the sound owner answers a load balancer`() async throws {
        try await FloatingPair.run { pair in
            #expect(try await pair.serving == [1])
            pair[1].hasCarrier = false
            try await Task.wait(for: .seconds(3))
            #expect(try await pair.serving == [2])
            pair[2].hasCarrier = false
            try await Task.wait(for: .seconds(3))
            #expect(try await pair.serving == [])
        }
    }

    @Test func `a silent witness stays a finding when the backup fails, too`() async throws {
        try await FloatingPair.run { pair in
            await pair.site.endAgent(3, isKilled: true)
            try await pair.site.expectFindings(["silent-agent"], at: [1], within: .seconds(60))
            await pair.powerOff(2)
            try await Task.wait(for: .seconds(30))
            #expect(try await pair.findings(at: 1).contains("silent-agent: The witness 3 does not answer."))
        }
    }

    @Test func `a backup with stuck workers is passed over, and one without a socket of its own says so`() async throws
    {
        try await FloatingPair.run { pair in
            #expect(try await pair.findings(at: 1).contains { $0.hasPrefix("unprobed-server: On node 2") })
            pair[2].unreadBytes[Self.address] = 500
            try await Task.wait(for: .seconds(3))
            pair[1].hasCarrier = false
            _ = try await pair.watch(for: 5)
            #expect(pair.holders == [1])
        }
    }

    @Test func `the last undrained server gets the address back soon after its restart, also without a sync`()
        async throws
    {
        try await FloatingPair.run { pair in
            #expect(try await pair.order(at: 1, .PUT, "drain/2") == .ok)
            await pair.site.killServer(2)
            await pair.site.killServer(1)
            try await Task.wait(for: .seconds(1))
            try await pair.site.startServer(1)
            #expect(try await pair.watch(for: 10).outage < 2 && pair.holders == [1])
        }
    }

    @Test(arguments: 1...UInt64(TestEffort.isLong ? 30 : 1))
    func `after random faults, one host serves within seconds`(seed: UInt64) async throws {
        try await FloatingPair.run { pair in
            var random = SeededRandom(seed: seed)
            for _ in 0..<6 {
                let fault = [Fault.carrier, .interface, .cutOff, .workers][random.below(4)]
                let host = Int32(1 + random.below(2))
                pair.site.note("> \(fault) on \(host)")
                fault.set(true, on: pair[host])
                if random.happens(1, of: 2) { for id in pair.holders { pair[id].addresses = [] } }
                let during = try await pair.watch(for: 1 + random.below(8))
                fault.set(false, on: pair[host])
                let after = try await pair.watch(for: 3)
                #expect(during.outage + after.outage < 4 && during.overlap + after.overlap == 0, "\(during), \(after)")
                try await pair.expectHealth()
            }
        }
    }
}
