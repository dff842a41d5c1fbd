package import BINCapture
import BINWire
package import ManagementProtocol

/// Finds stalled links of the server on this machine without PINGs, which busy servers leave out (CL-85).
package struct LocalLinks: Sendable {
    /// The id of the server.
    let node: Int32
    /// The peers whose link is up, each with the time from which it has sent nothing.
    private var silentSince: [Int32: CaptureTime] = [:]
    /// The latest packet of the server itself. It shows that the capture works.
    private var lastOwnPacket: CaptureTime?
    private var encrypted: Set<Int32> = []
    private var blocked: [Int32: (since: CaptureTime, bytes: Int)] = [:]
    private var connected: (peers: Set<Int32>, time: CaptureTime)?

    /// The silence that counts as a stall, in seconds. By default, an idle server sends a PING every four.
    package static let silenceLimit = 15.0
    /// The silence of the server itself that shows a gap in the capture, in seconds.
    private static let blindLimit = 10.0
    /// The time for which TCP may be blocked, in seconds.
    private static let blockLimit = 3.0

    package init(of node: Int32) { self.node = node }

    mutating func note(_ report: ServerReport) {
        let linked = report.linkedNodes
        silentSince = Dictionary(uniqueKeysWithValues: linked.map { ($0, silentSince[$0] ?? report.time) })
        encrypted = Set(report.urls.filter { $0.value.transport == .bins }.keys)
    }

    mutating func notePacket(of sender: Int32, at time: CaptureTime) {
        if sender == node {
            // The kernel's count of lost frames is read later than the frames that follow them.
            if lastOwnPacket.map({ time.seconds(since: $0) > Self.blindLimit }) == true { noteGap(at: time) }
            lastOwnPacket = time
        }
        if let since = silentSince[sender] { silentSince[sender] = max(since, time) }
    }

    /// Records that the capture lost frames. They may have come from any peer.
    package mutating func noteGap(at time: CaptureTime) { silentSince = silentSince.mapValues { _ in time } }

    /// Records the connections of the server, by peer.
    package mutating func note(_ sockets: [Int32: PeerSockets], at time: CaptureTime) {
        let bytes = sockets.mapValues(\.blockedBytes).filter { $1 > 0 }
        blocked = Dictionary(uniqueKeysWithValues: bytes.map { ($0, (blocked[$0]?.since ?? time, $1)) })
        connected = (Set(sockets.filter { !$1.ports.isEmpty && $1.blockedBytes == 0 }.keys), time)
    }

    /// Returns the peers whose link is up, and has a connection on which no bytes wait.
    func reached(at time: CaptureTime) -> Set<Int32> {
        guard let connected, time.seconds(since: connected.time) < 10 else { return [] }
        return connected.peers.intersection(silentSince.keys)
    }

    func stalls(at time: CaptureTime) -> [Finding.Evidence] {
        var evidence: [Finding.Evidence] = []
        for (peer, since) in silentSince.sorted(by: { $0.key < $1.key }) {
            if let block = blocked[peer], time.seconds(since: block.since) > Self.blockLimit {
                evidence.append(
                    Finding.Evidence(block.since, NodePair(node, peer), "TCP cannot deliver \(block.bytes) bytes"))
            }
            if let silence = lastOwnPacket?.seconds(since: since), silence > Self.silenceLimit,
                !encrypted.contains(peer)
            {
                evidence.append(Finding.Evidence(since, NodePair(peer, node), "no packet for \(Int(silence)) s"))
            }
        }
        return evidence
    }
}
