import BINMessages

/// The rate-limit parameters, which must be the same on all nodes (Spec/ratelimit.md). Times are in milliseconds.
public struct PipeParameters: Hashable, Sendable {
    /// The length of a counting interval (parameter `timer_interval`).
    package var interval: UInt64 = 10_000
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
}

/// How long a release keeps unused pipes (RL-17).
enum PipeRetention {
    /// Pipes expire when no node has used them for ``PipeParameters/pipeExpiry``.
    case none
    /// In 3.1.4+ and 3.2.1+, pipes expire one counting interval later than with ``none``.
    case interval
    /// Since 3.3, pipes that only peers use expire with the counts of these peers.
    case peers

    init(_ release: Release) {
        let isPatched = release.isFrom((3, 2, 1), backports: (3, 1, 4))
        self = !isPatched ? .none : release >= Release(3, 3, 0) ? .peers : .interval
    }
}
