import ArgumentParser
import BINAnalysis
import BINCapture
import BINFormats
import BINProvisioning
import BINQuestions
import BINServices
import BINSources
import BINWeb
import BINWire
import ManagementProtocol

struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Find out what is wrong in a cluster, and how to repair it.",
        discussion: """
            sudo opensips-bin doctor
            opensips-bin doctor --mi http://10.0.0.1:8888/mi --mi http://10.0.0.2:8888/mi
            opensips-bin doctor capture.pcap
            opensips-bin doctor --from 1=bin:127.0.0.1:5555 --id 9 --listen bin:127.0.0.9:5555
            opensips-bin doctor --explain stuck-link

            Prints each finding with its place, its effect on phones and calls, the evidence, and the remedy. The most harmful \
            finding comes first. Consequences of another finding are left out.

            \(ServerArguments.discussion) It also watches the BIN traffic of this machine, and says on standard error what it \
            could not check. \(ServerArguments.agentDiscussion)

            A capture of half a minute is enough for most findings. It should have the traffic of the cluster and all \
            attempts to connect, also those to wrong ports:

            tcpdump -i any -w capture.pcap '\(LiveCapture.filter(forAttemptsAnd: [5555]))'

            With --from, the command joins a live cluster as a member, looks for half a minute, and leaves. It asks each \
            node for its phones and calls, and compares them. --mi reads the management interfaces of servers, too. \
            Joining can harm servers that replicate dialogs: see help join.

            With --watch, it goes on until it is interrupted, and prints what appears and what is over. With --json each line \
            then has an event, found or over, and a finding. --http serves /findings, /metrics and /healthz. The metric \
            bin_doctor_findings has the number of findings by rule and severity.

            Exit status: 0 nothing is wrong, 1 a file could not be read or contains no cluster, a server could not be asked or a signal came, \
            2 wrong usage, 3 something is wrong.
            """)

    @Argument(help: CaptureSet.help)
    var files: [String] = []

    @Option(
        help: "Explain a rule instead: what it means, how it is recognised, and what to do. 'all' prints every rule.")
    var explain: String?

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @OptionGroup(title: "Joining") var membership: MembershipArguments

    @Option(help: "The number of seconds for which to look at a live cluster.")
    var seconds = usualSeconds

    private static let usualSeconds = 30

    @Flag(help: "Go on looking at a live cluster, and print what appears and what is over.")
    var watch = false

    @Option(
        help: "With --watch: serve /findings, /metrics and /healthz at this address, such as 127.0.0.1:8080 or 8080.")
    var http: HostAndPort?

    @Flag(
        help: """
            Print one JSON object per line: 'rule', 'severity', 'where', 'since', 'summary', 'effect', 'evidence' and \
            'remedy'; with --explain 'rule' and 'explanation'.
            """)
    var json = false

    func validate() throws {
        if let explain {
            guard explain == "all" || DiagnosticRule.named(explain) != nil else {
                let names = DiagnosticRule.all.map(\.name).joined(separator: ", ")
                throw ValidationError("there is no rule '\(explain)'; there are \(names)")
            }
            if !files.isEmpty { throw ValidationError("--explain needs no capture") }
        } else {
            if !files.isEmpty, membership.isRequested || !servers.mi.isEmpty {
                throw ValidationError("--from and --mi are for a live cluster, without a capture file")
            }
            try choice.check()
            guard seconds > 0 else { throw ValidationError("--seconds must be a number above 0") }
        }
        if !files.isEmpty, watch { throw ValidationError("--watch needs a live cluster, not a capture") }
        if http != nil, !watch { throw ValidationError("--http needs --watch") }
    }

    private var choice: SourceChoice {
        get throws { try SourceChoice(files, servers, membership, for: .diagnosis(waits: watch)) }
    }

    func run() async throws {
        let output = OutputBuffer()
        if let explain {
            let rules = explain == "all" ? DiagnosticRule.all : [DiagnosticRule.named(explain)].compactMap { $0 }
            for (index, rule) in rules.enumerated() {
                if json {
                    output.append(
                        line: .object([("rule", .string(rule.name)), ("explanation", .string(rule.explanation))]))
                    continue
                }
                output.append("\(index > 0 ? "\n" : "")\(rule.name)\n\n")
                for line in Paragraphs.wrapped(rule.explanation) { output.append("\(line)\n") }
            }
            return output.flush()
        }
        if !watch, seconds == Self.usualSeconds, let state = try await choice.agent?.diagnosis() {
            return try show(state.findings, otherwise: state.healthySummary, state.blindSpots)
        }
        let runner = membership.log.runner(at: http)
        let file = try? membership.provisioning()
        let guest = file?.node.flatMap { node in file?.url.map { (node, $0) } }
        if watch {
            let parts = try await choice.using { source in
                let examination = Examination(of: source, release: try choice.release, ignoring: guest)
                return [
                    ServicePart.diagnosis(examination, firstLook: .seconds(seconds), runner.metrics) {
                        $0.print(json: json)
                    },
                    .source(source),
                ]
            }
            return try await runner.run(parts, serving: "findings and metrics")
        }
        if !files.isEmpty, membership.cluster != nil {
            Terminal.complain("--cluster is ignored: all clusters of a capture are checked")
        }
        let (examination, results) = try await choice.using { source in
            if source.isLive, Terminal.standardErrorIsTerminal { Terminal.complain("looking for \(seconds) s") }
            let examination = Examination(of: source, release: try choice.release, ignoring: guest)
            return (examination, try await source.run { try await examination.look(for: .seconds(seconds)) })
        }
        for failure in examination.failures { Terminal.complain(failure) }
        guard !results.isEmpty else {
            throw CommandFailure(
                "there is no packet of a cluster (OpenSIPS 2.3 and later) in \(files.joined(separator: ", "))")
        }
        let findings = results.flatMap(\.findings).sorted { $0.severity > $1.severity }
        if files.isEmpty, findings.isEmpty, results.contains(where: { $0.cluster.runningNodes == 0 }) {
            throw CommandFailure("cannot observe the cluster: no server answers")
        }
        if findings.isEmpty, let failure = examination.unidentified.first {
            throw CommandFailure("\(failure). The other servers show no fault")
        }
        try show(findings, otherwise: results.healthySummary, results.blindSpots)
    }

    private func show(_ findings: [Finding], otherwise summary: String, _ blindSpots: [String]) throws {
        let output = OutputBuffer()
        for (index, finding) in findings.enumerated() {
            if json {
                output.append(line: finding.json)
            } else {
                if index > 0 { output.append("\n") }
                for line in finding.lines { output.append("\(line)\n") }
            }
        }
        if findings.isEmpty, !json { output.append("\(summary.printableLines)\n") }
        output.flush()
        for spot in blindSpots { Terminal.complain(notChecked: spot) }
        if !findings.isEmpty { throw ExitCode(3) }
    }
}
