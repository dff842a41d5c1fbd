package import BINAnalysis
package import BINCapture
import BINFormats
package import BINWeb
import Metrics
import NIOHTTP1
import Synchronization

/// The HTTP API of a diagnosis that goes on.
///
/// | request | response |
/// |---|---|
/// | `GET /findings` | an object with the time of the latest look, the number of nodes, the findings, and the ledger |
/// | `GET /metrics` | `bin_doctor_findings`: the number of findings by rule and severity, `bin_doctor_checks` and `bin_doctor_nodes` |
/// | `GET /healthz` | status 200 if the diagnosis sees a node, otherwise 503 |
package final class DoctorSite: Sendable {
    private struct State {
        var findings: [Finding] = []
        var verdict = Verdict()
        var time: CaptureTime?
        var nodes = 0
    }

    private let metrics: PrometheusRegistry
    private let state = Mutex(State())

    /// - Parameter metrics: the registry that collects the metrics of the program.
    package init(metrics: PrometheusRegistry) { self.metrics = metrics }

    /// Publishes the findings of the latest look at a cluster.
    package func update(_ findings: [Finding], of cluster: ObservedCluster) {
        update(findings, cluster.verdict(beside: findings), runningNodes: cluster.runningNodes, at: cluster.end)
    }

    package func update(_ findings: [Finding], _ verdict: Verdict, runningNodes nodes: Int, at time: CaptureTime) {
        state.withLock { $0 = State(findings: findings, verdict: verdict, time: time, nodes: nodes) }
        Gauge(label: "bin_doctor_nodes").record(nodes)
        for kind in Verdict.Kind.allCases {
            for state in Verdict.State.allCases {
                Gauge(label: "bin_doctor_checks", dimensions: [("kind", kind.rawValue), ("state", state.rawValue)])
                    .record(verdict.entries.count { $0.kind == kind && $0.state == state })
            }
        }
        // Rules without findings have the value 0, so that alerts end.
        for rule in DiagnosticRule.all {
            for severity in Finding.Severity.allCases {
                Gauge(
                    label: "bin_doctor_findings", dimensions: [("rule", rule.name), ("severity", severity.rawValue)]
                ).record(findings.count { $0.rule == rule.name && $0.severity == severity })
            }
        }
    }

    package static let routes = [HTTPRoute(.GET, "/findings", needs: .status), .metrics, .health]

    /// Answers a request. Unknown paths get status 404.
    @Sendable package func respond(_ request: HTTPRequest) async -> HTTPResponse {
        if let refusal = await Self.routes.refusal(of: request) { return refusal }
        let (findings, verdict, time, nodes) = state.withLock { ($0.findings, $0.verdict, $0.time, $0.nodes) }
        switch request.path {
        case "/findings":
            let answer: JSONValue = [
                "time": time.map { .seconds($0) } ?? .null, "nodes": .of(nodes),
                "findings": .array(findings.map(\.json)), "ledger": verdict.json,
            ]
            return .json((await request.has(.records) ? answer : Finding.withholding(findings, in: answer)).text)
        case "/metrics": return .metrics(metrics)
        default:
            if time == nil { return .text(.serviceUnavailable, "the first look is not complete") }
            return nodes > 0 ? .text(.ok, "ok") : .text(.serviceUnavailable, "no node is reachable")
        }
    }
}
