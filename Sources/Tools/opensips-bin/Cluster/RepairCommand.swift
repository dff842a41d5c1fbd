import ArgumentParser
import BINAgent
import BINAnalysis
import BINCapture
import BINFormats
import BINHealing
import BINProvisioning
import Phrases

struct RepairCommand: Joining {
    static let configuration = CommandConfiguration(
        commandName: "repair",
        abstract: "Settle the differences between servers that no agent heals.",
        discussion: """
            opensips-bin repair --right 1
            opensips-bin repair --right 1 --aor alice --apply
            opensips-bin repair --id 10 --mi http://10.0.0.1:8888/mi \\
                --mi http://10.0.0.2:8888/mi --since 12:01 --apply
            opensips-bin repair --from 1=bin:10.0.0.1:5555 --from 2=bin:10.0.0.2:5555 \\
                --id 10 --listen bin:10.0.0.1:5599 --restarted none

            Prints what it would write. Only --apply writes that.

            Beside agents that heal, --right names the server that is right. The others get its contacts, calls and states of \
            gateways, and lose the contacts and calls that it lacks.

            Without agents, the command joins the cluster and reads each server twice. It then \
            needs a row of its own, at an address of this machine that all servers reach. Without --from or configured nodes, \
            it takes the servers and that address from the server of this machine, or from --mi.

            The latest form of a phone replaces the others. A call follows the server that has its sharing tag. A phone that \
            only some servers have is left, because a new one and a removed one look alike. With --since, it is removed if it \
            registered before that time, and copied otherwise. Nothing is removed that a server can have lost in a restart, \
            and each write keeps the rules of healing. So a server with the floating address or the only tag loses nothing.

            With --json each line is a repair, with node, action, reason, origin, written, kind, aor, contact and callid. A \
            difference that stays has the action leave, and holders.

            Exit status: 0 no difference remains, 1 a server could not be asked, 2 wrong usage, 3 differences remain.
            """)

    @OptionGroup(title: "Beside agents") var right: RightServerArguments

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @OptionGroup var membership: MembershipArguments

    static let joinStyle = JoinStyle.alongside

    @OptionGroup var waiting: TimeoutArguments

    @Option(
        help: """
            The start of the partition, such as 12:01:56, '2026-11-22 12:01' or seconds since 1970. A time that is too late removes \
            live phones, and one that is too early brings back some that have left.
            """)
    var since: Moment?

    @Option(
        help: ArgumentHelp(
            """
            A server that has restarted since the servers were equal, or none; may be repeated. Needed only for servers \
            without --mi, which tells that.
            """, valueName: "id|none"))
    var restarted: [String] = []

    @Flag(help: "Write the repairs to the servers.")
    var apply = false

    @Flag(help: "Print one JSON object per line.")
    var json = false

    private var split: CaptureTime? {
        // A time of day means the latest such time.
        since?.time(from: CaptureTime(nanosecondsSinceEpoch: CaptureTime.now.nanosecondsSinceEpoch - Self.almostADay))
    }

    private static let almostADay: Int64 = 86_340_000_000_000

    func validate() throws {
        let joins = membership.id ?? membership.cluster != nil || !membership.neighbours.isEmpty || servers.isRequested
        guard right.node == nil || !joins && since == nil && restarted.isEmpty else {
            throw ValidationError(
                "--right asks the agents, so it takes none of --id, --cluster, --from, --mi, --since and --restarted")
        }
        guard restarted == ["none"] || restarted.allSatisfy({ Int32($0) != nil }) else {
            throw ValidationError("--restarted takes the id of a server, or none")
        }
        if case .relative? = since { throw ValidationError("--since takes a time, such as 12:01:56") }
        guard split?.nanosecondsSinceEpoch ?? .max > Self.almostADay * 365 else {
            throw ValidationError("--since takes a time, such as 12:01:56")
        }
        guard split ?? .now <= .now else { throw ValidationError("--since is in the future") }
    }

