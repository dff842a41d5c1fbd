import BINFormats
import Testing

@testable import opensips_bin

@Suite struct AgentStoriesTests {
    @Test func `a story names variables, records without events, and unlisted records`() throws {
        let answer = """
            {"stories": [
              {"node": 1, "from": 1, "holds": [{"fromUri": "sip:a"}], "unlisted": 3, "events": [
                {"time": 2, "from": "2", "message": "value", "fields": {"variableName": "tag", "value": "vip"},
                 "changes": [{"node": "1", "subject": "dialog", "action": "updated"}]}]},
              {"node": 4, "from": 1, "holds": [{"fromUri": "sip:a"}], "unlisted": 0, "events": []}]}
            """
        let lines = AgentStories(try JSONParser.parse(Array(answer.utf8))).lines
        #expect(lines.contains { $0.hasSuffix(#"node 2 sends value  tag = "vip""#) }, "\(lines)")
        #expect(lines.count { $0.contains("and 3 more") } == 1)
        #expect(lines.filter { $0.contains("by a sync") }.map { $0.prefix(6) } == ["node 4"])
    }
}
