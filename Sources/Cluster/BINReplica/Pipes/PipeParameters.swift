import BINMessages

/// The rate-limit parameters, which must be the same on all nodes (Spec/ratelimit.md). Times are in milliseconds.
public struct PipeParameters: Hashable, Sendable {
    /// The length of a counting interval (parameter `timer_interval`).
    package var interval: UInt64 = 10_000
    /// Whether limits apply per interval instead of per second (parameter `limit_per_interval`).
    package var limitPerInterval = false
    /// The length of the sliding window (parameter `window_size`).
    package var windowSize: UInt64 = 10_000
    /// The length of a slot in the sliding window (parameter `slot_period`).
    package var slotPeriod: UInt64 = 200
    /// How long the count of a peer is valid (parameter `repl_timer_expire`).
    package var peerExpiry: UInt64 = 10_000
    /// How long the count of another cluster is valid (parameter `bridge_repl_timer_expire`).
    package var bridgeExpiry: UInt64 = 20_000
    /// How long an unused pipe is kept (parameter `expire_time`).
    package var pipeExpiry: UInt64 = 3_600_000
    /// Whether the counts of other clusters are used (parameter `bridge_replication`).
    package var usesBridges = true
    /// The maximum number of pipes.
    package var pipeLimit = 100_000

    public init() {}

    static let slotLimit: UInt64 = 10_000

    var windowSlots: Int { Int(max(1, min(PipeParameters.slotLimit, windowSize / max(1, slotPeriod)))) }

    /// The factor that converts a limit per second to a limit per interval; 1 if limits already apply per interval.
    var factor: Int { limitPerInterval ? 1 : Int(min(interval / 1000, 1 << 20)) }
}

/// The measured load of this node, which the algorithms FEEDBACK and NETWORK use.
package struct LocalLoad: Hashable, Sendable {
    /// Algorithm FEEDBACK: the percentage of calls to drop.
    package var dropRate: Int
    /// Algorithm NETWORK: the number of bytes in the network queues.
    package var queuedBytes: Int

    package init(dropRate: Int = 0, queuedBytes: Int = 0) {
        self.dropRate = dropRate
        self.queuedBytes = queuedBytes
    }
}

/// The rules by which a release sends and deletes pipes.
struct PipeRules {
    /// Whether only pipes with the BIN flag are sent, as in 3.3 and later (RL-7).
    let sendsFlaggedOnly: Bool
    /// Whether broadcasts omit pipes that this node no longer uses, as in 3.1.4+, 3.2.1 and later (RL-8).
    let leavesUnusedOut: Bool
    /// How long unused pipes are kept (RL-17).
    let expiryMargin: Margin

    enum Margin {
        /// Pipes expire when no node has used them for ``PipeParameters/pipeExpiry``.
        case none
        /// In 3.1.4+ and 3.2.1+, pipes expire one counting interval later than with ``none``.
        case interval
        /// Since 3.3, pipes expire after ``PipeParameters/pipeExpiry`` without local use, unless peers report them.
        case peers
    }

    init(_ release: Release) {
        sendsFlaggedOnly = release >= Release(3, 3, 0)
        let isPatched = release.isFrom((3, 2, 1), backports: (3, 1, 4))
        leavesUnusedOut = isPatched
        expiryMargin = !isPatched ? .none : release >= Release(3, 3, 0) ? .peers : .interval
    }
}
