package import BINMessages

// A server that fails its checks leaves its tags to a sound one (FO-10).

/// The state of a tag on the other nodes.
package struct PeerView: Hashable, Sendable {
    /// Whether another server could take the tag, and is sound.
    package var hasAlternative = false
    /// Whether no such server has its data.
    package var lacksSyncedAlternative = false
    /// Whether another server has its data, so that a sync may come soon.
    package var hasDonor = false
    /// Whether all other servers say that they do not have the tag.
    package var isIdle = false
    /// Whether any node has asked for a lease on the tag.
    package var wasRequested = false
    /// Whether too few voters are alive for a lease.
    package var lacksMajority = false
    /// Whether another node has the lease.
    package var hasOwner = false
    /// Whether another server gets no answer from the address of the tag.
    package var isUnreached = false
    /// Whether no other server has a socket at that address. It then serves something other than SIP.
    package var lacksSockets = false

    package init() {}
}

extension TagKeeper {
    /// The checks of the server and of its addresses that fail, with their causes.
    package var failedChecks: [(check: ServerHealth.Check, cause: String)] {
        health.failures + tags.flatMap(\.failedChecks)
    }

    /// Call this with the result of each check.
    /// - Parameter tag: the tag whose address was checked; nil for a check of the whole server.
    package mutating func checked(
        _ check: ServerHealth.Check, of tag: WireName? = nil, _ outcome: ServerHealth.Outcome, at now: Instant
    ) {
        if tag == nil { health.note(check, outcome, lease: timing.lease, at: now) }
        if let index = tag.flatMap(index(of:)) {
            tags[index].health.note(check, outcome, lease: timing.lease, at: now)
            if check == .sip, outcome == .passed { tags[index].silence = nil }
        }
        tick(at: now)
    }

    mutating func judgeHealth(at now: Instant) {
        health.judge(lease: timing.lease, at: now)
        for index in tags.indices {
            tags[index].health.judge(lease: timing.lease, at: now)
            tags[index].failedUntil = tags[index].failedUntil.filter { $0.value > now }
            // Only the host of an address can probe it. So the failure outlasts the address, or the tag would return at once.
            if let failure = tags[index].health.failures.first(where: { $0.check == .sip }) {
                tags[index].silence = Silence(cause: failure.cause, until: now.advanced(by: timing.lease * 15))
            }
            if tags[index].silence.map({ $0.until <= now }) == true { tags[index].silence = nil }
        }
    }

    /// The work that depends on a tag.
    package enum Work: Sendable { case address, command, trunks }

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

    package mutating func set(_ mark: TagReport.Mark, of tag: WireName, to isSet: Bool, at now: Instant) {
        guard let index = index(of: tag), tags[index].marks.contains(mark) != isSet else { return }
        tags[index].marks.formSymmetricDifference([mark])
        update(at: now)
    }

    /// Returns whether the server does the work of a tag, and passes all its checks.
    package func isSoundOwner(of tag: WireName) -> Bool {
        guard let own = index(of: tag).map({ tags[$0] }) else { return false }
        return own.startedLease != nil && isSound(own) && (answers || health.answersSIP || own.health.answersSIP)
    }

    private func isSound(_ tag: Tag) -> Bool {
        health.isSound && tag.health.isSound && tag.silence == nil && tag.failedUntil.isEmpty && !tag.lacksSocket
    }

    /// The state of each tag, for the other nodes.
    package var report: TagReport {
        TagReport(
            tags.map { tag in
                let state: TagReport.State =
                    tag.isStuck ? .stuck : .init(isActive: tag.isActive)
                return (tag.name, TagReport.Entry(state: state, isSound: isSound(tag), marks: tag.marks))
            })
    }

    /// Returns why the server leaves a tag to a sound one, as a phrase after "because". If no server is sound, the owner
    /// keeps the tag.
    func reasonToYield(_ index: Int) -> String? {
        let tag = tags[index]
        guard tag.peers.hasAlternative else { return nil }
        if tag.lacksSocket { return Tag.missingSocket }
        if let failure = (tag.failedChecks + health.failures).first { return failure.cause }
        if tag.hasFailed(.trunks) { return "all trunks of its server fail" }
        if tag.hasFailed(.address) { return "it cannot add the address" }
        return tag.hasFailed(.command) ? "its command 'started' fails" : nil
    }

    func yields(_ index: Int) -> Bool { reasonToYield(index) != nil }
}

extension TagKeeper.Tag {
    static let missingSocket = "its server has no SIP socket at the address"

    var lacksSocket: Bool { marks.contains(.socketless) && !peers.lacksSockets }
    /// Whether another server gets no answer from the address.
    package var isDoubted: Bool { peers.isUnreached }
    package var hasLink: Bool { !health.failures.contains { $0.check == .link } }

    fileprivate var failedChecks: [(check: ServerHealth.Check, cause: String)] {
        health.failures.filter { $0.check != .sip } + (silence.map { [(.sip, $0.cause)] } ?? [])
    }
}
