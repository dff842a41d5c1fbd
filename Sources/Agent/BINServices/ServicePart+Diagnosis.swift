package import BINAnalysis
package import BINQuestions
package import BINWeb
import Scheduling

/// A result of a diagnosis that goes on.
package enum DiagnosisReport: Sendable {
    case change(FindingWatch.Event)
    /// The first look has found nothing, as this sentence says.
    case healthy(String)
    /// A sentence about something that could not be asked or checked.
    case remark(String)
}

extension ServicePart {
    /// Diagnoses live clusters, and reports each finding that appears or ends. Their source is a part of its own.
    /// - Parameter firstLook: the time before the first report.
    package static func diagnosis(
        _ examination: Examination, firstLook: Duration, _ metrics: PrometheusRegistry,
        report: @escaping @Sendable (DiagnosisReport) -> Void
    ) -> ServicePart {
        let site = DoctorSite(metrics: metrics)
        let job = Job {
            _ = try await examination.look(for: firstLook)
            async let _ = {
                while true {
                    try await Task.wait(for: .seconds(600))
                    try await examination.compareData()
                }
            }()
            try await watch(examination, site, report)
        }
        return ServicePart(services: [job], site: site.respond)
    }

    private static func watch(_ examination: Examination, _ site: DoctorSite, _ report: (DiagnosisReport) -> Void)
        async throws
    {
        var watch = FindingWatch()
        var (spots, silent): (Set<String>, Set<Int32>?) = ([], nil)
        while true {
            let (results, failing, isBlind) = (examination.diagnoses, examination.silentServers, examination.isBlind)
            guard let cluster = results.first?.cluster else { return }
            if failing != silent { for failure in examination.failures { report(.remark(failure)) } }
            // Findings must not end only because no server answers any more.
            let events = watch.update((isBlind ? watch.findings : []) + results.findings, at: cluster.end)
            site.update(watch.findings, results.verdict, runningNodes: cluster.runningNodes, at: cluster.end)
            for event in events { report(.change(event)) }
            let isClean = watch.findings.allSatisfy { $0.has(.advice) }
            if silent == nil, isClean, !isBlind, cluster.runningNodes > 0 {
                report(.healthy(results.healthySummary))
            }
            for spot in results.blindSpots where !spots.contains(spot) { report(.remark("not checked: \(spot)")) }
            (spots, silent) = (Set(results.blindSpots), failing)
            try await Task.wait(for: .seconds(2))
        }
    }
}
