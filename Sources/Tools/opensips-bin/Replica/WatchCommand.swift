import ArgumentParser
import BINCapture
import BINFormats
import BINQuestions
import BINReplica
import BINToolkit
import OpenSIPSBIN
import Scheduling

struct WatchCommand: Joining {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Print the contacts, calls and counters of a cluster, and then each change.",
        discussion: """
            sudo opensips-bin watch
            opensips-bin watch --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.10:5555 --only contact --json
            opensips-bin watch x.pcap
            opensips-bin watch --table tcp:127.0.0.1:5600 --schema tariffs.json

            Prints the present records as added, then 'current', and then each record that is added, updated, removed or \
            expired. If changes may be missing, it prints 'stale' with the reason, reads the state again, and prints the \
            difference and 'current'. A capture does not show the state before it, so it is never current.

            Without a capture, --from or configured nodes, the command follows the agent of this machine. Without an agent, it \
            lists the server and reads its traffic. That changes nothing in the cluster. As a member, it also admits the nodes that the named ones \
            describe, unless --closed is given.

            With --table, the command follows the replicated table of a program. Without its --schema, rows are shown as bytes.

            With --json each line is an object with change, and except for captures with time (seconds). A changed record \
            has kind, id, and one of contact, dialog, profile and pipe, as the commands of these names print them. A changed row has row. 'stale' \
            has reason and node.

            Exit status: 0 ended by a signal or with the capture, 1 the source cannot be read, 2 wrong usage.
            """)

    @Argument(help: CaptureSet.help)
    var capture: [String] = []

    @Option(
        help: "Print only records of this kind: contact, dialog, profile or pipe; may be repeated.",
        transform: ClusterRecord.Kind.init(argument:))
    var only: [ClusterRecord.Kind] = []

    @Flag(help: "Print one JSON object per line.")
    var json = false

    @Flag(help: "State that the servers have matching_mode 1. A capture needs this; a live source shows it by itself.")
    var matchCallID = false

    @Option(
        help: ArgumentHelp(
            "Follow the replicated table at this address, such as tcp:127.0.0.1:5600.", valueName: "address"))
    var table: String?

    @OptionGroup var schemas: SchemaArguments
    @OptionGroup var servers: ServerArguments
    @OptionGroup var membership: MembershipArguments

    func validate() throws {
        if !capture.isEmpty, !membership.neighbours.isEmpty {
            throw ValidationError("name a capture or --from, not both")
        }
        guard let table else {
            if !schemas.isEmpty { throw ValidationError("--schema needs the address of a table: add --table") }
            return
        }
        guard capture.isEmpty, membership.neighbours.isEmpty, only.isEmpty else {
            throw ValidationError("--table cannot be combined with a capture, --from or --only")
        }
        try validating {
            let endpoint = try BINEndpoint(parsing: table)
            guard endpoint.transport != .udp else { throw ValidationError("a table needs tcp: or tls:, not udp:") }
            try membership.certificates.check([endpoint], listening: false)
        }
    }

    private func follow(_ table: String) async throws {
        var options = TableOptions()
        options.logger = membership.log.quietLogger
        try membership.certificates.apply(to: &options)
        let watch = try TableWatch(BINEndpoint(parsing: table), options, schemas.catalogue, printsJSON: json)
        do { try await interruptible(watch.run) } catch is Interrupted {}
    }

    func run() async throws {
        if let table { return try await follow(table) }
        let choice = try SourceChoice(capture, servers, membership, for: .stream)
        try choice.check()
        var options = Cluster.Options(release: try choice.release)
        options.matchesCallID = matchCallID
        do {
            try await choice.using { [options] source in
                if let agent = source as? AgentSource {
                    return try await Cluster.changes(of: only, through: agent.call, print)
                }
                try await Cluster.changes(of: only, in: source, options, print)
            }
        } catch is Interrupted {}
    }

    private func print(_ changes: ClusterChanges) async throws {
        var iterator = changes.makeAsyncIterator()
        var batch: [ClusterChange] = []
        while let change = try await iterator.next() {
            batch.append(change)
            guard iterator.isDrained else { continue }
            let lines = exchange(&batch, with: [])
            // A full pipe must block neither the member nor the capture.
            guard await BlockingWork.run({ _ in write(lines) }) else { return }
        }
    }

    /// Returns false if the reader has closed the output.
    private func write(_ changes: [ClusterChange]) -> Bool {
        let (output, now) = (OutputBuffer(), CaptureTime.now)
        let time =
            capture.isEmpty
            ? WallClock.local.text(secondsSinceEpoch: now.nanosecondsSinceEpoch / 1_000_000_000) + "  " : ""
        for change in changes {
            if json {
                output.append(
                    line: .object(capture.isEmpty ? [("time", .seconds(now))] + change.members : change.members))
            } else {
                output.append(line: "\(time)\(change)")
            }
            output.flushIfFull()
        }
        output.flush()
        return !output.isClosed
    }
}

extension ClusterRecord.Kind {
    fileprivate init(argument: String) throws {
        guard let kind = Self.allCases.first(where: { [$0.rawValue, $0.rawValue + "s"].contains(argument) }) else {
            throw ValidationError("the kinds are contact, dialog, profile and pipe")
        }
        self = kind
    }
}
