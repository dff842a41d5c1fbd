import BINMessages
import BINWire
import ManagementProtocol
import Testing

@Suite struct LoopbackRowTests {
    @Test func `each cluster without a row gets one, with the same id and a port of its own`() {
        let listing = ClusterListing(peers: [2: peer()])
        let rows = LoopbackNode.missing(in: [1: listing, 2: listing], taken: [9], beside: nil)
        #expect(rows.map { "\($0.cluster) \($0.row)" } == ["1 10=bin:127.0.0.1:5566", "2 10=bin:127.0.0.1:5567"])
        #expect(rows.first?.row.textLine(in: 1) == #":1:10:bin\:127.0.0.1\:5566:1:3:50:::"#)
    }

    private func peer(_ url: String = "bin:h:1", link: ListedLink = .up, isReachable: Bool = true)
        -> ClusterListing.Peer
    {
        .init(url: try? BINEndpoint(parsing: url), link: link, isEnabled: true, isReachable: isReachable)
    }

    @Test(arguments: [
        (["bin:127.0.0.1:7000", "bin:sip2:5555"], true), (["bins:127.0.0.1:5566", "bins:10.0.0.2:5566"], true),
        (["bin:127.0.0.1:5566", "bin:127.0.0.2:5555"], true),
        (["bin:127.0.0.1:5566", "bin:127.0.0.1:7000", "bin:h:1"], true),
        (["bin:127.0.0.1:5555", "bin:127.0.0.3:5555"], false), (["bin:127.0.0.1:5566", "bin:127.0.0.3:5566"], false),
        (["bin:127.0.0.1:5566", "bin:127.0.0.1:5567"], false), (["bin:127.0.0.1:5566"], false),
        (["bin:10.0.0.9:5566", "bin:10.0.0.2:5555"], false),
    ])
    func `a server of a cluster on one machine is not taken for the row`(urls: [String], isRow: Bool) {
        let listing = ClusterListing(peers: Dictionary(uniqueKeysWithValues: zip(9..., urls.map { peer($0) })))
        #expect(listing.loopbackRow?.description == (isRow ? "9=\(urls[0])" : nil))
        #expect(LoopbackNode.Choice.listed(except: 9).row(in: listing) == nil)
    }

    @Test func `a link counts only while it keeps its state and its connections`() {
        var (links, sockets) = (PeerLinks(), PeerSockets())
        func changes(_ peer: ClusterListing.Peer) -> [Int32] { links.note([(2, peer)], [2: sockets]) }
        sockets.ports = [40000]
        #expect(changes(peer()) == [2] && changes(peer()) == [] && links.obstacle(between: 1, and: 2) == nil)
        sockets.ports = [40001]
        #expect(changes(peer()) == [2] && links.breaks[2] == 2)
        sockets.blockedBytes = 10
        #expect(changes(peer()) == [2] && links.obstacle(between: 1, and: 2) == .stalled(1, peer: 2))
        sockets = PeerSockets()
        #expect(changes(peer()) == [2] && links.obstacle(between: 1, and: 2) == .unconnected(1, peer: 2))
        #expect(changes(peer(link: .down)) == [2] && links.obstacle(between: 1, and: 2) == .indirect(1, peer: 2))
        #expect(changes(peer(link: .down, isReachable: false)) == [2] && links.reachable.isEmpty)
    }

    @Test(arguments: [([40000], []), ([40001], [2]), ([40000, 40002], [2])] as [(Set<UInt16>, [Int32])])
    func `only the end of a spare connection is no break`(remaining: Set<UInt16>, breaks: [Int32]) {
        var (links, sockets) = (PeerLinks(), PeerSockets())
        sockets.ports = [40000, 40001]
        _ = links.note([(2, peer())], [2: sockets])
        sockets.sparePorts = [40001]
        #expect(links.note([(2, peer())], [2: sockets]).isEmpty)
        (sockets.ports, sockets.sparePorts) = (remaining, [])
        #expect(links.note([(2, peer())], [2: sockets]) == breaks)
    }

    @Test func `only sockets that were read after a link came up tell that it has no connection`() {
        var links = PeerLinks()
        func isKnown(_ peer: ClusterListing.Peer, afterReadings count: Int) -> Bool {
            for _ in 0..<count { links.noteReading() }
            _ = links.note([(2, peer)], [:])
            return links.knowsSockets(of: 2)
        }
        #expect([5, 0, 1, 1, 0].map { isKnown(peer(), afterReadings: $0) } == [false, false, false, true, true])
        #expect(!isKnown(peer(link: .probe), afterReadings: 3) && !isKnown(peer(), afterReadings: 3))
    }

    @Test func `late packets count as delivered once a part of them has gone`() {
        func sockets(_ ports: Set<UInt16>, _ bytes: Int) -> PeerSockets {
            var sockets = PeerSockets()
            (sockets.latePorts, sockets.lateBytes) = (ports, bytes)
            return sockets
        }
        let held = sockets([40000], 900)
        #expect(!held.hasDelivered(since: held) && !sockets([40000], 1200).hasDelivered(since: held))
        #expect(sockets([40000], 300).hasDelivered(since: held) && PeerSockets().hasDelivered(since: held))
        #expect(sockets([40001], 1200).hasDelivered(since: held))
    }
}
