import AgentProtocol
import BINWire
import ManagementProtocol

extension FuzzProperty {
    /// Whenever three logs grow, break and are read: the merged changes keep the order of each log, and none is skipped
    /// without a gap. No state of the links makes their judgement trap.
    static let changeLogs = FuzzProperty(
        "change-logs", largestInput: 600, inputs: PlainInputs(examples: [Array(0...255), [1, 0, 0, 1, 2, 9, 8, 9, 2]])
    ) { input throws(Violation) in
        var (logs, merge, links, now) = (
            (0..<3).map { ChangeLog(run: $0) }, PacketSequencer(), PeerLinks(), Duration.zero
        )
        var (counts, expected) = ([0, 0, 0], [Int?](repeating: nil, count: 3))
        merge.expect([0, 1, 2])
        for byte in input.array {
            let (index, amount) = (Int(byte >> 3) % 3, Int(byte >> 5))
            let node = Int32(index)
            switch byte & 7 {
            case 0, 7:
                logs[index].append(Array("\(counts[index])".utf8), at: now + .seconds(index * 1000))
                counts[index] += 1
            case 1:
                let (page, asked) = (
                    logs[index].page(from: merge.next(of: node), at: now + .seconds(index * 1000)), now
                )
                now += .milliseconds(amount * 100)
                if !merge.take(page, of: node, askedAt: asked, at: now) { expected[index] = Int(page.first) }
            case 2:
                for (node, packet) in merge.release(at: now) {
                    let number = Int(String(decoding: packet, as: UTF8.self))
                    try require(number == expected[Int(node)], "a change is skipped or repeated without a gap")
                    expected[Int(node)]? += 1
                }
            case 3: now += .seconds(amount)
            case 4: logs[index].interrupt()
            case 5:
                merge.noteFailure(.stopped, of: node)
                try require(merge.obstacle(at: now) != nil, "a failed log counts")
            default:
                let peer = ClusterListing.Peer(
                    url: nil, link: amount < 4 ? .up : .down, isEnabled: true, isReachable: amount < 6)
                var sockets = PeerSockets()
                sockets.ports = [UInt16(amount)]
                _ = links.note([(node, peer)], [node: sockets])
                try require(links.note([(node, peer)], [node: sockets]).isEmpty, "an unchanged link is a break")
                try require((links.obstacle(between: 9, and: node) == nil) == (amount < 4), "a link is misjudged")
            }
        }
    }
}
