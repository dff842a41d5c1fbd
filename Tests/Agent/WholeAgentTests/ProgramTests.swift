import BINCluster
import BINFormats
import BINMember
import BINReplica
import OpenSIPSBIN
import Scheduling
import SimulatedHosts
import TestSupport
import Testing

@testable import SimulatedAgents

/// Programs that use the library beside complete agents.
@Suite(.timeLimit(.minutes(30))) struct ProgramTests {
    private actor Log {
        private(set) var all: [DetailedChange] = []

        var ends: [String] {
            all.compactMap { if case .removed(.dialog(let call)) = $0.change { call.callID } else { nil } }
        }
        var isCurrent: Bool { all.last { $0.record == nil }?.change == .current }
        var hadGap: Bool { all.drop { $0.change != .current }.contains { $0.change.name == .stale } }

        func follow(_ changes: DetailedChanges) async throws { for try await change in changes { all.append(change) } }
    }

    @Test(arguments: [false, true])
    func `a stream goes on with another agent, and has each call once`(isKilled: Bool) async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2)) { site in
            try await Player.play(["agents"], at: site)
            let agents = site.options.nodes.map { "\(SimulatedSite.address(of: $0))" }.joined(separator: ", ")
            let names = (0..<40).map { "call\($0)" }
            let log = Log()
            try await Cluster.connect(agents) { cluster in
                async let _ = log.follow(cluster.changes(of: .dialog).detailed)
                try await Task.wait(for: .seconds(2))
                try #require(await log.isCurrent)
                for name in names {
                    if name == names[20] { await site.endAgent(1, isKilled: isKilled) }
                    try await site.call(name, at: 2)
                    try await Task.wait(for: .milliseconds(20))
                    try await site.hangUp(name, at: 2)
                }
                try await Task.wait(for: .seconds(10))
                #expect(await [log.hadGap, log.isCurrent] == [true, true])
                #expect(try await cluster.records(of: .dialog).isEmpty)
            }
            #expect(await log.ends.sorted() == names.sorted())
            // The start of a call that only its end has shown must not pass for a reported one.
            let ends = await log.all.filter { $0.change.name == .removed }
            for start in await log.all where start.change.name == .added && !start.wasFound {
                #expect(ends.contains { $0.record?.id == start.record?.id && $0.cursor != start.cursor })
            }
        }
    }

    @Test func `signals of another server arrive at once, and a silent agent is a gap`() async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2)) { site in
            try await Player.play(["agents"], at: site)
            let server = try #require(await site.servers[2]).model.node
            let signals = SharedValue<[ClusterSignal]>([])
            try await Cluster.connect("\(SimulatedSite.address(of: 1))") { cluster in
                async let _: Void = {
                    for try await signal in cluster.signals(of: .message) { signals.act { $0.append(signal) } }
                }()
                for text in ["one", "two", "three"] {
                    try await Task.wait(for: .milliseconds(2130))
                    try await server.sendMessage(
                        Array(text.utf8), isRequest: true, to: SimulatedServer.loopbackNode.node)
                    try await Task.wait(for: .milliseconds(120))
                    #expect(signals.act { $0.last?.message?.text } == text)
                }
                try await Player.play(["suspend agent 2", "wait 3"], at: site)
                #expect(signals.act { $0.map(\.kind) } == [.current, .message, .message, .message, .stale])
                try await Player.play(["resume agent 2", "wait 3"], at: site)
            }
            #expect(signals.act { $0.last?.kind } == .current)
        }
    }

    @Test(arguments: [false, true])
    func `contacts that agents carry past a broken link need no sync`(allowsCapture: Bool) async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2, allowsCapture: allowsCapture)) { site in
            try await Player.play(["agents"], at: site)
            for id in site.options.nodes { site.network.host(id).closedPorts = [SimulatedServer.port] }
            try await Player.play(["reset 1 2", "wait 40"], at: site)
            _ = await site.takeSyncCount()
            try await Player.play(
                ["register ann bob at 1", "wait 10", "unregister ann at 1", "expect bob within 2"], at: site)
            let agent = try #require(await site.agents[2])
            #expect(try await agent.copies(of: 2) == ["page": ["bob"], "API": ["bob"], "mirror": ["bob"]])
            #expect(try await agent.get("/v1/repairs")?.first?["repairs"]?.array?.first?["reason"] == "carried")
            #expect(await site.takeSyncCount() == 0)
        }
    }
}
