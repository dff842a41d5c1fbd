import BINMember
import SimulatedAgents
import Testing

@Suite(.timeLimit(.minutes(30))) struct TourTests {
    @Test func `the demonstration shows a takeover, a finding and the repairs`() async throws {
        let lines = SharedValue<[String]>([])
        try await Tour { line in lines.act { $0.append(line) } }.run(isWatched: false)
        var rest = lines.act { $0 }[...]
        let expected = [
            "Node 3 has the sharing tag", "Node 2 has the sharing tag", "finding",
            "node 3 has alice, bob, call-1, carol",
            "node 1 stores carol", "node 3 removes bob", "node 3 stores dave", "node 3 has alice, call-1, carol, dave",
            "healthy again",
        ]
        for part in expected {
            rest = rest.drop { !$0.contains(part) }
            try #require(!rest.isEmpty, "\(part) is not in \(lines.act { $0 })")
        }
    }
}
