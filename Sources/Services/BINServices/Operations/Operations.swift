import BINAnalysis
import BINCapture
import BINProvisioning
import BINWire
import ServiceLifecycle

/// The parts of an agent that serve its operator. They work also without a server.
struct Operations: Sendable {
    let settings: AgentReload
    let files: AgentFiles
    let planner: Planner
    let chronicle: Chronicle
    let notifier: Notifier

    init(_ service: AgentService) {
        settings = AgentReload(service)
        files = AgentFiles(in: service.stateFolder)
        planner = Planner(files)
        chronicle = Chronicle(files)
        notifier = Notifier(
            settings: { [settings] in settings.current.settings.notify }, node: { [planner] in planner.node })
    }

    func services(of model: AgentConsole, _ output: any EventOutput) -> [any Service] {
        [
            Job { await chronicle.keepSaved() }, Job { try await planner.keepSaved() },
            Job { try await notifier.deliver(output) }, Job { try await chronicle.record(model) },
        ]
    }

    /// Returns the findings about these parts.
    /// - Parameter memoryFailure: why the gossip cannot write its file, as a sentence.
    func failures(memoryFailure: String?, at time: CaptureTime) -> [DutyFailure] {
        let agent = "agent of " + (planner.node.map { "node \($0)" } ?? "this host")
        func failure(
            _ duty: DutyFailure.Duty, _ rule: DiagnosticRule, _ summary: String, effect: String, _ evidence: [String],
            remedy: String, commands: [String]
        ) -> [DutyFailure] {
            let finding = Finding(
                reported: rule.name, .warning, Finding.Place(node: planner.node), since: time, summary: summary,
                effect: effect, evidence: evidence.map { Finding.Evidence(time, nil, $0) }, remedy: remedy,
                commands: commands)
            return evidence.isEmpty ? [] : [DutyFailure(duty: duty, finding: finding, delay: 0)]
        }
        let problems = files.problems + [memoryFailure].compactMap(\.self)
        return failure(
            .files, .storageFailure, "The \(agent) has trouble with its files: \(problems.first ?? "").",
            effect: "After its next restart, it lacks a part of its history, its drains and silences, or its votes.",
            problems, remedy: "Make room on the disk. Delete a damaged file once you no longer need it.", commands: [])
            + failure(
                .notification, .failedNotification, "The command 'notify' fails for the \(agent).",
                effect: "The operator misses notifications from that host.", [notifier.failure].compactMap(\.self),
                remedy: "The journal has its output. Correct the command, and test it on that host:",
                commands: ["sudo opensips-bin agent notify"])
    }
}
