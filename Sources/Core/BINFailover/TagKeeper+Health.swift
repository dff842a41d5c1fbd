package import BINMessages

// A server that fails its checks leaves its tags to a sound one (FO-10).

/// The state of a tag on the other nodes.
package struct PeerView: Hashable, Sendable {
    /// Whether another server could take the tag, and is sound.
    package var hasAlternative = false
    /// Whether all other servers say that they do not have the tag.
    package var isIdle = false
    /// Whether any node has asked for a lease on the tag.
    package var wasRequested = false
    /// Whether too few voters are alive for a lease.
    package var lacksMajority = false

    package init() {}
}

extension TagKeeper {
    package var failedChecks: [ServerHealth.Check] { health.failed }

    /// Call this with the result of each check.
    package mutating func checked(_ check: ServerHealth.Check, passed: Bool, at now: Instant) {
        health.note(check, passed: passed, at: now)
        tick(at: now)
    }

    /// The work that depends on a tag.
    package enum Work: Sendable { case command, trunks }

    /// Call this when the work of a tag has failed repeatedly, and when it then succeeds.
    package mutating func setWork(_ work: Work = .command, of tag: WireName, hasFailed: Bool, at now: Instant) {
        guard let index = index(of: tag) else { return }
        var penalty = timing.penalty
        if work == .trunks {
            // A provider that is down fails on all servers. The tag must not keep moving between them.
            if !hasFailed { tags[index].trunkFailures = 0 }
            if hasFailed, tags[index].failedUntil[work] == nil { tags[index].trunkFailures += 1 }
            penalty *= 1 << Swift.min(Swift.max(tags[index].trunkFailures - 1, 0), 4)
        }
        tags[index].failedUntil[work] = hasFailed ? now.advanced(by: penalty) : nil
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
                return (tag.name, TagReport.Entry(state: state, isSound: health.isSound && tag.failedUntil.isEmpty))
            })
    }

    /// Whether the server leaves a tag to a sound one. If no server is sound, the owner keeps the tag.
    func yields(_ index: Int) -> Bool {
        (!health.failed.isEmpty || !tags[index].failedUntil.isEmpty) && tags[index].peers.hasAlternative
    }
}
