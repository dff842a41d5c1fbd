import BINCluster
import BINMessages
import BINWire
import ManagementProtocol
import Testing

@testable import BINAgent

/// When the loopback node may come up (GU-9, GU-14).
@Suite struct LoopbackEntryTests {
    private let row = LoopbackNode(9, at: BINEndpoint(host: "127.0.0.1", port: 5566))

    private func listing(link: ListedLink = .up, isSynced: Bool = false, isRouted: Bool = false, hasTag: Bool = true)
        -> ClusterListing
    {
        ClusterListing(
            node: 1,
            peers: [
                2: .init(url: nil, link: link, isEnabled: true, isReachable: link == .up),
                9: .init(url: row.url, link: .down, isEnabled: true, isReachable: isRouted),
            ], capabilities: [CapabilityName.dialogs: isSynced], tags: hasTag ? ["vip": true] : [:])
    }

    @Test func `the node stays down while it would disturb a sync of calls`() {
        let listings = [
            listing(), listing(link: .down, isSynced: true), listing(isSynced: true), listing(isRouted: true),
            listing(hasTag: false),
        ]
        let results = listings.map { listing in
            var entry = LoopbackEntry()
            entry.note(.harmless, among: [2], at: .zero)
            return entry.isOpen(listing, to: row, at: .zero)
        }
        #expect(results == [false, false, true, true, true])
    }

    @Test func `the node comes up beside a server that has stayed unsynced since its first link`() {
        var entry = LoopbackEntry()
        let steps = [(listing(link: .down), 0), (listing(), 20), (listing(), 34), (listing(), 35)]
        let results = steps.map { listing, seconds in
            entry.note(.harmless, among: [2], at: .seconds(seconds))
            return entry.isOpen(listing, to: row, at: .seconds(seconds))
        }
        #expect(results == [false, false, false, true])
    }

    @Test func `a new node needs a recent verdict about all nodes in reach`() {
        let cases: [(JoinVerdict, nodes: Set<Int32>, age: Int)] = [
            (.harmless, [2], 1), (.harmless, [2], 5), (.harmless, [], 1), (.harmful(server: 2), [2], 1),
        ]
        let results = cases.map { verdict, nodes, age in
            var entry = LoopbackEntry()
            entry.note(verdict, among: nodes, at: .zero)
            return entry.isOpen(listing(isSynced: true), to: row, at: .seconds(age))
        }
        #expect(results == [true, false, false, false])
    }

    @Test func `a reachable id overrules a verdict, also while the server has no link`() {
        var entry = LoopbackEntry()
        entry.note(.harmful(server: 2), among: [2], at: .zero)
        let listings = [
            listing(isSynced: true), listing(isRouted: true), listing(link: .down), listing(isSynced: true),
        ]
        let results = listings.map { listing in
            _ = entry.isOpen(listing, to: row, at: .zero)
            return entry.isAdmitted
        }
        #expect(results == [false, true, true, false] && entry.objection == nil)
    }

    @Test func `surveys follow each other quickly at first, and then every five seconds`() {
        var entry = LoopbackEntry()
        entry.note(.unknown(server: 2, reason: "its agent is unknown"), among: [2], at: .zero)
        #expect(entry.needsVerdict(at: .milliseconds(250)))
        for _ in 0..<30 { entry.note(.harmful(server: 2), among: [2], at: .zero) }
        #expect(!entry.needsVerdict(at: .seconds(4)) && entry.needsVerdict(at: .seconds(5)))
    }
}
