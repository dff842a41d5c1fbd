import BINAnalysis
import BINCapture
import BINProvisioning
import BINWire

/// The findings in one cluster, and the limits of the look.
struct Diagnosis: Sendable {
    let cluster: ObservedCluster
    var findings: [Finding]
    var blindSpots: [String]

    /// - Parameter own: the configuration file. Only it tells an idle session of this tool from a dead server.
    init(_ cluster: ObservedCluster, own: Provisioning?) {
        var cluster = cluster
        if let node = own?.node, let url = own?.url { cluster.ignoreTool(node, at: url) }
        self.cluster = cluster
        findings = cluster.findings()
        blindSpots = cluster.blindSpots(beside: findings)
    }
}

extension [Diagnosis] {
    var blindSpots: [String] { Set(flatMap(\.blindSpots)).sorted() }

    var healthySummary: String {
        if let cluster = first?.cluster, cluster.isCaptured { return cluster.scope }
        let spans = map { $0.cluster.end.nanosecondsSinceEpoch &- $0.cluster.period.lowerBound.nanosecondsSinceEpoch }
        let running = Set(flatMap { $0.cluster.nodes.filter { $0.value.lastSign != nil }.keys }).count
        return (blindSpots.isEmpty ? "Nothing is wrong: " : "Nothing is wrong in what was checked: ")
            + running.counted("node") + (count > 1 ? " of \(count) clusters" : "")
            + " in \((spans.max() ?? 0) / 1_000_000_000) s."
    }
}
