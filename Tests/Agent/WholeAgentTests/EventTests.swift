import BINFormats
import BINMember
import BINSimulation
import BINWeb
import BINWire
import Foundation
import ManagementProtocol
import NIOHTTP1
import Scheduling
import SimulatedHosts
import Testing

@testable import SimulatedAgents

/// The history has each event once, and under its right name.
@Suite(.timeLimit(.minutes(30))) struct EventTests {
    private let failover: SiteOptions = {
        var options = SiteOptions()
        options.tagOwner = 1
        options.settings = "heal: on\ntags: [{name: vip, preference: [1, 2, 3]}]\nfailover: {sip: none}"
        return options
    }()

    @Test func `an unplugged owner is one takeover and one node that is down`() async throws {
        try await AgentCluster.run(failover) { site in
            try await Player.play(
                ["agents", "wait 100", "cut 1", "register ann at 2", "wait 60", "mend", "agree", "wait 20"], at: site)
            for id in site.options.nodes {
                #expect(try await site.alarms(at: id) == ["node-down node 1", "vip/1"])
            }
        }
    }

    @Test func `a move and the restarts during drains are stored, but raise no alarm`() async throws {
        try await AgentCluster.run(failover) { site in
            try await Player.play(["agents"], at: site)
            for _ in 1...3 {
                #expect(try await site.agents[1]?.call.ask(.PUT, "/v1/planned/drain/1?reason=work").status == .ok)
                try await Player.play(["wait 3", "kill server 1", "wait 2", "start server 1", "wait 20"], at: site)
                try await site.settle(within: .seconds(70)) {
                    let answer = try await site.agents[1]?.call.ask(.DELETE, "/v1/planned/drain/1")
                    return answer?.status == .ok ? [] : [String(decoding: answer?.body ?? [], as: UTF8.self)]
                }
                try await Player.play(["wait 10"], at: site)
            }
            try await site.expectAgreement(within: .seconds(30))
            #expect(try await site.alarms(at: 2).isEmpty)
            let rules = try await site.history(at: 2).map { $0.text(of: "rule") }
            #expect(rules.filter(["takeover", "restart"].contains) == ["takeover", "restart", "restart", "restart"])
        }
    }

    @Test func `restarts without a drain are events, and three are a loop`() async throws {
        try await AgentCluster.run(SiteOptions()) { site in
            try await Player.play(["agents"], at: site)
            for _ in 1...3 { try await Player.play(["kill server 2", "start server 2", "wait 40"], at: site) }
            let alarms = try await site.alarms(at: 1)
            #expect(alarms.count { $0 == "restart server 2" } == 3 && alarms.contains("restart-loop node 2"))
        }
    }

    @Test func `a power failure of all hosts leaves an entry for each`() async throws {
        try await AgentCluster.run(SiteOptions()) { site in
            try await Player.play(["agents"], at: site)
            let files = await site.agents.values.map { $0.folder.appendingPathComponent("presence.json") }
            // Neither does an agent write its last state, nor does the host keep its boot.
            let states = try files.map {
                try String(contentsOf: $0, encoding: .utf8).replacing(#""boot":""#, with: #""boot":"former"#)
            }
            try await Player.play(site.options.nodes.flatMap { ["kill agent \($0)", "kill server \($0)"] }, at: site)
            for (file, state) in zip(files, states) { try Data(state.utf8).write(to: file) }
            try await Player.play(
                ["wait 300"] + site.options.nodes.map { "start server \($0)" } + ["agents", "wait 20"], at: site)
            #expect(try await site.alarms(at: 1) == ["downtime host 1", "downtime host 2", "downtime host 3"])
        }
    }

    @Test func `a tag without an owner is stored also beside its cause`() async throws {
        try await AgentCluster.run(failover) { site in
            try await Player.play(
                ["agents", "kill agent 2", "kill agent 3", "kill server 2", "kill server 3", "wait 60"], at: site)
            #expect(try await site.alarms(at: 1).count { $0 == "tag-active-nowhere tag vip" } == 1)
        }
    }

    @Test func `a difference outlasts a partition, and blames neither of two servers`() async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2, settings: "heal: off")) { site in
            try await Player.play(["agents", "register ann at 1", "agree"], at: site)
            await site.servers[1]?.model.perform { records in
                for contact in records.contacts { _ = records.remove(contact) }
                return []
            }
            try await Player.play(["stop agent 1", "start agent 1", "wait 90"], at: site)
            try await Player.play(["cut 2", "wait 90", "mend", "wait 150"], at: site)
            let differences = try await site.history(at: 2).filter { $0["rule"] == "different-data" }
            #expect(differences.map { $0.text(of: "summary") } == ["Node 2 has 1 phone that node 1 does not have."])
            #expect(differences.first?["open"] == .bool(true))
        }
    }

    @Test func `a pause without an end is a finding after an hour`() async throws {
        var options = failover
        options.settings = options.settings.replacing("heal: on", with: "heal: off")
        try await AgentCluster.run(options) { site in
            try await Player.play(["agents"], at: site)
            let files = await site.agents.values.map { $0.folder.appendingPathComponent("planned.json") }
            try await Player.play(site.options.nodes.map { "stop agent \($0)" }, at: site)
            let order = #"{"kind":"pause","given":\#(NodeClock.unixMilliseconds - 3_480_000)}"#
            for file in files {
                try Data(#"{"format":"opensips-bin planned work","version":1,"orders":[\#(order)]}"#.utf8).write(
                    to: file)
            }
            func warnings() async throws -> [String] {
                try await site.agents[2]?.complaints().filter { $0.hasPrefix("Failover has been paused") } ?? []
            }
            try await Player.play(site.options.nodes.map { "start agent \($0)" } + ["wait 100"], at: site)
            #expect(try await warnings().isEmpty)
            try await Player.play(["wait 30"], at: site)
            #expect(try await warnings().count == 1)
            #expect(try await site.agents[1]?.call.ask(.PUT, "/v1/planned/pause?seconds=7200").status == .ok)
            try await Player.play(["wait 5"], at: site)
            #expect(try await warnings().isEmpty)
        }
    }
}

extension AgentCluster {
    fileprivate func history(at id: Int32) async throws -> [JSONValue] {
        try #require(await agents[id]?.get("/v1/history")?.first?["entries"]?.array)
    }

    /// Returns the subjects of the entries that the default settings notify, in alphabetical order.
    fileprivate func alarms(at id: Int32) async throws -> [String] {
        try await history(at: id).filter {
            $0["kind"] != "silenced" && ["warning", "critical"].contains($0["severity"])
        }
        .map { $0.text(of: "subject") }.sorted()
    }
}
