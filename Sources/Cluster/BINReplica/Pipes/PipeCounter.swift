import BINMessages

/// A rate-limit pipe with the counts of this node and of other nodes.
struct PipeCounter: Sendable {
    var algorithm: PipeAlgorithm
    var flags: PipeFlags
    /// The limit that this node used last. A pipe that only other nodes use keeps the limit of its first packet.
    var limit: Int32
    /// The node whose limit this is, if the store follows the limits of others.
    var limitOrigin: Int32?
    /// This node's calls in the current interval. For a sliding window: the sum of the window at the last call (RL-1).
    var current = 0
    /// This node's calls in the last complete interval.
    var last = 0
    /// Algorithm RED accepts every `load`-th call; 0 accepts all.
    var load = 0
    var window: SlidingWindow?
    var peers = PeerCounts()
    var clusters = PeerCounts()
    var lastUse: ReplicaTime
    /// The time at which this node last used the pipe; nil if only other nodes use it.
    var lastLocalUse: ReplicaTime?

    /// Ends a counting interval (RL-16). `gap` is true if more than one interval has passed.
    mutating func endInterval(gap: Bool, _ parameters: PipeParameters) {
        last = gap ? 0 : current
        current = 0
        let perInterval = Int(limit) * parameters.factor
        load = perInterval > 0 ? last / perInterval : 0
    }

    /// The count that this node broadcasts (RL-1).
    var advertised: Int32 { Int32(clamping: algorithm == .slidingWindow ? current : last) }

    /// Returns the sum of the unexpired counts of peers and other clusters.
    func othersSum(at now: ReplicaTime, _ parameters: PipeParameters) -> Int {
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

    /// Counts a call and returns whether it may pass (RL-15).
    mutating func hit(_ load: LocalLoad, at now: ReplicaTime, _ parameters: PipeParameters) -> Bool {
        if algorithm == .slidingWindow {
            var window = self.window ?? SlidingWindow(parameters)
            current = window.hit(at: now)
            self.window = window
        } else {
            current += 1
        }
        let total = current + othersSum(at: now, parameters)
        switch algorithm {
        case .none: return true
        case .tailDrop: return total <= Int(limit) * parameters.factor
        case .red: return self.load == 0 || total % self.load == 0
        // The factor 37 spreads the dropped calls. Otherwise, a drop rate of 50 would drop 50 calls in a row.
        case .feedback: return (total * 37 + 11) % 100 >= load.dropRate
        case .network: return load.queuedBytes <= Int(limit)
        case .slidingWindow: return total <= Int(limit)
        }
    }
}

/// Counts the calls within a sliding window, which is divided into slots.
struct SlidingWindow: Sendable {
    private var counts: [Int32]
    private let slotPeriod: UInt64
    /// The number of the current slot, counted from 1970.
    private var slot: UInt64 = 0
    private var sum = 0

    init(_ parameters: PipeParameters) {
        counts = [Int32](repeating: 0, count: parameters.windowSlots)
        slotPeriod = max(1, parameters.slotPeriod)
    }

    /// Clears the slots that have left the window.
    private mutating func advance(to now: ReplicaTime) {
        let target = now.milliseconds / slotPeriod
        guard target > slot else { return }
        let passed = min(target - slot, UInt64(counts.count))
        for offset in 0..<passed {
            let index = Int((target - offset) % UInt64(counts.count))
            sum -= Int(counts[index])
            counts[index] = 0
        }
        slot = target
    }

    mutating func hit(at now: ReplicaTime) -> Int {
        advance(to: now)
        let index = Int(slot % UInt64(counts.count))
        if counts[index] < .max {
            counts[index] += 1
            sum += 1
        }
        return sum
    }
}
