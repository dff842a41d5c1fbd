import BINMessages

/// A rate-limit pipe with the counts of the nodes.
struct PipeCounter: Sendable {
    var algorithm: PipeAlgorithm
    var flags: PipeFlags
    /// The limit of the first packet, unless the store follows the limits of the senders.
    var limit: Int32
    /// The node whose limit this is, if the store follows the limits of others.
    var limitOrigin: Int32?
    var peers = PeerCounts()
    var clusters = PeerCounts()
    var lastUse: ReplicaTime

    /// Returns the sum of the unexpired counts of peers and other clusters.
    func total(at now: ReplicaTime, _ parameters: PipeParameters) -> Int {
        peers.sum(at: now, expiry: parameters.peerExpiry) + clusters.sum(at: now, expiry: parameters.bridgeExpiry)
    }

    func hasExpiredPeers(at now: ReplicaTime, _ parameters: PipeParameters) -> Bool {
        peers.hasExpired(at: now, expiry: parameters.peerExpiry)
            || clusters.hasExpired(at: now, expiry: parameters.bridgeExpiry)
    }

    mutating func forgetPeers(at now: ReplicaTime, _ parameters: PipeParameters) {
        peers.forget(at: now, expiry: parameters.peerExpiry)
        clusters.forget(at: now, expiry: parameters.bridgeExpiry)
    }
}
