/// The state of the link between an agent's server and a peer.
package enum PeerReach: Sendable {
    case direct
    /// Packets may have been lost or held back just now.
    case disturbed
    case down
}

/// How far an agent has read the journals of its peers, and whether its copy may lack their changes (PG-21, PG-22).
struct PeerProgress: Sendable {
    private struct Peer {
        /// The time up to which all changes of its server have been read, or need not be.
        var readUntil: ReplicaTime
        var isDown = false
        /// The latest time at which its link was disturbed, went down or returned.
        var disturbedAt: ReplicaTime?
        /// Whether its packets wait for it, and whether found changes do. Each do so once after an answer, a gap or its return.
        var isAwaited = (packets: false, found: false)
        var hasAnswered = false
        /// The end of the latest period that was reported as missing.
        var reportedUntil = ReplicaTime(milliseconds: 0)

        mutating func resumeWaiting() { isAwaited = (hasAnswered, hasAnswered) }
    }

    private var peers: [Int32: Peer] = [:]
    private let start: ReplicaTime
    /// The latest time at which the copy was stale.
    private var staleAt: ReplicaTime?
    private var isStale = false

    /// The milliseconds in which a change usually gets from its server into the journal of a peer.
    private static let freshness: UInt64 = 800
    /// The milliseconds for which a gap can go unnoticed, and for which its effects last.
    static let gapMargin: UInt64 = 30_000
    /// The milliseconds after which a peer that is out of reach counts as lost.
    private static let longestAbsence: UInt64 = 600_000
    /// The same for a peer whose server is in reach.
    private static let longestSilence: UInt64 = 20_000

    init(since start: ReplicaTime) { self.start = start }

    mutating func note(_ present: [Int32: PeerReach], at now: ReplicaTime) {
        if isStale { staleAt = now }
        peers = peers.filter { present[$0.key] != nil }
        for (node, reach) in present {
            var peer = peers[node] ?? Peer(readUntil: start)
            let wasDown = exchange(&peer.isDown, with: reach == .down)
            if wasDown, !peer.isDown { peer.resumeWaiting() }
            if wasDown != peer.isDown || reach == .disturbed { peer.disturbedAt = now }
            peers[node] = peer
        }
    }

    mutating func note(isStale: Bool, at now: ReplicaTime) {
        if isStale || self.isStale { staleAt = now }
        if isStale, !self.isStale { for node in peers.keys { peers[node]?.resumeWaiting() } }
        self.isStale = isStale
    }

    mutating func noteRead(_ node: Int32, until time: ReplicaTime) {
        guard var peer = peers[node] else { return }
        peer.readUntil = max(peer.readUntil, time)
        peer.hasAnswered = true
        peer.resumeWaiting()
        peers[node] = peer
    }

    /// Returns whether the copy may lack changes of a peer, or may still get some late.
    func isInDoubt(_ node: Int32, at now: ReplicaTime) -> Bool {
        guard let peer = peers[node] else { return false }
        return peer.isDown || mayLack(peer, since: min(peer.readUntil, now))
    }

    /// The latest time at which changes of a peer may have been lost. A server that misses them leaves its copy current.
    private func gapTime(of peer: Peer) -> ReplicaTime? { [staleAt, peer.disturbedAt].compactMap(\.self).max() }

    private func mayLack(_ peer: Peer, since time: ReplicaTime) -> Bool {
        gapTime(of: peer).map { $0.advanced(by: Self.gapMargin) >= time } == true
    }

    /// Returns the peers that can know more about a change which has arrived at some time.
    /// - Parameter sender: nil for a change that was found, and for `current`.
    func unread(about sender: Int32?, at arrival: ReplicaTime) -> [Int32] {
        guard let sender else {
            return peers.filter { $1.isAwaited.found && !$1.isDown && $1.readUntil < arrival }.map(\.key)
        }
        guard let peer = peers[sender], peer.isAwaited.packets else { return [] }
        // Around a gap, only the journal tells a new packet from one that TCP has held back.
        let isRead =
            isInDoubt(sender, at: arrival)
            ? peer.readUntil >= arrival.advanced(by: Self.freshness)
            : peer.readUntil.advanced(by: Self.freshness) >= arrival
        return isRead ? [] : [sender]
    }

    func hasAnswered(_ node: Int32) -> Bool { peers[node]?.hasAnswered == true }

    mutating func stopAwaiting(_ node: Int32, forPacket isPacket: Bool) {
        if isPacket { peers[node]?.isAwaited.packets = false } else { peers[node]?.isAwaited.found = false }
    }

    /// The time up to which the journal has the changes of all peers; nil if the copy vouches for those that are not read.
    func horizon(at now: ReplicaTime) -> ReplicaTime? {
        peers.values.lazy.filter { $0.hasAnswered && $0.readUntil.advanced(by: Self.longestAbsence) > now }
            .filter { mayLack($0, since: $0.readUntil) }.map(\.readUntil).min()
    }

    /// Notes that the journal of a peer begins after the changes that were read. Returns the period that this loses.
    mutating func noteLoss(of node: Int32, until end: ReplicaTime) -> ClosedRange<ReplicaTime>? {
        guard let peer = peers[node], case let first = max(peer.readUntil, peer.reportedUntil), first < end,
            mayLack(peer, since: first)
        else { return nil }
        peers[node]?.reportedUntil = end
        return first...end
    }

    /// Returns the peers whose changes of the latest gap will probably not come.
    func lost(at now: ReplicaTime) -> [Int32] {
        guard !isStale else { return [] }
        return peers.filter { _, peer in
            guard let gap = gapTime(of: peer) else { return false }
            let end =
                peer.isDown ? peer.readUntil.advanced(by: Self.longestAbsence) : gap.advanced(by: Self.longestSilence)
            return peer.readUntil < gap && peer.reportedUntil < gap && end <= now
        }.keys.sorted()
    }
}
