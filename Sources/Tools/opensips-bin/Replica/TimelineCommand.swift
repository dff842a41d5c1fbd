import ArgumentParser
import BINAgent
import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINReplica
import BINServices
import BINWire
import Scheduling

struct TimelineCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "timeline",
        abstract:
            "Follow one user or call, with the agents or in a capture: every packet about it, and its effect on each node.",
        discussion: """
            sudo opensips-bin timeline --aor alice
            opensips-bin timeline x.pcap --call-id 1234@10.0.0.1

            Answers why a contact is missing on a node: the node never received it, ignored it for a reason, was told to \
            delete it, or let it expire. The last lines show the records of each node at the end.

            Without a capture, the command asks all agents. They also tell their repairs, and which server has the \
            connection of a phone on TCP, TLS or WebSocket.

            In a capture, packets are applied by the rules of each node's release. State from before the capture is unknown. A node that \
            closes all its TCP connections at once, and is heard again later, was restarted and has lost its state.

            Exit status: 0 printed, also if no packet is about it; 1 a file could not be read, or an agent does not answer; 2 wrong usage.
            """)

    @Argument(help: CaptureSet.help)
    var files: [String] = []

    @Option(help: "The address of record to follow.")
    var aor: String?

    @Option(help: "The Call-ID to follow, of a registration or of a dialog.")
    var callID: String?

    @Option(
        name: .shortAndLong, help: "The release of all nodes (default: detected).",
        transform: Release.init(argument:))
    var release: Release?

    @Flag(
        help: """
            Print one JSON object per line: packets with 'message' and 'changes', 'restarted' with a node, and at the end each \
            node with 'holds'.
            """)
    var json = false

    @OptionGroup(title: "Agents") var agent: AgentArguments

    func validate() throws {
        if aor == nil, callID == nil { throw ValidationError("--aor or --call-id is needed") }
        if aor != nil, callID != nil { throw ValidationError("--aor and --call-id cannot be combined") }
    }

    func run() async throws {
        if files.isEmpty { try await askAgents() } else { try await BlockingWork.run { [self] _ in try readCapture() } }
    }

    private func askAgents() async throws {
        let answer = try await agent.client().object(
            .getStories, [("aor", aor), ("callid", callID)], within: .seconds(60))
        let stories = AgentStories(answer)
        for line in json ? stories.objects.map(\.text) : stories.lines.map(\.printable) { Terminal.write(line + "\n") }
        guard stories.omissions.isEmpty else {
            throw CommandFailure("not checked: " + stories.omissions.joined(separator: "; "))
        }
    }

    private func readCapture() throws {
        let progress = Progress()
        let opening = Progress(besideOutput: true)
        let capture = CaptureSet(files, for: .repeatedly, showing: opening)
        let recording = try Recording(observing: capture, release: release, progress: opening.update)
        let output = OutputBuffer()
        let columns = PacketColumns(width: Terminal.width)
        func print(_ line: TimelineLine) {
            if json {
                output.append(line: line.json)
            } else {
                for text in line.text(columns) { output.append(line: text.shortened(to: columns.width ?? .max)) }
            }
            output.flushIfFull()
        }
        let subject = callID.map { Timeline.Subject.call($0) } ?? .user(aor ?? "")
        let timeline = try recording.timeline(of: subject, progress: progress.update) { print(.event($0)) }
        Terminal.complain(timeline.problems)
        if timeline.messages > 0, let end = recording.nodes.lastTime {
            for node in recording.nodes.nodes {
                let records = timeline.records(of: node, at: end)
                print(
                    .records(
                        records, of: node, received: timeline.received(by: node), sent: timeline.sent(by: node), at: end
                    ))
            }
        }
        output.flush()
        if let cluster = try recording.observedCluster(progress: progress.update) {
            let capability = callID == nil ? CapabilityName.contacts : CapabilityName.dialogs
            for node in recording.nodes.nodes {
                for doubt in cluster.doubts(about: capability, on: node.id, at: cluster.end) {
                    Terminal.complain(doubt)
                }
            }
        }
        if timeline.messages == 0 { Terminal.complain("no packet is about \(aor ?? callID ?? "it")") }
    }
}

private enum TimelineLine {
    case event(Timeline.Entry)
    case records(Timeline.Records, of: CapturedNode, received: Int, sent: Int, at: CaptureTime)

    /// - Parameter columns: the form of times.
    func text(_ columns: PacketColumns) -> [String] {
        switch self {
        case .event(let entry):
            return [columns.text(of: entry.time) + title(entry)]
                + entry.effects.map { effect(of: entry, $0) }
        case .records(let records, let node, let received, let sent, _):
            if records.isEmpty {
                // Without a packet, nothing tells whether the node has had the record since before the capture.
                let isUnknown = received == 0 && sent == 0
                return [
                    "node \(node.name) \(isUnknown ? "was sent no packet about it in this capture" : "has no record of it")"
                ]
            }
            let lines = listed(records).map { record in
                "   "
                    + cells(
                        record,
                        ["contact", "fromUri", "toUri", "state", "expires", "timeout", "cseq", "callid"].map {
                            (" \($0) ", $0)
                        })
            }
            return ["node \(node.name) holds \(lines.count == 1 ? "this:" : "these:")"] + lines
        }
    }

    private func title(_ entry: Timeline.Entry) -> String {
        switch entry.event {
        case .expiry: return "expiry"
        case .restart(let node): return "node \(node.name) stops and loses its state"
        case .packet(let mention):
            let (source, destination) = mention.connection
            var line = "\(source) → \(destination)"
            if let receiver = mention.route.receiver, receiver.name != destination { line += " for \(receiver.name)" }
            if mention.route.sender.name != source { line += " from \(mention.route.sender.name)" }
            let names = [
                ("  ", "contact"), ("  ", "fromUri"), ("  CSeq ", "cseq"), ("  expires ", "expires"), ("  ", "state"),
            ]
            let forwarded = mention.fields.lazy.compactMap { ForwardedMessage($0, in: mention.bytes.span.bytes) }.first
            if let forwarded { return line + "  \(mention.message)  \(forwarded.firstLine.printable)" }
            return line + "  \(mention.message)" + cells(ListedRecord(mention), names)
        }
    }

    private func effect(of entry: Timeline.Entry, _ effect: Timeline.Effect) -> String {
        var line = "    on \(effect.node.name): \(effect.change.subject.word) \(effect.change.action.word)"
        if let reason = effect.change.action.reason { line += ", as \(reason)" }
        if case .expiry = entry.event, let name = effect.name { line += ": \(name)" }
        return line
    }

    /// Returns the given fields of a record, each after its title. Leaves out fields that the record does not have.
    private func cells(_ record: ListedRecord, _ names: [(title: String, name: String)]) -> String {
        names.map { record.cell($0.name) == "-" ? "" : $0.title + record.cell($0.name) }.joined()
    }

    private func listed(_ records: Timeline.Records) -> [ListedRecord] {
        records.contacts.map { ListedRecord($0, node: nil) } + records.dialogs.map { ListedRecord($0, node: nil) }
    }

    var json: JSONValue {
        switch self {
        case .event(let entry): return entry.json
        case .records(let records, let node, let received, _, let time):
            return [
                "time": .seconds(time), "node": .string(node.name), "received": .of(received),
                "holds": .array(listed(records).map(\.object)),
            ]
        }
    }
}
