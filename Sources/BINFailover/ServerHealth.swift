package import BINMessages

/// Judges a server by the results of repeated checks (FO-10). This is a state machine without clocks.
package struct ServerHealth: Hashable, Sendable {
    package enum Check: Hashable, Sendable, CaseIterable {
        /// An OPTIONS request.
        case sip
        /// A command of the operator.
        case command
    }

    /// The time of the first failure since each check last passed.
    private var failures: [Check: Instant] = [:]
    private var hasAnsweredSIP = false
    /// The checks that have failed for too long.
    package private(set) var failed: [Check] = []

    package init() {}

    /// Whether no check has failed last time. Other servers get tags only then.
    package var isSound: Bool { failures.isEmpty }

    package var answersSIP: Bool { hasAnsweredSIP && failures[.sip] == nil }

    mutating func note(_ check: Check, passed: Bool, at now: Instant) {
        failures[check] = passed ? nil : failures[check] ?? now
        if check == .sip, passed { hasAnsweredSIP = true }
    }

    /// - Parameter grace: how long a check must fail. If all servers fail alike, the others say so within this time.
    mutating func judge(grace: Duration, at now: Instant) {
        failed = Check.allCases.filter { failures[$0].map { $0.advanced(by: grace) <= now } ?? false }
    }
}

/// The state of a tag on the other nodes.
package struct PeerView: Hashable, Sendable {
    /// Whether another server could take the tag, and is sound.
    package var hasAlternative = false
    /// Whether all other servers say that they do not have the tag.
    package var isIdle = false
    /// Whether any node has asked for a lease on the tag.
    package var wasRequested = false

    package init() {}
}

extension TagKeeper {
    package var failedChecks: [ServerHealth.Check] { health.failed }

    /// Call this with the result of each check.
    package mutating func checked(_ check: ServerHealth.Check, passed: Bool, at now: Instant) {
        health.note(check, passed: passed, at: now)
        tick(at: now)
    }

    /// Call this when the work of a tag has failed repeatedly, and when it then succeeds.
    package mutating func setWork(of tag: WireName, hasFailed: Bool, at now: Instant) {
        guard let index = index(of: tag) else { return }
        tags[index].failedUntil = hasFailed ? now.advanced(by: timing.penalty) : nil
        update(at: now)
    }

    package mutating func see(_ peers: PeerView, of tag: WireName, at now: Instant) {
        guard let index = index(of: tag) else { return }
        tags[index].peers = peers
        update(at: now)
    }

    /// The state of each tag, for the other nodes.
    package var report: TagReport {
        TagReport(
            tags.map { tag in
                let state: TagReport.State =
                    tag.isStuck ? .stuck : tag.isActive.map { $0 ? .active : .backup } ?? .unknown
                return (tag.name, TagReport.Entry(state: state, isSound: health.isSound && tag.failedUntil == nil))
            })
    }

    /// Whether the server leaves a tag to a better one. Without a better one, a bad owner is better than none.
    func yields(_ index: Int) -> Bool {
        (!health.failed.isEmpty || tags[index].failedUntil != nil) && tags[index].peers.hasAlternative
    }
}
