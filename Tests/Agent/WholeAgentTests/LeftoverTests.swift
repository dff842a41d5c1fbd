import BINFormats
import Scheduling
import SimulatedHosts
import Testing

@testable import SimulatedAgents

/// Server 1 has the only sharing tag, and the last server is cut off for a time.
@Suite(.timeLimit(.minutes(30))) struct LeftoverTests {
    private static func notices(_ site: AgentCluster, at id: Int32) async throws -> [String] {
        let findings = try await site.agents[id]?.get("/v1/findings")?.first?["findings"]?.array ?? []
        return findings.filter { $0["rule"] == "passing-difference" }.compactMap { $0["summary"]?.string }
    }

    private static func cut(_ last: Int32) -> [String] {
        ["agents", "register ann bob at 1", "call c1 c2 at \(last)", "wait 10", "cut \(last)"]
            + (1..<last).map { "reset \($0) \(last)" } + ["wait 5"]
    }

    private static func ends(at id: Int32) -> [String] { ["unregister ann at \(id)", "end c1 at \(id)", "wait 5"] }

    /// Phones talk to the owner of the tag, so only a script can have made these changes.
    @Test func `records that have ended on a backup may be live, and stay a fault`() async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2, tagOwner: 1)) { site in
            try await Player.play(Self.cut(2) + Self.ends(at: 2) + ["mend", "wait 120"], at: site)
            #expect(await site.records(on: 1) == ["ann", "bob", "c1", "c2"])
            try await site.expectFindings(["different-data", "different-data"], at: [1, 2], within: .zero)
            #expect(try await Self.notices(site, at: 1) == [])
        }
    }

    /// The last server takes the tag while it is cut off, and gives it up before it returns.
    @Test(arguments: [2, 3] as [Int32])
    func `records that the serving server keeps are notices with an end on all hosts`(last: Int32) async throws {
        var options = SiteOptions(nodes: 1...last)
        options.tagOwner = 1
        try await AgentCluster.run(options) { site in
            try await Player.play(
                Self.cut(last) + ["tag at \(last)", "wait 5"] + Self.ends(at: last)
                    + ["untag at \(last)", "mend", "wait 120"], at: site)
            #expect(await site.records(on: 1) == ["ann", "bob", "c1", "c2"])
            #expect(await site.records(on: last) == ["bob", "c2"])
            // The snapshots that a lasting difference causes must not bring the fault back.
            for _ in 0..<40 {
                try await site.expectFindings([], at: Array(1...last), within: .zero)
                try await Task.wait(for: .seconds(8))
            }
            for id in 1...last {
                try await site.settle(within: .seconds(15)) { try await site.agents[id]?.complaints() ?? ["no agent"] }
                let notices = try await Self.notices(site, at: id)
                #expect(
                    notices.map { $0.prefix { $0 != "," } } == [
                        "Node 1 keeps 1 phone that another node has removed",
                        "Node 1 keeps 1 call that another node has ended",
                    ])
                #expect(notices.allSatisfy { $0.contains(", until 20") })
            }
            try await Player.play(["unregister ann at 1", "end c1 at 1", "wait 15", "agree"], at: site)
            for id in 1...last { #expect(try await Self.notices(site, at: id) == []) }
        }
    }

    /// The call has a timeout of an hour, like one with a session timer, and the other server has made its latest change.
    @Test func `a call whose end looks like a timeout may be live, and stays a fault`() async throws {
        var options = SiteOptions(nodes: 1...2)
        options.tagOwner = 1
        try await AgentCluster.run(options) { site in
            try await Player.play(
                [
                    "agents", "call c1 at 1", "wait 10", "cut 2", "reset 1 2", "wait 5", "end c1 at 2", "wait 5",
                    "mend", "wait 120",
                ], at: site)
            try await site.expectFindings(["different-data"], at: [1, 2], within: .zero)
            #expect(try await Self.notices(site, at: 1) == [])
        }
    }
}
