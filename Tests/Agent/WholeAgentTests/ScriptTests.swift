import BINMember
import BINMessages
import BINWire
import Foundation
import Scheduling
import SimulatedHosts
import TestSupport
import Testing

@testable import SimulatedAgents

/// Plays each script in `Scripts` with complete agents. `Tests/LiveTests/test_scripts.py` plays them with real servers.
///
/// | line | meaning |
/// |---|---|
/// | `given WORD…` | as the first line: `2` to `5` servers instead of three; `twins` for `matching_mode` 1; `hidden` configuration files; `blind` agents without a capture; `owners`, so that each call has the sharing tag of its server |
/// | `agents` | an agent starts on each host, and the cluster becomes healthy |
/// | `register PHONE… at N`, `unregister …` | the name of a phone is its Call-ID; `ann-1` and `ann-2` have one URI |
/// | `call NAME… at N`, `end NAME… at N` | calls begin or end |
/// | `cut N`, `mend` | all packets between host N and the other hosts vanish, or pass again |
/// | `reset N M` | the connections between two servers are reset |
/// | `spare N M`, `close spare` | a further connection from host N to server M opens, or closes in order |
/// | `kill server N`, `start server N` | the server loses its records |
/// | `stop agent N`, `kill agent N`, `start agent N`, `suspend agent N`, `resume agent N` | its files stay |
/// | `tag at N`, `untag at N` | the server takes the sharing tag, or gives it up |
/// | `wait SECONDS` | time passes |
/// | `expect NAME… within SECONDS` | each server has exactly these phones and calls |
/// | `agree` | all agents say `healthy`; each server, page, API and mirror has the same records. This also ends each script |
/// | `syncs N` | no server has given its agent more syncs of contacts since the previous such line |
@Suite(.timeLimit(.minutes(30))) struct ScriptTests {
    private static let folder = Repository.path("Tests/Agent/WholeAgentTests/Scripts")
    private static let scripts = ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted()

    @Test func `the scripts are found`() { #expect(Self.scripts.count >= 10) }

    @Test(arguments: scripts) func `agents do what the script expects`(script: String) async throws {
        let lines = try String(contentsOfFile: "\(Self.folder)/\(script)", encoding: .utf8).split(separator: "\n")
            .filter { !$0.hasPrefix("#") }.map { $0.split(separator: " ").map(String.init) }
        let given = lines[0][0] == "given" ? lines[0] : []
        var options = SiteOptions()
        options.nodes = 1...(given.compactMap { Int32($0) }.first ?? 3)
        options.keepsTwins = given.contains("twins")
        options.showsConfiguration = !given.contains("hidden")
        options.hasOwnTags = given.contains("owners")
        options.allowsCapture = !given.contains("blind")
        try await AgentCluster.run(options) { site in
            var player = Player(site: site)
            for words in lines.dropFirst(given.isEmpty ? 0 : 1) + [["agree"]] { try await player.play(words) }
        }
    }
}

/// Performs the lines of a script.
struct Player {
    let site: AgentCluster
    private var closeSpare: @Sendable () -> Void = {}

    init(site: AgentCluster) { self.site = site }

    static func play(_ lines: [String], at site: AgentCluster) async throws {
        var player = Player(site: site)
        for line in lines { try await player.play(line.split(separator: " ").map(String.init)) }
    }

    mutating func play(_ words: [String]) async throws {
        site.note("> \(words.joined(separator: " "))")
        let numbers = words.compactMap { Int32($0) }
        let names = Array(words.dropFirst().dropLast(2))
        let network = site.network
        switch words[0] {
        case "agents":
            for id in site.options.nodes { try await site.startAgent(id) }
            try await site.expectAgreement()
        case "register": for name in names { try await site.register(name, at: numbers[0]) }
        case "unregister": for name in names { try await site.unregister(name, at: numbers[0]) }
        case "call":
            let tag = site.options.hasOwnTags ? "host\(numbers[0])" : nil
            for name in names { try await site.call(name, at: numbers[0], tag: tag) }
        case "end": for name in names { try await site.hangUp(name, at: numbers[0]) }
        case "cut": network.cut(numbers[0], from: site.options.nodes)
        case "tag": try await site.servers[numbers[0]]?.model.node.activate(tag: "vip")
        case "untag": await site.servers[numbers[0]]?.model.node.deactivate(tag: "vip")
        case "mend": network.mend()
        case "reset":
            network.host(numbers[0]).resetConnections(
                with: SimulatedSite.address(of: numbers[1]), port: SimulatedServer.port)
        case "spare":
            let server = IPEndpoint(SimulatedSite.address(of: numbers[1]), port: SimulatedServer.port)
            closeSpare = try await network.host(numbers[0]).openSpareConnection(to: server)
        case "close": closeSpare()
        case "wait": try await Task.wait(for: .seconds(numbers[0]))
        case "expect": try await site.expectServers(have: names, within: .seconds(numbers[0]))
        case "agree": try await site.expectAgreement()
        case "syncs":
            let count = await site.takeSyncCount()
            guard count <= numbers[0] else {
                throw AgentCluster.Failure(description: "a server has given \(count) syncs")
            }
        default: try await control(words[0], words[1], numbers[0])
        }
        // A phone waits for its answer, and the packets of its server are faster.
        try await Task.wait(for: .milliseconds(20))
    }

    private func control(_ verb: String, _ program: String, _ id: Int32) async throws {
        switch (verb, program) {
        case ("kill", "server"): await site.killServer(id)
        case ("start", "server"): try await site.startServer(id)
        case ("kill", "agent"), ("stop", "agent"): await site.endAgent(id, isKilled: verb == "kill")
        case ("start", "agent"): try await site.startAgent(id)
        case ("suspend", "agent"): await site.agents[id]?.process.suspend()
        case ("resume", "agent"): await site.agents[id]?.process.resume()
        default: throw AgentCluster.Failure(description: "unknown line")
        }
    }
}
