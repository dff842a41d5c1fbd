import ArgumentParser
import BINAnalysis
import BINCapture
import BINFormats
import BINProvisioning
import BINQuestions
import BINServices
import BINSources
import BINWire
import NIOPosix

struct DoctorCommand: Joining {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "If a cluster is faulty: explain each fault, with evidence and a remedy.",
        discussion: """
            sudo opensips-bin doctor
            opensips-bin doctor --mi http://10.0.0.1:8888/mi --mi http://10.0.0.2:8888/mi
            opensips-bin doctor capture.pcap
            opensips-bin doctor sip1.cfg sip2.cfg
            journalctl -u opensips | opensips-bin doctor -
            opensips-bin doctor --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.10:5555
            opensips-bin doctor --explain stuck-link

            Prints each finding with its place, its effect on phones and calls, the evidence, and the remedy. The most harmful \
            finding comes first. Consequences of another finding are left out. A clean result names what was shown to work, \
            and what was not compared.

            \(ServerArguments.discussion) It also watches the BIN traffic of this machine, and says on standard error what it \
            could not check. \(ServerArguments.agentDiscussion)

            Files are known by their content. Configurations are compared with each other, and logs are explained. Both can \
            stand beside a capture, --mi or --local.

            A capture should last two minutes, because a failed link is silent for one. It should have the traffic of the \
            cluster and all attempts to connect, also those to wrong ports:

            tcpdump -i any -w capture.pcap '\(LiveCapture.filter(forAttemptsAnd: [5555]).replacing(" or ", with: "\n    or "))'

            With --from, the command joins a live cluster as a member, looks for half a minute, and leaves. It asks each \
            node for its phones and calls, and compares them. --mi reads the management interfaces of servers, too. \
            Joining can harm servers that replicate dialogs: see help join.

            With --watch, it goes on until it is interrupted, and prints what appears and what is over. With --json each line \
            then has an event, found or over, and a finding. --http serves /findings, /metrics and /healthz. The metric \
            bin_doctor_findings has the number of findings by rule and severity.

            Exit status: 0 nothing is wrong, 1 a file could not be read or contains no cluster, a server could not be asked or a signal came, \
            2 wrong usage, 3 something is wrong. The notices known-bugs and declared-owner do not count.
            """)

    @Argument(
        help: ArgumentHelp(
            "Captures, and also configurations and logs of servers, plain or compressed; '-' is standard input.",
            valueName: "capture"))
    var files: [String] = []

    @Option(
        help:
            "Explain a rule or a line of a server's log instead: what it means, and what to do. 'all' prints every rule."
    )
    var explain: String?

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @OptionGroup(title: "Joining") var membership: MembershipArguments

    static let joinStyle = JoinStyle.alongside

    @Option(
        help:
            "The number of seconds for which to look at a live cluster. By default, a look also waits until a failed link is tried again."
    )
    var seconds = usualSeconds

    private static let usualSeconds = 30

    @Flag(help: "Go on looking at a live cluster, and print what appears and what is over.")
    var watch = false

    @Option(
        help: "With --watch: serve /findings, /metrics and /healthz at this address, such as 127.0.0.1:8080 or 8080.")
    var http: HostAndPort?

    @OptionGroup var tokens: TokenArguments

    @Flag(
        help: """
            Print one JSON object per line: 'rule', 'severity', 'where', 'since', 'summary', 'effect', 'evidence' and \
            'remedy'; with --explain 'rule' and 'explanation'; with --ledger 'kind', 'where', 'subject', 'state' and 'evidence'.
            """)
    var json = false

    @Flag(
        help:
            "Print all checks instead of the findings: each node, link, capability and configuration, with its state and evidence."
    )
    var ledger = false

    func validate() throws {
        if let explain {
            _ = try RuleExplanation.all(for: explain)
            if !files.isEmpty { throw ValidationError("--explain needs no capture") }
        } else {
            if files.isEmpty { try choice(for: []).check() }
            guard seconds > 0 else { throw ValidationError("--seconds must be a number above 0") }
        }
        if files.count(where: { $0 == "-" }) > 1 { throw ValidationError("'-' can be given only once") }
        if http != nil, !watch { throw ValidationError("--http needs --watch") }
        if ledger, watch { throw ValidationError("--ledger cannot be combined with --watch; /findings has the checks") }
    }

    private var namesServers: Bool { membership.isRequested || servers.isRequested }

    private func choice(for captures: [String]) throws -> SourceChoice {
        try SourceChoice(captures, servers, membership, for: .diagnosis(waits: watch))
    }

    func run() async throws {
        if let explain { return try RuleExplanation.all(for: explain).print(json: json) }
        let texts = try await NIOThreadPool.singleton.runIfActive {
            try ServerFiles(files, release: membership.release)
        }
        if let file = texts.captures.first, namesServers || watch {
            let options =
                watch
                ? "--watch needs a live cluster, not a capture"
                : "--from, --mi and --local are for a live cluster, without a capture file"
            throw ValidationError("\(options); \(file) is no configuration or log")
        }
        if texts.hasTexts, texts.captures.isEmpty, !namesServers, !watch { return try show([Diagnosis(of: texts)]) }
        let (captures, choice) = (texts.captures, try self.choice(for: texts.captures))
        if texts.hasTexts { try choice.check() }
        if !watch, seconds == Self.usualSeconds, let state = try await choice.agent?.diagnosis() {
            for (finding, cause) in state.silenced.map({ ($0.finding, $0.cause) }) {
                Terminal.complain("silenced, because \(cause): \(finding.rule): \(finding.summary)")
            }
            return try show(state.findings, state.verdict, otherwise: state.healthySummary, state.unchecked)
        }
        let runner = membership.log.runner(at: http, try tokens.access())
        let file = try? membership.provisioning()
        let guest = file?.node.flatMap { node in file?.url.map { (node, $0) } }
        if watch {
            let parts = try await choice.using { source in
                let examination = Examination(of: source, release: try choice.release, ignoring: guest, with: texts)
                return [
                    ServicePart.diagnosis(examination, firstLook: .seconds(seconds), runner.metrics) {
                        $0.print(json: json)
                    },
                    .source(source),
                ]
            }
            return try await runner.run(parts, serving: "findings and metrics")
        }
        if !captures.isEmpty, membership.cluster != nil {
            Terminal.complain("--cluster is ignored: all clusters of a capture are checked")
        }
        let (examination, results) = try await choice.using { source in
            if source.isLive, Terminal.standardErrorIsTerminal { Terminal.complain("looking for \(seconds) s") }
            let examination = Examination(of: source, release: try choice.release, ignoring: guest, with: texts)
            let waiting: @Sendable (Int) -> Void = {
                Terminal.complain("a link is down; waiting up to \($0) s for the server's next attempt")
            }
            return (
                examination,
                try await source.run {
                    try await examination.look(
                        for: .seconds(seconds), waiting: seconds == Self.usualSeconds ? waiting : nil)
                }
            )
        }
        for failure in examination.failures { Terminal.complain(failure) }
        guard !results.isEmpty else {
            throw CommandFailure(
                "there is no packet of a cluster (OpenSIPS 2.3 and later) in \(captures.joined(separator: ", ")). "
                    + "A failed link is silent for node_timeout, 60 s by default: record for two minutes, with all attempts to connect"
            )
        }
        let findings = results.findings.filter { !$0.has(.advice) }
        if captures.isEmpty, findings.isEmpty, results.contains(where: { $0.cluster.runningNodes == 0 }) {
            throw CommandFailure("cannot observe the cluster: no server answers")
        }
        if findings.isEmpty, let failure = examination.unidentified.first {
            throw CommandFailure("\(failure). The other servers show no fault")
        }
        try show(results)
    }

    private func show(_ results: [Diagnosis]) throws {
        try show(results.findings, results.verdict, otherwise: results.healthySummary, results.blindSpots)
    }

    private func show(_ findings: [Finding], _ verdict: Verdict, otherwise summary: String, _ blindSpots: [String])
        throws
    {
        let output = OutputBuffer()
        if ledger { verdict.write(to: output, json: json) }
        for (index, finding) in findings.enumerated() where !ledger {
            if json {
                output.append(line: finding.json)
            } else {
                if index > 0 { output.append("\n") }
                for line in finding.lines { output.append("\(line)\n") }
            }
        }
        let isClean = findings.allSatisfy { $0.has(.advice) }
        if isClean, !json, !ledger { output.append("\(findings.isEmpty ? "" : "\n")\(summary.printableLines)\n") }
        output.flush()
        for spot in blindSpots { Terminal.complain(notChecked: spot) }
        if !isClean { throw ExitCode(3) }
    }
}
