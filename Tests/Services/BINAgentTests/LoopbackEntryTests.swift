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
            return entry.isOpen(listing, to: row, at: .zero)
        }
        #expect(results == [false, false, true, true, true])
    }

    @Test func `the node comes up beside a server that has stayed unsynced since its first link`() {
        var entry = LoopbackEntry()
        let steps = [(listing(link: .down), 0), (listing(), 20), (listing(), 34), (listing(), 35)]
        let results = steps.map { entry.isOpen($0, to: row, at: .seconds($1)) }
        #expect(results == [false, false, false, true])
    }
}
