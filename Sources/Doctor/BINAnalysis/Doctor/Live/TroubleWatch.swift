package import BINCapture

/// Follows the troubles of a cluster for the history and the notifications, each under the name of its cause.
///
/// The findings about one fault change as timeouts end. An unplugged host is a `stalled-link` first, then `node-down`,
/// and a `one-way-link` while it returns. So a symptom counts only after it has stayed the same for a time.
package struct TroubleWatch: Sendable {
    package struct Trouble: Sendable {
        /// The finding under which the trouble has first counted.
        package fileprivate(set) var first: Finding
        /// The latest finding about its cause.
        package fileprivate(set) var cause: Finding
        package fileprivate(set) var since: CaptureTime
        package fileprivate(set) var seen: CaptureTime
        /// The time since which the cause has had its rule and place.
        fileprivate let named: CaptureTime
        /// The recovery during which the trouble has begun.
        fileprivate var recovery = Recovery.none
        /// The end of the latest calm before the trouble.
        fileprivate let calmEnd: CaptureTime?
        fileprivate var counts = false
        /// The node that was down for a moment at the beginning of the trouble.
        fileprivate var downNode: Int32?

        fileprivate var duration: Double { seen.seconds(since: since) }
    }

    /// The cases are ordered by the number of symptoms that they explain.
    fileprivate enum Recovery: Comparable { case none, fromFailedLink, fromOutage }

    private var known: [Trouble] = []
    /// The outages and symptoms that have counted, and have ended within the time of a recovery.
    private var failures: [Trouble] = []
    /// The beginning of the present time without symptoms. After ``symptomTime`` it is a *calm*, which ends any recovery.
    private var quietSince: CaptureTime?
    private var calmEnd: CaptureTime?

    /// The seconds in which the cause of a symptom shows.
    private static let symptomTime = 15.0
    /// The seconds in which servers get their links back. By default, they try a failed one once a minute.
    private static let recoveryTime = 90.0

    package init() {}

    /// Takes the present findings, and returns the troubles that count.
    /// - Parameter picture: tells what else is known, such as the findings that are silenced.
    package mutating func update(_ findings: [Finding], in picture: ClusterPicture, at now: CaptureTime) -> [Trouble] {
        let others = picture.findings + picture.silenced.map(\.finding)
        noteCalm(beside: findings + others, at: now)
        var gone = known
        known = []
        for finding in findings where !known.contains(where: { $0.cause.hasSubject(of: finding) }) {
            let former = gone.firstIndex { $0.cause.hasSubject(of: finding) }.map { gone.remove(at: $0) }
            var trouble =
                former
                ?? Trouble(first: finding, cause: finding, since: now, seen: now, named: now, calmEnd: calmEnd)
            (trouble.cause, trouble.seen) = (finding, now)
            known.append(trouble)
        }
        failures.removeAll { now.seconds(since: $0.seen) > Self.recoveryTime }
        for index in known.indices where !known[index].counts {
            known[index] = weigh(known[index], after: &gone, in: picture)
        }
        var brief: [Trouble] = []
        for var trouble in gone {
            if trouble.counts {
                if picture.leavesOpen(trouble.cause) { trouble.seen = now }
                if now.seconds(since: trouble.seen) < FindingWatch.patience {
                    known.append(trouble)
                } else if trouble.cause.isOutage || trouble.cause.isSymptom {
                    failures.append(trouble)
                }
            } else if others.contains(where: { $0.hasSubject(of: trouble.cause) || $0.replaces(trouble.cause) }) {
                continue
            } else if now.seconds(since: trouble.seen) < Self.symptomTime {
                known.append(trouble)
            } else if trouble.cause.isSymptom, trouble.recovery == .none, !Self.isOfRecovery(trouble, in: picture) {
                trouble.first = trouble.cause
                brief.append(trouble)
            }
        }
        return known.filter(\.counts) + brief
    }

    private mutating func noteCalm(beside findings: [Finding], at now: CaptureTime) {
        quietSince = findings.contains { $0.isSymptom || $0.isOutage } ? nil : quietSince ?? now
        guard let quietSince, now.seconds(since: quietSince) >= Self.symptomTime else { return }
        calmEnd = now
        failures = []
    }

    /// Lets a new trouble take the place of those that it explains, and decides whether it counts.
    /// - Parameter gone: the troubles whose findings have just ended.
    private func weigh(_ trouble: Trouble, after gone: inout [Trouble], in picture: ClusterPicture) -> Trouble {
        var trouble = trouble
        let cause = trouble.cause
        for former in gone where !former.counts && cause.replaces(former.cause) {
            let downNode = former.downNode ?? (former.cause.isOf(.nodeDown) ? former.cause.place.node : nil)
            // One server may fail while the link still recovers from the restart of another.
            if cause.isOf(.nodeDown), let downNode, downNode != cause.place.node { continue }
            trouble.downNode = downNode
            trouble.since = min(trouble.since, former.since)
            trouble.recovery = max(trouble.recovery, former.recovery)
        }
        gone.removeAll { !$0.counts && cause.replaces($0.cause) }
        for former in gone + failures where former.counts && cause.replaces(former.cause) {
            trouble.recovery = max(trouble.recovery, former.cause.isOutage ? .fromOutage : .fromFailedLink)
        }
        let formers = gone.indices.filter { gone[$0].counts && cause.replaces(gone[$0].cause) }
        guard Self.hasSettled(trouble, in: picture) else {
            for index in formers { gone[index].seen = trouble.seen }
            return trouble
        }
        (trouble.first, trouble.counts) = (cause, true)
        // The new cause renames a young fault, or another symptom. An older fault, or a server's outage, keeps its name.
        let index = formers.first {
            gone[$0].duration < Self.recoveryTime && !gone[$0].cause.isOf(.nodeDown)
                || cause.isSymptom && !cause.isOutage && !gone[$0].cause.isOutage
        }
        if let former = index.map({ gone.remove(at: $0) }) {
            (trouble.first, trouble.since) = (former.first, min(former.since, trouble.since))
        }
        return trouble
    }

    private static func hasSettled(_ trouble: Trouble, in picture: ClusterPicture) -> Bool {
        let (cause, age) = (trouble.cause, trouble.seen.seconds(since: trouble.named))
        // A host that is cut off takes a peer for dead for a moment, and each takeover leaves its tag without an owner.
        if cause.isOf(.nodeDown) || cause.isOf(.tagActiveNowhere) { return age >= FindingWatch.patience }
        return !cause.isSymptom || trouble.duration >= recoveryTime
            || age >= symptomTime && !isOfRecovery(trouble, in: picture)
    }

    /// Returns whether the end of an outage, or the start of a server at its place, explains a symptom.
    private static func isOfRecovery(_ trouble: Trouble, in picture: ClusterPicture) -> Bool {
        trouble.recovery == .fromOutage
            || trouble.cause.place.nodes.contains { node in
                guard let start = picture.runs[node]?.lowerBound else { return false }
                let hasRecovered = trouble.calmEnd.map { $0.seconds(since: start) >= symptomTime } == true
                return !hasRecovered && trouble.since.seconds(since: start) < recoveryTime
            }
    }
}

