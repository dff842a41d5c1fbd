import ArgumentParser
import BINAnalysis
import BINCapture
import BINCluster
import BINFormats
import BINMessages
import BINNode
import BINQuestions
import LibC

struct TagCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tag", abstract: "List the sharing tags of a cluster, or activate one.",
        subcommands: [TagListCommand.self, TagActivateCommand.self], defaultSubcommand: TagListCommand.self)
}

struct TagListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Print the sharing tags and the nodes on which they are active (default).",
        discussion: """
            sudo opensips-bin tag
            opensips-bin tag capture.pcap
            opensips-bin tag --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.10:5555

            \(ServerArguments.discussion) A server knows only whether a tag is active on itself.
            \(ServerArguments.agentDiscussion)

            With --from: nodes announce their tags once to each new node. For a complete list, use an --id that was not used since the \
            tags last moved. Tags that are active nowhere are not listed.

            Exit status: 0 the announced tags were printed, 1 a file could not be read or no node could be reached, 2 wrong \
            usage.
            """)

    @Argument(help: CaptureSet.help)
    var files: [String] = []

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @OptionGroup var membership: MembershipArguments

    @OptionGroup var waiting: TimeoutArguments

    @Flag(
        help:
            "Print one JSON object per tag: tag, and node (null if unknown or none); from servers also cluster and backupOn."
    )
    var json = false

    @Option(help: "Seconds to wait for announcements.")
    var seconds = 3

    func validate() throws {
        try choice.check()
        if !files.isEmpty, membership.isRequested {
            throw ValidationError("--from is for a live cluster and cannot be combined with a capture file")
        } else if let file = files.first, file != "-", access(file, F_OK) != 0 {
            throw ValidationError(
                "there is no capture '\(file)'; 'tag activate \(file)' would activate a tag of this name")
        }
        guard seconds > 0 else { throw ValidationError("--seconds must be a number of seconds above 0") }
    }

    private var choice: SourceChoice {
        get throws { try SourceChoice(files, servers, membership, for: .topology, timeout: waiting.timeout) }
    }

    func run() async throws {
        try await choice.ask { source in
            print(
                try await TopologyReport.read(
                    from: source, watching: .seconds(seconds), release: choice.release, needsReleases: false))
        }
    }

    private func print(_ report: TopologyReport) {
        for link in report.topologies.flatMap(\.unobservedLinks).prefix(6) {
            Terminal.complain(notChecked: "link \(link.from)–\(link.to), of which the capture has no packet")
        }
        // Only servers tell the tags that are backup.
        let columns = report.basis == .answers ? 4 : 2
        var printer = ResultPrinter(Array(["tag", "node", "cluster", "backup on"].prefix(columns)), json: json)
        for tag in report.tags {
            for holder in tag.holders.isEmpty ? [nil] : tag.holders.map(Optional.some) {
                let cells = [
                    tag.name, holder.map(String.init) ?? (tag.isUnplaced ? "unknown" : "none"), "\(tag.cluster)",
                    tag.backups.isEmpty ? "-" : tag.backups.map(String.init).joined(separator: ", "),
                ]
                let members: [(String, JSONValue)] = [
                    ("tag", .string(tag.name)), ("node", holder.map { .of($0) } ?? .null),
                    ("cluster", .of(tag.cluster)),
                    ("backupOn", .array(tag.backups.map { .of($0) })),
                ]
                printer.print(Array(cells.prefix(columns)), .object(Array(members.prefix(columns))))
            }
        }
        printer.finish()
        if printer.count == 0 { Terminal.complain(Self.explainSilence(of: report.basis)) }
        report.complain(ofUnasked: "sharing tags")
    }

    private static func explainSilence(of basis: TopologyReport.Basis) -> String {
        switch basis {
        case .answers: "no server has a sharing tag"
        case .traffic: "no node announced a sharing tag: nodes do so only when a tag moves or a link comes up"
        case .announcements:
            "no node announced a sharing tag: they may have announced theirs to this --id before, so use another "
                + "--id, or run 'opensips-bin tag --local' on a server"
        }
    }
}

struct TagActivateCommand: Joining, JoinsBriefly {
    static let configuration = CommandConfiguration(
        commandName: "activate",
        abstract: "Activate a sharing tag here, and keep it until interrupted.",
        discussion: """
            opensips-bin tag activate vip --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.10:5555 --release 4.0

            The tag becomes inactive on the node that had it. When this command ends, the tag is active nowhere until a node \
            activates it: the protocol has no message for returning a tag. If another node activates the tag meanwhile, the \
            command reports it and ends.

            Exit status: 0 ended by a signal, 1 no node could be reached or the release has no sharing tags, 2 wrong usage, \
            3 another node activated the tag.
            """)

    @Argument(help: "The name of the tag.")
    var tag: String

    @OptionGroup var membership: MembershipArguments

    @OptionGroup(title: "Instead of --from") var servers: ServerArguments

    static let joinStyle = JoinStyle.always

    @OptionGroup var waiting: TimeoutArguments

    @Flag(help: "End as soon as the reachable nodes have confirmed.")
    var once = false

    @Flag(help: "Print one JSON object per line: tag, and the node on which it is active.")
    var json = false

    func validate() throws {
        if !awaitsNodes { _ = try session.target() }
        guard !tag.isEmpty else { throw ValidationError("the name of the tag is missing") }
    }

    func run() async throws {
        let name = WireName(tag)
        let target = try session.target()
        var observer = try await session.configuration()
        observer.member.permissions.yieldsTags = true
        let configuration = observer
        let newHolder: Int32?
        do {
            newHolder = try await session.run(configuration, reaching: target) { node -> Int32? in
                let events = node.events()
                try await node.activate(tag: name)
                Terminal.complain("sharing tag \(name) is active here")
                if json { Self.print(name, on: configuration.member.node) }
                if once {
                    try await node.settle(target)
                    return nil
                }
                for await event in events {
                    if case .tag(name, .moved(let node)) = event.event { return node }
                }
                return nil
            }
        } catch is Interrupted {
            newHolder = nil
        }
        if let newHolder {
            Terminal.complain("node \(newHolder) activated sharing tag \(tag)")
            if json { Self.print(name, on: newHolder) }
            throw ExitCode(3)
        }
    }

    private static func print(_ tag: WireName, on node: Int32) {
        Terminal.write(JSONValue.object([("tag", .string("\(tag)")), ("node", .of(node))]).text + "\n")
    }
}
