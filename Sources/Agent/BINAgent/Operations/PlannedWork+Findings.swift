import AgentProtocol
import BINAnalysis
import BINCapture
import BINServices

extension [PlannedWork.Order] {
    /// Leaves one finding per cause in a picture, and moves those that these orders cover to its silenced ones.
    ///
    /// Planned work is no fault, but the cluster is not shown to work either. So each order in effect is a blind spot.
    func apply(to picture: inout ClusterPicture, _ causes: RootCauses) {
        var drains: [Int32: PlannedWork.Order] = [:]
        for order in self { if case .drain(let node) = order.subject { drains[node] = order } }
        let (faults, planned) = Maintenance(of: Set(drains.keys), causes).divide(picture.findings)
        picture.silenced = planned.map { SilencedFinding($1, because: drains[$0]?.phrase ?? "") }
        // The operator must hear of a tag without an owner, also if the picture shows only the cause.
        picture.ownerless = picture.findings.filter { finding in
            finding.isOf(.tagActiveNowhere) && finding.place.node.flatMap { drains[$0] } == nil
                && !faults.contains { $0.rule == finding.rule && $0.place.tag == finding.place.tag }
        }
        picture.findings = faults + compactMap { $0.reminder(at: picture.time) }
        picture.findings.sort { $0.severity > $1.severity }
        applySilences(to: &picture)
        picture.takeovers.removeAll { drains[$0.node] != nil }
        picture.blindSpots += drains.keys.sorted().map { "node \($0), because it is drained" }
        if contains(where: { $0.subject == .pause }) {
            picture.takeovers = []
            picture.blindSpots.append("the failover, because it is paused")
        }
    }

    func applySilences(to picture: inout ClusterPicture) {
        var rules: Set<String> = []
        for order in self {
            guard case .silence(let rule, let node) = order.subject else { continue }
            func isCovered(_ finding: Finding) -> Bool {
                finding.rule == rule && node.map(finding.place.nodes.contains) != false
            }
            let covered = picture.findings.filter(isCovered)
            picture.findings.removeAll(where: isCovered)
            picture.ownerless.removeAll(where: isCovered)
            picture.silenced += covered.map { SilencedFinding($0, because: order.phrase) }
            if covered.contains(where: { $0.severity > .notice }) { rules.insert(rule) }
        }
        picture.blindSpots += rules.sorted().map { "the rule \($0), because its findings are silenced" }
    }
}

extension PlannedWork.Order {
    /// The seconds after which a pause without an end counts as forgotten.
    private static let pauseLimit = 3600.0

    /// Returns a finding if this is a pause that was probably forgotten.
    fileprivate func reminder(at now: CaptureTime) -> Finding? {
        let start = CaptureTime(unixSeconds: time / 1000)
        guard subject == .pause, until == nil, now.seconds(since: start) >= Self.pauseLimit else { return nil }
        return Finding(
            reported: DiagnosticRule.failoverStopped.name, .warning, Finding.Place(), since: start,
            summary: "Failover has been paused for more than an hour, and the pause has no end.",
            effect: "No server takes over after a failure.", evidence: [Finding.Evidence(start, nil, phrase)],
            remedy: "If the work goes on, repeat the pause with --for. Otherwise end it:",
            commands: ["sudo opensips-bin failover pause --end"])
    }
}