    func run() async throws {
        guard right.node == nil else { return try await right.run(applies: apply, file: membership.file, json: json) }
        guard try servers.isRequested || membership.provisioning().node != nil else {
            throw ValidationError(
                "beside agents, name the server that is right with --right; without agents, --id is needed: a node id for this command"
            )
        }
        if let split {
            let minutes = Int((CaptureTime.now.seconds(since: split) / 60).rounded())
            Terminal.complain("by --since, the partition began \(minutes / 60) h \(minutes % 60) min ago")
        }
        let (choice, group) = try await SourceChoice.joining(
            servers, membership, for: .repair, timeout: waiting.timeout)
        var repair = ClusterRepair(split: split, group: group)
        repair.restarted = restarted.isEmpty ? nil : Set(restarted.compactMap { Int32($0) })
        try await choice.usingMember { [repair] source in
            var plan = try await Progress.whileReading("servers") { _ in try await repair.plan(in: source) }
            if apply { try await repair.write(plan.repairs, in: source) }
            defer { print(plan) }
            if apply { try await repair.withdrawCopies(of: &plan, in: source) }
            if !plan.undecided.isEmpty || !apply && !plan.repairs.isEmpty { throw ExitCode(3) }
        }
    }

    private func print(_ plan: RepairPlan) {
        let left = plan.undecided.map { difference -> JSONValue in
            let members: [(name: String, value: JSONValue)] = [
                ("action", "leave"), ("reason", .string(difference.reason.name)),
                ("holders", .array(difference.holders.map { .of($0) })),
            ]
            return .object(members + difference.subject.members)
        }
        let repairs = plan.repairs.map { JSONValue.object($1.members(on: $0, isWritten: apply)) }
        Self.print(repairs + left, json: json)
        for (reason, all) in Dictionary(grouping: plan.undecided, by: \.reason).sorted(by: { $0.key.name < $1.key.name }
        ) {
            Terminal.complain("\(all.count) left as \(reason.name): \(reason.explanation)")
        }
        if plan.changed > 0 { Terminal.complain("\(plan.changed) left because they changed meanwhile") }
        Terminal.complain(Self.summary(of: plan.repairs.count, areWritten: apply))
    }

    static func print(_ lines: [JSONValue], json: Bool) {
        printTable(lines, ["action", "node", "reason", "kind", "record"], json: json) { line in
            let nodes = line["holders"]?.array?.map(\.text).joined(separator: ",") ?? line.plain("node")
            return [line.plain("action"), nodes, line.plain("reason"), line.plain("kind"), line.repairedRecord]
        }
    }

    static func summary(of count: Int, areWritten: Bool) -> String {
        count == 0
            ? "nothing to write"
            : count.counted("repair") + (areWritten ? " written" : " planned; --apply writes the plan")
    }
}

extension RepairPlan.Reason {
    fileprivate var name: String {
        switch self {
        case .doubt(let doubt): doubt.rawValue
        case .restraint(let restraint): restraint.rawValue
        }
    }

    fileprivate var explanation: String {
        switch self {
        case .doubt(let doubt): doubt.explanation
        case .restraint(.serving):
            "a server that may serve the record would lose it; only --mi for each server shows that none has a floating address"
        case .restraint(let restraint): restraint.phrase
        }
    }
}

extension RepairPlan.Doubt {
    fileprivate var explanation: String {
        switch self {
        case .newOrRemoved: "a new phone and a removed one look alike; --since tells them apart"
        case .restarted: "the server that lacks it has restarted since, and may have lost it"
        case .unknownStart: "the server that lacks it may have restarted; give --mi for each server, or --restarted"
        case .sameTime: "the phone has registered with two Call-IDs in the same second"
        case .severalContacts: "a server has several contacts with this URI, which is right with matching_mode 1"
        case .ambiguous: "the call passes the cluster twice, and no packet can name only one of its dialogs"
        case .midRegistrar: "mid_registrar keeps this phone, and could pass a repair on to the main registrar"
        case .endedOrElsewhere:
            "the server with its sharing tag lacks the call, which began after --since: it has ended, or began on another server; "
                + "an ended one stays until its timeout, unless you run this without --since, which is safe if no call begins on a backup"
        case .noOwner:
            "no sharing tag of the call is known to be active on exactly one server; only --mi always tells that"
        }
    }
}

extension JSONValue {
    /// The record of a repair, for a table.
    var repairedRecord: String {
        self["aor"]?.string == nil ? plain("callid") + plain("name") : "\(plain("aor")) at \(plain("contact"))"
    }
}
