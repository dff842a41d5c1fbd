import BINAnalysis
import BINCapture
import BINProvisioning
import BINServices
import BINTransport
import ServiceLifecycle

/// The parts of an agent that serve its operator. They work also without a server.
struct Operations: Sendable {
    let settings: AgentReload
    let files: AgentFiles
    let failing: FailingDuties
    let planner: Planner
    let chronicle: Chronicle
    let notifier: Notifier

    /// - Throws: ``AgentFiles/Taken``.
    init(_ service: AgentService, _ output: any EventOutput) throws {
        settings = AgentReload(service)
        failing = FailingDuties { output.complain($0) }
        files = AgentFiles(in: service.stateFolder)
        try files.excludeOtherAgents()
        planner = Planner(files)
        chronicle = Chronicle(files)
        notifier = Notifier(
            settings: { [settings] in settings.current.settings.notify }, node: { [planner] in planner.node })
    }

    func services(of agent: Agent, _ output: any EventOutput) -> [any Service] {
        // The chronicle runs each second. On the concurrency pool, each of its timers would cause four wake-ups.
        let thread = EventThread.start()
        return [files.duty(in: failing)] + thread.hosting([Job { await chronicle.keepSaved() }])
            + [Job { try await planner.keepSaved() }, Job { try await notifier.deliver(output) }]
            + thread.hosting([Job { try await chronicle.record(agent) }])
    }

    /// Returns one sentence for each problem with the files.
    /// - Parameter memoryFailure: why the gossip cannot write its file, as a sentence.
    func fileProblems(memoryFailure: String?) -> [String] {
        [failing.reason(of: .files), memoryFailure].compactMap(\.self) + files.problems
    }

    /// Returns the findings about these parts, and about each ``Duty``.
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
        let problems = fileProblems(memoryFailure: memoryFailure)
        let movesTags = !settings.current.settings.failover.isEmpty
        let texts = DutyName.files.texts
        return failing.findings(on: planner.node, movesTags: movesTags, at: time)
            + failure(
                .files, .storageFailure, "The \(agent) has trouble with its files: \(problems.first ?? "").",
                effect: texts.effect, problems, remedy: texts.remedy, commands: [])
            + failure(
                .notification, .failedNotification, "The command 'notify' fails for the \(agent).",
                effect: "The operator misses notifications from that host.", [notifier.failure].compactMap(\.self),
                remedy: "The journal has its output. Correct the command, and test it on that host:",
                commands: ["sudo opensips-bin agent notify"])
    }
}
