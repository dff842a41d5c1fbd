import ArgumentParser
import BINAnalysis
import BINCapture
import BINFormats
import BINManagement
import BINMessages
import BINNode
import BINQuestions
import ClusterProtocol
import LibC

struct TagCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tag", abstract: "List the sharing tags of a cluster, or activate one.",
        subcommands: [TagListCommand.self, TagActivateCommand.self], defaultSubcommand: TagListCommand.self)
}

struct TagListCommand: AsyncParsableCommand, JoinsBriefly {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Print the sharing tags and the nodes on which they are active (default).",
        discussion: """
            sudo opensips-bin tag
            opensips-bin tag capture.pcap
            opensips-bin tag --from 1=bin:127.0.0.1:5555 --id 9 --listen bin:127.0.0.9:5555

            \(ServerArguments.discussion) A server knows only whether a tag is active on itself.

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

    /// The former name of `--seconds`.
    @Option(name: .customLong("wait"), help: .hidden)
    private var wait: Int?

    mutating func validate() throws {
        seconds = wait ?? seconds

        let source = try servers.source(membership, hasFile: !files.isEmpty)
        if files.isEmpty {
            if source == .member { _ = try session.target() }
        } else if session.membership.isRequested {
            throw ValidationError("--from is for a live cluster and cannot be combined with a capture file")
        } else if let file = files.first, file != "-", access(file, F_OK) != 0 {
            throw ValidationError(
                "there is no capture '\(file)'; 'tag activate \(file)' would activate a tag of this name")
        }
        guard seconds > 0 else { throw ValidationError("--seconds must be a number of seconds above 0") }
    }

    func run() async throws {
        if try servers.source(membership, hasFile: !files.isEmpty) == .servers {
            return try await servers.ask(membership, timeout: waiting.timeout) { try list($0) }
        }
        let holders = try await self.holders()
        var printer = ResultPrinter(["tag", "node"], json: json)
        for (name, holder) in holders {
            printer.print(
                [name, holder.map { "\($0)" } ?? (files.isEmpty ? "unknown" : "none")],
                ["tag": .string(name), "node": holder.map { .of($0) } ?? .null])
        }
        printer.finish()
        if holders.isEmpty {
            Terminal.complain(
                files.isEmpty
                    ? "no node announced a sharing tag: they may have announced theirs to this --id before, so use another "
                        + "--id, or run 'opensips-bin tag --local' on a server"
                    : "no node announced a sharing tag: nodes do so only when a tag moves or a link comes up")
        }
    }

    private func list(_ group: ServerGroup) throws {
        var printer = ResultPrinter(["tag", "node", "cluster", "backup on"], json: json)
        let clusters = try group.clusters(only: membership.cluster)
        for cluster in clusters {
            let absent = group.unasked(in: cluster).isEmpty ? "none" : "unknown"
            for (name, states) in group.tags(of: cluster).sorted(by: { $0.key < $1.key }) {
                let (holders, backups) = (
                    states.filter(\.value).keys.sorted(), states.filter { !$0.value }.keys.sorted()
                )
                for holder in holders.isEmpty ? [nil] : holders.map(Optional.some) {
                    printer.print(
                        [
                            name, holder.map(String.init) ?? absent, "\(cluster)",
                            backups.isEmpty ? "-" : backups.map(String.init).joined(separator: ", "),
                        ],
                        [
                            "tag": .string(name), "node": holder.map { .of($0) } ?? .null, "cluster": .of(cluster),
                            "backupOn": .array(backups.map { .of($0) }),
                        ])
                }
            }
        }
        printer.finish()
        if printer.count == 0 { Terminal.complain("no server has a sharing tag") }
        group.reportUnasked("sharing tags", in: clusters)
    }

    /// Returns each tag with the node on which it is active.
    private func holders() async throws -> [(tag: String, node: Int32?)] {
        if !files.isEmpty {
            var captured = CapturedTopology(cluster: membership.cluster ?? 1, release: membership.release)
            try CaptureSet.read(files, into: &captured)
            let topology = captured.topology
            for link in topology.unobservedLinks.prefix(6) {
                Terminal.complain(notChecked: "link \(link.from)–\(link.to), of which the capture has no packet")
            }
            let tags = topology.nodes.flatMap { id, node in node.tags.map { (tag: $0, node: Int32?.some(id)) } }
            return (tags + topology.idleTags.map { ($0, nil) }).sorted { $0.tag < $1.tag }
        }
        let seconds = seconds
        let snapshot = try await session.run(try session.configuration(), reaching: try session.target()) { node in
            try await Task.sleep(for: .seconds(seconds))
            return await node.snapshot
        }
        return snapshot.tags.map { ($0.name.description, $0.holder) }
    }
}

struct TagActivateCommand: AsyncParsableCommand, JoinsBriefly {
    static let configuration = CommandConfiguration(
        commandName: "activate",
        abstract: "Activate a sharing tag here, and keep it until interrupted.",
        discussion: """
            opensips-bin tag activate vip --from 1=bin:127.0.0.1:5555 --id 9 --listen bin:127.0.0.9:5555 --release 4.0

            The tag becomes inactive on the node that had it. When this command ends, the tag is active nowhere until a node \
            activates it: the protocol has no message for returning a tag. If another node activates the tag meanwhile, the \
            command reports it and ends.

            Exit status: 0 ended by a signal, 1 no node could be reached or the release has no sharing tags, 2 wrong usage, \
            3 another node activated the tag.
            """)

    @Argument(help: "The name of the tag.")
    var tag: String

    @OptionGroup var membership: MembershipArguments

    @OptionGroup var waiting: TimeoutArguments

    @Flag(help: "End as soon as the reachable nodes have confirmed.")
    var once = false

    @Flag(help: "Print one JSON object per line: tag, and the node on which it is active.")
    var json = false

    func validate() throws {
        _ = try session.target()
        guard !tag.isEmpty else { throw ValidationError("the name of the tag is missing") }
    }

    func run() async throws {
        let (name, once, json) = (WireName(tag), once, json)
        let target = try session.target()
        var observer = try session.configuration()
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
                    switch event.event {
                    case .tag(name, .moved(let node)): return node
                    default: continue
                    }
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
