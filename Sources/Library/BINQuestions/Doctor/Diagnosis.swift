package import BINAnalysis
import BINCapture
package import BINWire

/// The findings in one cluster, and the limits of the look.
package struct Diagnosis: Sendable {
    /// A node of this toolkit. Only its configuration tells it from a dead server while it does not run.
    package typealias Guest = (node: Int32, url: BINEndpoint)

    package let cluster: ObservedCluster
    package var findings: [Finding]
    package var blindSpots: [String]

    init(_ cluster: ObservedCluster, ignoring guest: Guest?) {
        var cluster = cluster
        if let guest { cluster.ignoreGuest(guest.node, at: guest.url) }
        self.cluster = cluster
        findings = cluster.findings()
        blindSpots = cluster.blindSpots(beside: findings)
    }
}

extension [Diagnosis] {
    package var blindSpots: [String] { Set(flatMap(\.blindSpots)).sorted() }

    package var healthySummary: String {
        if let cluster = first?.cluster, cluster.isCaptured { return cluster.scope }
        let spans = map { $0.cluster.end.nanosecondsSinceEpoch &- $0.cluster.period.lowerBound.nanosecondsSinceEpoch }
        let running = Set(flatMap { $0.cluster.nodes.filter { $0.value.lastSign != nil }.keys }).count
        return (blindSpots.isEmpty ? "Nothing is wrong: " : "Nothing is wrong in what was checked: ")
            + running.counted("node") + (count > 1 ? " of \(count) clusters" : "")
            + " in \((spans.max() ?? 0) / 1_000_000_000) s."
    }
}
