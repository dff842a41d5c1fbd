import ArgumentParser
import BINConformance
import BINFormats
import BINMessages
import BINWire
import LibC
import Synchronization

extension ConformanceLevel: ExpressibleByArgument {}

struct ConformanceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "conformance",
        abstract: "Test a live node of any implementation against the specification.",
        discussion: """
            opensips-bin conformance --target bin:127.0.0.1:5555 --release 4.0 \\
                --cluster 1 --id 10

            opensips-bin conformance --target bin:127.0.0.1:5555 --cluster 1 --id 10 \\
                --gossip

            opensips-bin conformance --target tcp:127.0.0.1:5555 --acknowledged

            opensips-bin conformance --target tcp:127.0.0.1:5600 --table-producer

            Joins the cluster of the target with the given id and the next one, and runs the numbered cases of Spec/conformance. \
            Do not use a node in production: the target remembers the nodes that the cases introduce until it restarts. A target \
            with a fixed list of members needs entries for both ids. Cases that need more nodes are skipped.

            With --json each line is an object: case, rules, sent, expected, verdict (passed, failed, skipped), seen and seconds. \
            The last line has the numbers passed, failed and skipped. --list --json prints case, rules, sent, expected, hostile and level.

            Exit status: 0 no case failed, 1 a case failed, 2 wrong usage, 3 the target cannot be reached or does not accept the \
            runner as a member, 4 the report cannot be written.
            """)

    @Option(help: "The address of the node to test, such as bin:127.0.0.1:5555.")
    var target: String?

    @Option(
        name: .shortAndLong,
        help: "The OpenSIPS release of the target, such as 4.0 or 3.4.18; 2.4 or later.",
        transform: Release.init(argument:))
    var release: Release?

    @Option(help: "The id of the target's cluster.")
    var cluster: Int32 = 1

    @Option(
        name: .customLong("id"),
        help: "The node id with which to join. This id and the next thirty must not be in use.")
    var node: Int32?

    @Option(
        help: """
            The address of the first node that the command runs, such as bin:127.0.0.10:5555. In 127.0.0.0/8, the second node has \
            the next address and the same port; elsewhere it has the next port. Default in 127.0.0.0/8: the address and port of \
            the target, with the node id as the last number.
            """)
    var listen: String?

    @Option(help: "How much to require: minimum tests a member that need not flood, relay or admit new nodes.")
    var level = ConformanceLevel.full

    @Option(help: "Run only a group or a case, such as framing or join/3; may be repeated.")
    var only: [String] = []

    @Option(help: "A sharing tag that is active on the target.")
    var activeTag: String?

    @Option(help: "A SIP socket of the target, for dialogs. Default: UDP, its address and port 5060.")
    var sipSocket: String?

    @Option(
        help:
            "Time limit in seconds for actions that depend on timers of the target. Other actions have a third of it. Raise it for long ping intervals or a busy target."
    )
    var patience = 15

    @Option(
        name: .customLong("random-seed"),
        help: "The seed for random fields. Failed results contain it. Default: a new one each time.")
    var seed: UInt64?

    @Flag(help: "Test the gossip extension of a node; --release is not needed.")
    var gossip = false

    @Flag(help: "Test a receiver of acknowledged streams; --release and --id are not needed.")
    var acknowledged = false

    @Flag(help: "Test the producer of a replicated table; --release and --id are not needed.")
    var tableProducer = false

    @Flag(
        help:
            "Also run the cases of the group robustness, which may crash the target. Only for targets on a loopback address."
    )
    var hostile = false

    @Flag(help: "Allow --hostile for a target that is not on a loopback address.")
    var force = false

    @Flag(help: "Print one JSON object per line.")
    var json = false

    @Option(help: "Write a JUnit report to this file.")
    var junit: String?

    @Flag(help: "Print the cases without running them.")
    var list = false

    private var cases: [ConformanceCase] {
        let all = ConformanceCase.all.filter(level.includes)
        return only.isEmpty ? all : all.filter { only.contains($0.id) || only.contains($0.group.rawValue) }
    }

    func validate() throws {
        for name in only where !ConformanceCase.all.contains(where: { $0.id == name || $0.group.rawValue == name }) {
            throw ValidationError("there is no case or group '\(name)'; --list prints them")
        }
        for name in only where !cases.contains(where: { $0.id == name || $0.group.rawValue == name }) {
            throw ValidationError("\(name) needs --level full")
        }
        if level != .full, gossip || hostile { throw ValidationError("--gossip and --hostile need --level full") }
        if acknowledged, gossip || hostile || level != .full {
            throw ValidationError("--acknowledged cannot be combined with --gossip, --hostile or --level")
        }
        if tableProducer, acknowledged || gossip || hostile || level != .full {
            throw ValidationError(
                "--table-producer cannot be combined with --acknowledged, --gossip, --hostile or --level")
        }
        if !list { _ = try settings() }
    }

    private var role: ConformanceTarget.Role {
        tableProducer ? .tableProducer : acknowledged ? .acknowledgingReceiver : gossip ? .gossipMember : .member
    }

    /// Whether the runner needs a node id and an address of its own.
    private var runsNodes: Bool { !acknowledged && !tableProducer }

    private func settings() throws -> ConformanceTarget {
        guard let target else { throw ValidationError("--target is needed, such as bin:127.0.0.1:5555") }
        guard let release = release ?? (role == .member ? nil : Release("4.0")) else {
            throw ValidationError("--release is needed, such as 4.0, because packets do not contain it")
        }
        guard let node = node ?? (runsNodes ? nil : 1) else {
            throw ValidationError("--id is needed: a node id that is not in use in the cluster")
        }
        guard patience > 0 else { throw ValidationError("--patience must be above 0") }
        let endpoint = try Self.endpoint(target)
        let own =
            try listen.map { try Self.endpoint($0) } ?? Self.defaultListener(endpoint, node, isListening: runsNodes)
        guard let own else {
            throw ValidationError("--listen is needed: an address of this machine on which to run the test nodes")
        }
        let seconds: @Sendable () -> Int64 = { Int64(time(nil)) }
        var settings = ConformanceTarget(
            endpoint: endpoint, release: release, cluster: cluster, node: node, host: own.host, unixTime: seconds)
        // Uses the same port in every run, because the target remembers the address of each node.
        settings.port = own.port
        settings.level = level
        settings.activeTag = activeTag
        settings.sipSocket = sipSocket
        settings.seed = seed ?? UInt64.random(in: 0...UInt64.max)
        settings.patience = .seconds(patience)
        settings.isHostile = hostile || (!only.isEmpty && cases.allSatisfy(\.isHostile))
        settings.role = role
        if !only.isEmpty, let other = cases.first(where: { $0.role != role }) {
            let isMember = other.role == .member
            let flag =
                switch isMember ? role : other.role {
                case .gossipMember: "--gossip"
                case .tableProducer: "--table-producer"
                default: "--acknowledged"
                }
            throw ValidationError("\(other.id) runs \(isMember ? "without" : "only with") \(flag)")
        }
        if let fault = settings.fault { throw ValidationError(fault) }
        if settings.isHostile, !hostile {
            throw ValidationError("these cases may crash the target: add --hostile to run them")
        }
        if hostile, !force, IPAddress(endpoint.host)?.isLoopback != true {
            throw ValidationError("--hostile is allowed only for targets on a loopback address; --force overrides this")
        }
        return settings
    }

    private static func endpoint(_ text: String) throws -> BINEndpoint {
        do { return try BINEndpoint(parsing: text) } catch { throw ValidationError("'\(text)': \(error)") }
    }

    private static func defaultListener(_ target: BINEndpoint, _ node: Int32, isListening: Bool) -> BINEndpoint? {
        guard isListening else { return BINEndpoint(host: target.host.contains(":") ? "::" : "0.0.0.0", port: 0) }
        let parts = target.host.split(separator: ".")
        guard target.host.hasPrefix("127."), parts.count == 4, (1...200).contains(node) else { return nil }
        return BINEndpoint(.bin, host: "127.\(parts[1]).\(parts[2]).\(node)", port: target.port)
    }

    func run() async throws {
        guard !list else { return printCases() }
        let settings = try settings()
        let runner = ConformanceRunner(target: settings, cases: cases)
        let results = Mutex(ConformanceReport())
        do {
            try await interruptible { [json] in
                try await runner.run { result in
                    let lines = results.withLock { $0.add(result) }
                    Terminal.write(json ? result.json.text + "\n" : lines.printableLines)
                }
            }
        } catch let error where error is ConformanceRunner.Failure || error is Interrupted {
            Terminal.complain("\(error)")
            throw ExitCode(3)
        }
        let report = results.withLock { $0 }
        if json {
            Terminal.write(JSONValue.object(report.counts.map { ($0.name, .number("\($0.count)")) }).text + "\n")
        } else {
            Terminal.write("\n\(report.counts.map { "\($0.count) \($0.name)" }.joined(separator: ", "))\n")
        }
        if let junit {
            do {
                try WholeFile(junit).replace(with: Array(report.junit(target: "\(settings.endpoint)").utf8))
            } catch {
                Terminal.complain("\(junit) cannot be written: \(error)")
                throw ExitCode(4)
            }
        }
        if report.results.contains(where: { $0.verdict.name == "failed" }) { throw ExitCode(1) }
    }

    private func printCases() {
        var group: ConformanceGroup?
        for test in cases {
            if json {
                Terminal.write(
                    JSONValue.object(
                        test.json + [("hostile", .bool(test.isHostile)), ("level", "\(ConformanceLevel(of: test))")]
                    ).text + "\n")
                continue
            }
            Terminal.write((test.group == group ? "" : "\(test.group.title)\n") + test.line)
            group = test.group
        }
    }
}
