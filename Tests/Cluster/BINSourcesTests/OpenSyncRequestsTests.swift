import BINMessages
import Scheduling
import Testing

@testable import BINCluster
@testable import BINSources

/// Node 1 has got two requests for its contacts.
@Suite struct OpenSyncRequestsTests {
    private static let (contacts, dialogs) = (WireName("contacts"), WireName("dialogs"))
    private var requests = OpenSyncRequests()
    private let now = TimePoint.now

    init() {
        for _ in 0..<2 {
            #expect(allows())
            requests.note(.sync(Self.contacts, .requested(from: 1)), at: now)
            requests.note(.sync(Self.contacts, .failed(from: 1, .timeout)), at: now)
        }
    }

    private func allows(after seconds: Int = 0) -> Bool {
        requests.allows(Self.contacts, from: 1, at: now + .seconds(seconds))
    }

    @Test mutating func `each further request waits for five minutes`() {
        #expect(!allows(after: 299) && allows(after: 300))
        requests.note(.sync(Self.contacts, .requested(from: 1)), at: now + .seconds(300))
        #expect(!allows(after: 599) && allows(after: 600))
    }

    @Test mutating func `other donors and capabilities are separate`() {
        #expect(requests.allows(Self.contacts, from: 2, at: now) && requests.allows(Self.dialogs, from: 1, at: now))
        requests.note(.sync(Self.dialogs, .finished(from: 1, chunks: 0)), at: now)
        requests.forget(2)
        #expect(!allows())
        requests.forget(1)
        #expect(allows())
    }

    @Test(arguments: [
        ClusterEvent.sync(contacts, .began(from: 1)), .sync(contacts, .finished(from: 1, chunks: 0)),
        .refused(Refusal(.unexpectedSync, node: 1)),
    ])
    mutating func `any answer ends the wait`(event: ClusterEvent) {
        requests.note(event, at: now)
        #expect(allows())
    }
}