extension Finding {
    fileprivate func hasSubject(of other: Finding) -> Bool { rule == other.rule && place == other.place }

    fileprivate var isCutOff: Bool { isOf(.missingLink) && place.link == nil }

    /// Whether the finding says that a whole node is down or cut off.
    fileprivate var isOutage: Bool { isOf(.nodeDown) || isCutOff }

    /// Whether the finding shows only that something does not answer.
    fileprivate var isSymptom: Bool {
        has(.linkSymptom)
            || [.silentServer, .stuckLink, .halfConfiguredNode].contains(where: isOf)
    }

    /// Returns whether this finding may describe the fault of one that has just ended.
    fileprivate func replaces(_ former: Finding) -> Bool {
        guard place.cluster == former.place.cluster else { return false }
        guard isSymptom, former.isSymptom else {
            return !isSymptom && DiagnosticRule.named(rule)?.explains(former, by: self) == true
        }
        // A node that is cut off has failed links to all others.
        return isCutOff || former.isCutOff || !place.nodes.isDisjoint(with: former.place.nodes)
    }
}

extension ClusterPicture {
    /// Returns whether the picture of an agent lacks a finding about data only because these cannot be compared.
    package func leavesOpen(_ finding: Finding) -> Bool {
        guard finding.isOf(.differentData) || finding.isOf(.differentRows),
            !silenced.contains(where: { $0.finding.rule == finding.rule })
        else { return false }
        let place = finding.place
        let entries = verdict.entries.filter {
            $0.kind == .capability && $0.place.cluster == place.cluster && $0.place.capability == place.capability
                && (place.node == nil || $0.place.node == place.node)
        }
        let (proved, isCut) = (entries.count { $0.state == .works }, findings.contains(where: \.isSymptom))
        return nodes.isEmpty || proved < entries.count && (proved == 0 || isCut)
    }
}
