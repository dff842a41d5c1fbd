import BINFormats
import BINMember
import BINMessages
import BINReplica
import BINSimulation
import BINWeb
import BINWire
import Foundation
import ManagementProtocol
import NIOHTTP1
import OpenSIPSBIN
import Scheduling
import SimulatedHosts
import Testing

@testable import SimulatedAgents

/// Maintenance, silences, reloads and the history, with complete agents.
@Suite(.timeLimit(.minutes(30))) struct OperatorTests {
    private let pair = SiteOptions(nodes: 1...2)

    @Test func `a drained host stops without an alarm, until its drain ends`() async throws {
        try await AgentCluster.run(pair) { site in
            try await Player.play(["agents"], at: site)
            #expect(try await site.ask(1, .PUT, "/v1/planned/drain/2?reason=kernel&seconds=200") == .ok)
            try await Player.play(
                ["kill server 2", "kill agent 2", "kill agent 1", "start agent 1", "start agent 2", "wait 100"],
                at: site)
            for id: Int32 in [1, 2] {
                // The release of the model servers has known bugs, which is no alarm.
                #expect(try await site.list(id, "findings", "findings", "rule").allSatisfy { $0 == "known-bugs" })
                #expect(try await site.list(id, "findings", "silenced", "because") == ["node 2 is drained (kernel)"])
                #expect(try await site.findingsInHistory(of: id).allSatisfy { $0.contains("known bug") })
            }
            try await site.expectFindings(["node-down"], at: [1], within: .seconds(110))
        }
    }

    @Test func `the status shows a drain and its end as soon as they are confirmed`() async throws {
        try await AgentCluster.run(pair) { site in
            try await Player.play(["agents", "wait 20"], at: site)
            for (method, isDrained) in [(HTTPMethod.PUT, true), (.DELETE, false)] {
                #expect(try await site.ask(1, method, "/v1/planned/drain/2") == .ok)
                let complaints = try #require(await site.agents[1]?.complaints())
                #expect(complaints.contains { $0.contains("drained") } == isDrained, "\(complaints)")
            }
        }
    }

    @Test(arguments: [true, false])
    func `a story does not show the loopback node as a server`(allowsCapture: Bool) async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2, allowsCapture: allowsCapture)) { site in
            try await Player.play(["agents", "register ann at 1", "wait 3", "unregister ann at 2", "wait 3"], at: site)
            for id: Int32 in [1, 2] {
                let events = try await site.agents[id]?.get("/v1/story?aor=ann")?.first?["events"]?.array ?? []
                let changes = events.flatMap { $0["changes"]?.array ?? [] }
                #expect(Set(changes.map { $0.text(of: "node") }).isSubset(of: ["1", "2"]))
                #expect(changes.first?.text(of: "node") == "1" && changes.first?.text(of: "action") == "inserted")
                let destinations = Set(events.map { $0.text(of: "destination") })
                #expect(allowsCapture ? destinations.isSubset(of: ["1", "2", "agent"]) : destinations == ["agent"])
            }
        }
    }

    @Test func `a story shows the effect on a receiver that has the phone or call`() async throws {
        try await AgentCluster.run(pair) { site in
            try await Player.play(["agents", "register ann at 1", "call talk at 1", "wait 3"], at: site)
            for query in ["aor=ann", "callid=ann", "callid=talk"] {
                let events = try await site.agents[2]?.get("/v1/story?\(query)")?.first?["events"]?.array ?? []
                let changes = events.flatMap { $0["changes"]?.array ?? [] }
                #expect(Set(changes.map { $0.text(of: "node") }) == ["1", "2"], "\(query)")
            }
        }
    }

    @Test func `a repair that was only reported hides no effect in a story`() async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2, settings: "heal: report")) { site in
            try await Player.play(["agents", "register ann at 1", "wait 3", "cut 2", "reset 1 2"], at: site)
            try await Player.play(["register ann at 1", "wait 30", "mend", "wait 120"], at: site)
            let story = try #require(await site.agents[2]?.get("/v1/story?aor=ann")?.first)
            #expect(story["repairs"]?.array?.last?["written"] == .bool(false))
            let changes = (story["events"]?.array ?? []).flatMap { $0["changes"]?.array ?? [] }
            let actions = changes.filter { $0["node"] == "2" }.map { $0.text(of: "action") }
            #expect(Set(actions) == ["inserted"], "\(story.text)")
        }
    }

    @Test func `a story ends with the expiry of its phone, even if no packet follows`() async throws {
        try await AgentCluster.run(pair) { site in
            try await Player.play(["agents"], at: site)
            let server = try #require(await site.servers[1]?.model)
            let contact = Contact(aor: "ann", uri: "sip:ann@198.51.100.1", expiresIn: .seconds(10))
            await server.perform { $0.register(contact) }
            try await Player.play(["wait 15"], at: site)
            let events = try await site.agents[2]?.get("/v1/story?aor=ann")?.first?["events"]?.array ?? []
            #expect(events.last?["changes"]?.array?.last?.text(of: "action") == "expired", "\(events.map(\.text))")
        }
    }

    @Test func `a drain does not end while a restarted server lacks its data`() async throws {
        try await AgentCluster.run(SiteOptions()) { site in
            try await Player.play(["agents", "register ann at 1", "wait 60"], at: site)
            #expect(try await site.ask(2, .PUT, "/v1/planned/drain/2?reason=upgrade") == .ok)
            try await Player.play(["cut 2", "kill server 2", "start server 2"], at: site)
            #expect(try await site.ask(2, .DELETE, "/v1/planned/drain/2") == .conflict)
            try await Player.play(["mend", "expect ann within 90", "wait 30"], at: site)
            #expect(try await site.ask(2, .DELETE, "/v1/planned/drain/2") == .ok)
        }
    }

    @Test func `a silent witness is a finding`() async throws {
        var options = SiteOptions()
        options.nodes = 1...2
        options.tagOwner = 1
        options.settings = """
            tags: [{name: vip, preference: [1, 2]}]
            failover: {sip: none, witnesses: [{id: 3, ip: \(SimulatedSite.address(of: 3))}]}
            """
        try await AgentCluster.run(options) { site in
            for id: Int32 in 1...3 { try await site.startAgent(id) }
            try await Task.wait(for: .seconds(60))
            try await site.expectFindings([], at: [1, 2], within: .zero)
            await site.endAgent(3, isKilled: true)
            try await site.expectFindings(["silent-agent"], at: [1, 2], within: .seconds(60))
            try await site.startAgent(3)
            try await site.expectFindings([], at: [1, 2], within: .seconds(30))
        }
    }

    @Test func `a drain does not hide the failure of another host`() async throws {
        try await AgentCluster.run(SiteOptions()) { site in
            try await Player.play(["agents"], at: site)
            #expect(try await site.ask(1, .PUT, "/v1/planned/drain/2") == .ok)
            try await Player.play(["kill server 2", "kill server 3", "wait 30"], at: site)
            try await site.expectFindings(["node-down"], at: [1, 2, 3], within: .zero)
        }
    }

    @Test func `a silenced finding stays visible on all hosts, and the history outlasts a restart`() async throws {
        try await AgentCluster.run(pair) { site in
            try await Player.play(["agents", "register ann at 1", "kill server 2", "wait 30"], at: site)
            #expect(try await site.ask(1, .PUT, "/v1/planned/silence/node-dwn?seconds=600") == .notFound)
            #expect(try await site.ask(1, .PUT, "/v1/planned/silence/node-down?seconds=600") == .ok)
            try await site.expectFindings([], at: [1, 2], within: .seconds(2))
            #expect(try await site.list(2, "findings", "silenced", "rule") == ["node-down"])
            try await Player.play(["start server 2", "agree", "wait 10"], at: site)
            let before = try await site.list(1, "history", "entries", "subject")
            #expect(before.contains("node-down node 2") && before.contains("the rule node-down is silenced"))
            try await Player.play(
                ["kill agent 1", "kill agent 2", "start agent 1", "start agent 2", "agree"], at: site)
            let after = try await site.list(2, "history", "entries", "subject")
            #expect(after == before + ["restart agent 1", "restart agent 2"])
            #expect(try await !site.list(1, "nodes", "incidents", "summary").isEmpty)
        }
    }

    @Test func `a reload switches the healing, and a wrong file changes nothing`() async throws {
        try await AgentCluster.run(pair) { site in
            try await Player.play(["agents"], at: site)
            func reload(_ text: String) async {
                for agent in await site.agents.values { await agent.reload(with: text) }
            }
            for text in ["heal: report", "heal: on\nmiror: a", "heal: on\nstate: on"] { await reload(text) }
            try await Player.play(
                ["agree", "cut 2", "reset 1 2", "register ann at 1", "wait 30", "mend", "wait 120"], at: site)
            #expect(await site.records(on: 2).isEmpty)
            await reload("heal: on")
            try await Player.play(["expect ann within 60", "agree"], at: site)
            #expect(
                try await site.list(1, "history", "entries", "summary").contains {
                    $0.contains("node 2 has repaired 1 record")
                })
            let report = try #require(await site.agents[1]?.get("/v1/report")?.first).text
            #expect(
                report.contains("1 phone that node 2 does not have") && !report.contains("ann\"")
                    && !report.contains("ann@")
                    && !report.contains("0707"))
        }
    }

    @Test(arguments: ["history.jsonl", "planned.json", "agent-1-2"])
    func `a damaged file is a finding, and healing goes on`(name: String) async throws {
        try await AgentCluster.run(pair) { site in
            try await Player.play(["agents"], at: site)
            let file = try #require(await site.agents[2]).folder.appendingPathComponent(name)
            try await Player.play(["stop agent 2"], at: site)
            try Data("\0\0 damaged\n".utf8).write(to: file)
            try await Player.play(["start agent 2", "wait 30"], at: site)
            try await site.expectFindings(["storage-failure"], at: [1, 2], within: .zero)
            try await Player.play(
                ["cut 2", "reset 1 2", "register ann at 1", "wait 30", "mend", "expect ann within 90"], at: site)
            try FileManager.default.removeItem(at: file.appendingPathExtension("damaged"))
            try await site.expectAgreement()
        }
    }
}

extension AgentCluster {
    fileprivate func ask(_ id: Int32, _ method: HTTPMethod, _ target: String) async throws -> HTTPResponseStatus? {
        try await agents[id]?.call.ask(method, target).status
    }

    /// Returns one text of each object in a list of the API.
    fileprivate func list(_ id: Int32, _ route: String, _ list: String, _ name: String) async throws -> [String] {
        try #require(await agents[id]?.get("/v1/\(route)")?.first?[list]?.array).compactMap { $0[name]?.string }
    }

    fileprivate func findingsInHistory(of id: Int32) async throws -> [String] {
        let entries = try #require(await agents[id]?.get("/v1/history")?.first?["entries"]?.array)
        return entries.filter { $0["kind"] == "finding" }.map(\.text)
    }
}
