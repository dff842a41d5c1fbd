package import BINAnalysis
import BINCapture
package import BINWire
import Phrases

/// The findings in one cluster, its ledger, and the limits of the look.
package struct Diagnosis: Sendable {
    /// A node of this toolkit. Only its configuration tells it from a dead server while it does not run.
    package typealias Guest = (node: Int32, url: BINEndpoint)

    package let cluster: ObservedCluster
    package var findings: [Finding]
    package var verdict: Verdict
    package var blindSpots: [String]

    init(_ cluster: ObservedCluster, ignoring guest: Guest?, with files: ServerFiles) {
        var cluster = cluster
        if let guest { cluster.ignoreGuest(guest.node, at: guest.url) }
        files.add(to: &cluster)
        self.cluster = cluster
        findings = cluster.findings()
        verdict = cluster.verdict(beside: findings)
        blindSpots = cluster.blindSpots(beside: findings)
    }

    /// Creates the diagnosis of configurations and logs alone.
    package init(of files: ServerFiles) {
        let now = CaptureTime.now
        self.init(ObservedCluster(period: now...now), ignoring: nil, with: files)
    }
}

extension [Diagnosis] {
    package var verdict: Verdict { Verdict(flatMap(\.verdict.entries)) }

    package var blindSpots: [String] {
        Set(flatMap { $0.blindSpots + $0.verdict.blindSpots(of: [.settings]) }).sorted()
    }

    /// The findings, the most harmful first. A fault of a server or its files is listed once, although each of its clusters has it.
    package var findings: [Finding] {
        var all: [Finding] = []
        for diagnosis in self {
            all += diagnosis.findings.filter { finding in !all.contains(where: finding.isOfSameServer) }
        }
        return all.sorted { $0.severity > $1.severity }
    }

    package var healthySummary: String {
        guard let cluster = first?.cluster, !cluster.nodes.isEmpty || cluster.isCaptured else {
            return first?.cluster.scopeOfFiles ?? ""
        }
        if cluster.isCaptured { return "\(cluster.scope)\n\(verdict.summary)" }
        let spans = map { $0.cluster.end.nanosecondsSinceEpoch &- $0.cluster.period.lowerBound.nanosecondsSinceEpoch }
        let running = Set(flatMap { $0.cluster.nodes.filter { $0.value.lastSign != nil }.keys }).count
        return (blindSpots.isEmpty ? "Nothing is wrong: " : "Nothing is wrong in what was checked: ")
            + running.counted("node") + (count > 1 ? " of \(count) clusters" : "")
            + " in \((spans.max() ?? 0) / 1_000_000_000) s.\n\(verdict.summary)"
    }
}
