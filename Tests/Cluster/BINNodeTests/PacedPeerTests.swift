import Testing

@testable import BINMember
@testable import BINNode

@Suite struct PacedPeerTests {
    private let first = PacedPeer.Route(hop: 1, failures: 0)
    private let second = PacedPeer.Route(hop: 1, failures: 1)

    private func sentAgain(_ peer: inout PacedPeer) -> [[UInt8]] {
        var packets: [[UInt8]] = []
        while let packet = peer.next {
            packets.append(packet)
            peer.noteSentAgain()
        }
        return packets
    }

    @Test func `only a PING of the present connection confirms packets; the others are sent again, in order`() {
        var peer = PacedPeer(limit: 4)
        peer.begin(on: first)
        #expect([1, 2, 3, 4].map { peer.noteSent([$0]) } == [false, true, true, true])
        peer.notePing(7, at: 0)
        #expect(peer.room == 0)
        #expect(peer.next == nil)
        peer.begin(on: second)
        #expect(sentAgain(&peer) == [[1], [2], [3], [4]])
        peer.notePing(9, at: 0)
        // The answer to PING 7 asks for another PING.
        #expect(peer.confirm(7) == true)
        #expect(peer.room == 0)
        #expect(peer.confirm(9) == false)
        #expect(peer.isConfirmed)
    }

    @Test func `a PING confirms the packets before it, not those after it`() {
        var peer = PacedPeer(limit: 10)
        peer.begin(on: first)
        for number in UInt8(1)...5 {
            _ = peer.noteSent([number])
            if number == 3 { peer.notePing(1, at: 0) }
        }
        #expect(peer.confirm(1) == false)
        peer.begin(on: second)
        #expect(sentAgain(&peer) == [[4], [5]])
    }

    @Test func `parts of a sync are not sent again, because the sync fails with its connection`() {
        var peer = PacedPeer(limit: 10)
        peer.begin(on: first)
        _ = peer.noteSent(nil)
        _ = peer.noteSent([1])
        #expect(peer.damagedSyncs == 0)
        peer.begin(on: second)
        #expect(peer.damagedSyncs == 1)
        #expect(sentAgain(&peer) == [[1]])
    }
}
