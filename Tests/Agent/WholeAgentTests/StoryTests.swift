import BINFormats
import BINMessages
import BINSimulation
import ManagementProtocol
import OpenSIPSBIN
import Scheduling
import Testing

@testable import SimulatedAgents

@Suite(.timeLimit(.minutes(30))) struct StoryTests {
    @Test func `the story of a phone comes from all agents, and outlasts their restarts`() async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2)) { site in
            try await Player.play(
                ["start agent 1", "start agent 2", "wait 30", "register alice at 1", "wait 2"], at: site)
            try await Player.play(
                ["stop agent 1", "stop agent 2", "start agent 1", "start agent 2", "wait 30"], at: site)
            let answer = try #require(try await site.agents[2]?.get("/v1/stories?aor=alice")?.first)
            let stories = answer["stories"]?.array ?? []
            #expect(stories.compactMap { $0["node"]?.int32 }.sorted() == [1, 2] && answer["notChecked"] == [])
            for story in stories {
                #expect(story["events"]?.array?.contains { $0["message"] == "contact-insert" } == true, "\(story.text)")
                #expect(story["holds"]?.array?.count == 1)
            }
        }
    }

    @Test func `a story counts the contacts that it does not list`() async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2)) { site in
            try await Player.play(["agents"], at: site)
            for number in 1...20 {
                let contact = Contact(aor: "alice", uri: "sip:alice@198.51.100.\(number)", expiresIn: .seconds(3600))
                await site.servers[1]?.model.perform { $0.register(contact) }
            }
            try await Player.play(["wait 2"], at: site)
            let stories = try #require(try await site.agents[2]?.get("/v1/stories?aor=alice")?.first?["stories"]?.array)
            #expect(stories.map { $0["holds"]?.array?.count } == [16, 16] && stories.map { $0["unlisted"] } == [4, 4])
        }
    }

    @Test func `the story of a call leaves out calls with a longer id`() async throws {
        try await AgentCluster.run(SiteOptions(nodes: 1...2)) { site in
            try await Player.play(["agents", "call c1 c10 at 1", "wait 2"], at: site)
            let answer = try #require(try await site.agents[2]?.get("/v1/stories?callid=c1")?.first)
            #expect(answer["stories"]?.array?.map { $0["holds"]?.array?.count } == [1, 1])
        }
    }
}
