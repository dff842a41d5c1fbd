import BINWire
import NIOHTTP1
import Scheduling
import SimulatedHosts
import Testing

@testable import SimulatedAgents

/// An operator lets the last server own its tags without a majority.
@Suite(.timeLimit(.minutes(30))) struct LoneOwnerTests {
    private static let order = "alone/2?reason=flood&seconds=3600"

    @Test func `the order needs a reason, an end, a tag without an owner, and the server's own agent`() async throws {
        try await FloatingPair.run { pair in
            #expect(try await pair.order(at: 2, .PUT, Self.order) == .conflict)
            await pair.powerOff(1)
            await pair.site.endAgent(3, isKilled: true)
            #expect(try await pair.watch(for: 15).outage == 15)
            #expect(try await pair.order(at: 2, .PUT, "alone/2?reason=flood") == .badRequest)
            #expect(try await pair.order(at: 2, .PUT, "alone/1?reason=flood&seconds=60") == .conflict)
            #expect(try await pair.order(at: 2, .PUT, "alone/2?reason=flood&seconds=30") == .ok)
            #expect(try await pair.watch(for: 10).outage < 1)

            // The order outlasts a restart, but not its end.
            try await Player.play(["stop agent 2", "start agent 2"], at: pair.site)
            #expect(try await pair.watch(for: 10).outage < 4 && pair.holders == [2])
            try await Task.wait(for: .seconds(12))
            #expect(pair.holders.isEmpty)
        }
    }

    /// The preferred server, which had the tag before, returns together with the witness.
    @Test(arguments: [false, true]) func `the majority takes the lease over without an outage`(wereCutOff: Bool)
        async throws
    {
        try await FloatingPair.run { pair in
            for round in 0..<3 {
                if wereCutOff {
                    for id: Int32 in [1, 2] { pair.site.network.cut(id, from: 1...3) }
                } else {
                    await pair.powerOff(1)
                    await pair.site.endAgent(3, isKilled: true)
                }
                try await Task.wait(for: .seconds(15))
                #expect(try await pair.order(at: 2, .PUT, Self.order) == .ok)
                try await Task.wait(for: .milliseconds(5000 + 130 * round))
                #expect(try await pair.orders(at: 2) == ["alone"])
                pair.site.network.mend()
                if !wereCutOff {
                    try await Player.play(["start server 1", "start agent 1", "start agent 3"], at: pair.site)
                }
                let seen = try await pair.watch(for: 20)
                #expect(seen.outage == 0 && seen.overlap == 0 && pair.holders == [2], "\(seen)")
                for id: Int32 in 1...3 { #expect(try await pair.orders(at: id).isEmpty) }
            }
        }
    }

    @Test func `an owner with a majority gives way to a lone owner`() async throws {
        try await FloatingPair.run { pair in
            pair.site.network.cut(2, from: 1...3)
            try await Task.wait(for: .seconds(15))
            #expect(try await pair.order(at: 2, .PUT, Self.order) == .ok)
            try await Task.wait(for: .seconds(5))
            #expect(pair.holders == [1, 2], "this is the risk that the command states")
            pair.site.network.mend()
            let seen = try await pair.watch(for: 20)
            #expect(seen.overlap < 0.6 && seen.outage < 1.6 && pair.holders == [2], "\(seen)")
            #expect(try await pair.orders(at: 2).isEmpty)
        }
    }

    @Test func `a lone owner keeps the tag that returning hosts have given to another server`() async throws {
        try await FloatingPair.run { pair in
            await pair.powerOff(1)
            await pair.site.endAgent(3, isKilled: true)
            try await Task.wait(for: .seconds(15))
            #expect(try await pair.order(at: 2, .PUT, Self.order) == .ok)
            pair.site.network.cut(2, from: 1...3)
            try await Player.play(["start server 1", "start agent 1", "start agent 3", "wait 25"], at: pair.site)
            #expect(pair.holders == [1, 2])
            pair.site.network.mend()
            let seen = try await pair.watch(for: 20)
            #expect(seen.overlap < 1 && seen.outage < 1.6 && pair.holders == [2], "\(seen)")
            #expect(try await pair.orders(at: 2).isEmpty)
        }
    }

    @Test func `beside a drained server, the owner needs no witness, also after a restart`() async throws {
        try await FloatingPair.run { pair in
            #expect(try await pair.order(at: 2, .PUT, "drain/2?reason=spare") == .ok)
            await pair.powerOff(2)
            await pair.site.endAgent(3, isKilled: true)
            #expect(try await pair.watch(for: 20).outage == 0)
            try await Player.play(["stop agent 1", "start agent 1"], at: pair.site)
            #expect(try await pair.watch(for: 10).outage < 5 && pair.holders == [1])

            // The owner agrees to the end of the drain only when it has a majority again.
            #expect(try await pair.order(at: 1, .DELETE, "drain/2?force=true") == .ok)
            #expect(try await pair.watch(for: 10).outage == 0)
            try await Player.play(["start server 2", "start agent 2", "start agent 3"], at: pair.site)
            try await pair.expectHealth()
            await pair.powerOff(1)
            #expect(try await pair.watch(for: 10).outage < 3 && pair.holders == [2])
        }
    }

    @Test func `a drained server takes no tag until the owner has agreed, or an operator says that it is off`()
        async throws
    {
        try await FloatingPair.run { pair in
            #expect(try await pair.order(at: 2, .PUT, "drain/2?reason=spare") == .ok)
            pair.site.network.cut(1, from: 1...3)
            #expect(try await pair.order(at: 2, .DELETE, "drain/2?force=true") == .ok)
            try await Player.play(["stop agent 2", "start agent 2"], at: pair.site)
            let seen = try await pair.watch(for: 20)
            #expect(seen.outage == 0 && seen.overlap == 0 && pair.holders == [1], "\(seen)")

            await pair.powerOff(1)
            #expect(try await pair.order(at: 2, .PUT, Self.order) == .ok)
            #expect(try await pair.watch(for: 10).outage < 2 && pair.holders == [2])
            #expect(try await pair.orders(at: 2).isEmpty)
        }
    }
}
