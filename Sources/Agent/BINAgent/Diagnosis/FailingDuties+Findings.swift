import BINAnalysis
import BINCapture
import BINServices
import Scheduling

extension FailingDuties {
    /// The time after which a failure is a finding. At boot, other services often need a moment more than the agent.
    private static let patience = Duration.seconds(3)

    /// The failures that need words of their own. A missing server has the finding `silent-server`, and the folder is reported
    /// together with its files.
    private var reported: [Entry] { all.filter { ![.server, .files].contains($0.key.name) } }

    /// Returns one finding per rule.
    /// - Parameter movesTags: whether a takeover needs the gossip.
    func findings(on node: Int32?, movesTags: Bool, at time: CaptureTime) -> [DutyFailure] {
        let agent = "The agent of " + (node.map { "node \($0)" } ?? "this host")
        var found: [DutyFailure] = []
        for entry in reported where .now - entry.since >= Self.patience {
            let (duty, rule): (DutyFailure.Duty, DiagnosticRule) =
                switch entry.key.name {
                case .gossip where movesTags, .failover: (.failover, .failoverStopped)
                case .healingLog: (.healingLog, .healingStopped)
                case .mirror: (.mirror, .mirrorStopped)
                case .scriptState: (.scriptState, .scriptStateStopped)
                case .server, .capture, .gossip, .files, .runtimeFolder, .http: (.other, .failedDuty)
                }
            let texts = entry.key.name.texts
            let evidence = Finding.Evidence(time, nil, entry.reason)
            let summary = "\(agent) cannot \(texts.work): \(entry.reason)."
            if let index = found.firstIndex(where: { $0.duty == duty }) {
                let first = found[index].finding
                let finding = Finding(
                    reported: rule.name, .warning, first.place, since: time, summary: "\(first.summary) \(summary)",
                    effect: first.effect, evidence: first.evidence + [evidence], remedy: first.remedy,
                    commands: first.commands)
                found[index].finding = finding
            } else {
                let finding = Finding(
                    reported: rule.name, .warning, Finding.Place(node: node), since: time, summary: summary,
                    effect: texts.effect, evidence: [evidence], remedy: texts.remedy, commands: [])
                found.append(DutyFailure(duty: duty, finding: finding, delay: 0))
            }
        }
        return found
    }

    /// The steps of `agent check` that fail.
    var steps: [AgentSteps.Step] {
        reported.map { entry in
            let texts = entry.key.name.texts
            return AgentSteps.Step(
                name: texts.step, isActive: false, state: "the agent cannot \(texts.work): \(entry.reason)",
                next: [texts.remedy], cost: "none")
        }
    }
}
