import AgentOperations
import BINAnalysis
import BINWire

extension [PlannedWork.Order] {
    /// Leaves one finding per cause in a picture, and moves those that these orders cover to its silenced ones.
    ///
    /// Planned work is no fault, but the cluster is not shown to work either. So each order in effect is a blind spot.
    func apply(to picture: inout ClusterPicture, _ causes: RootCauses) {
        var drains: [Int32: PlannedWork.Order] = [:]
        for order in self { if case .drain(let node) = order.subject { drains[node] = order } }
        let (faults, planned) = Maintenance(of: Set(drains.keys), causes).divide(picture.findings)
        picture.silenced = planned.map { SilencedFinding($1, because: drains[$0]?.phrase ?? "") }
        picture.findings = faults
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
            picture.silenced += covered.map { SilencedFinding($0, because: order.phrase) }
            if covered.contains(where: { $0.severity > .notice }) { rules.insert(rule) }
        }
        picture.blindSpots += rules.sorted().map { "the rule \($0), because its findings are silenced" }
    }
}
