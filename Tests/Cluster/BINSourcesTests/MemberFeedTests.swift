import BINReplica
import Testing

@testable import BINSources

@Suite struct MemberFeedTests {
    @Test func `a short pause leaves the order of packets in doubt for a second`() {
        var suspension = MemberFeed.State().suspension
        let late = [9000, 9100, 9400, 9800, 10_100, 10_400, 10_700, 10_800].filter {
            suspension.tick(at: .milliseconds($0))
            return suspension.isRecent(at: .milliseconds($0))
        }
        #expect(late == [9800, 10_100, 10_400, 10_700])
    }
}
