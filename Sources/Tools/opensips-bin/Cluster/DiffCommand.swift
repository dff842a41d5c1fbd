public import ArgumentParser
public import BINAnalysis
import BINFormats
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import BINWire

struct DiffCommand: Joining {
    static let configuration = CommandConfiguration(
        commandName: "diff",
        abstract: "Compare the contacts of live nodes.",
        discussion: """
            opensips-bin diff --mi http://10.0.0.1:8888/mi --mi http://10.0.0.2:8888/mi --mi http://10.0.0.3:8888/mi
            opensips-bin diff --from 1=bin:127.0.0.1:5555 --from 2=bin:127.0.0.2:5555 --id 10 --listen bin:127.0.0.10:5599

            --mi asks the servers without joining. With --from, or with the nodes of the configuration file, the command joins.
            \(ServerArguments.agentDiscussion)

            Contacts are the same if AoR, contact URI and Call-ID are equal. Those that differ are read again, and left out if \
            they changed meanwhile or have expired. What each node sets itself is not compared: sock, lastModified, the flag \
            memoryOnly, and contactId before 2.4.3 and from 3.4.10, 3.5.3 and 3.6 on. With --mi or agents, kv is not compared, and expires \
            may differ by three seconds.

            Exit status: 0 no difference, 1 a node could not be asked, 2 wrong usage, 3 differences were printed.
            """)

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @OptionGroup var membership: MembershipArguments

    @OptionGroup var waiting: TimeoutArguments

    @Flag(help: "Print one JSON object per difference: aor, contact, callid, and onlyOn with missingOn, or fields.")
    var json = false

    @Option(help: "Do not compare this field; may be repeated.")
    var ignore: [ContactComparison.Field] = []

    private var choice: SourceChoice {
        get throws { try SourceChoice([], servers, membership, for: .comparison, timeout: waiting.timeout) }
    }

    /// The former name of the first `--from`.
    @Option(name: .customLong("a"), help: .hidden)
    private var first: String?

    /// The former name of the second `--from`.
    @Option(name: .customLong("b"), help: .hidden)
    private var second: String?

    mutating func validate() throws {
        membership.neighbours += [first.take(), second.take()].compactMap { $0 }
        try choice.check()
    }

    func run() async throws {
        try await choice.ask { source in
            let nodes = try await source.namedNodes(for: .contact)
            guard nodes.count > 1 else { return }
            try await source.warnOfLongList(
                for: RecordQuestion(.contact), on: nodes, instead: "contacts --aor USER@DOMAIN")
            // An agent knows the key/values only of contacts that have changed since its list.
            let unknown: [ContactComparison.Field] = source.isSecondHand ? [.keyValues] : []
            let ignored = ignore + unknown + nodes.flatMap { ContactComparison.Field.local(to: $0.release ?? .newest) }
            let fields = ContactComparison.Field.allCases.filter { !ignored.contains($0) }
            let survey = try await source.run {
                try await Progress.whileReading("contacts") { _ in
                    try await source.survey(.contact, on: nodes, comparing: fields)
                }
            }
            print(survey, nodes.map(\.phrase))
            if !survey.differences.isEmpty, source.failures.isEmpty { throw ExitCode(3) }
        }
    }

    private func print(_ survey: Survey, _ names: [String]) {
        let output = OutputBuffer()
        for difference in survey.differences {
            guard let difference = PrintedDifference(difference, names) else { continue }
            if json { output.append(line: difference.json) } else { output.append(line: difference.text) }
            output.flushIfFull()
        }
        output.flush()
        let counts = zip(survey.counts, names).enumerated().map { index, server in
            "\(index == 0 ? server.0.counted("contact") : String(server.0)) on \(server.1), "
        }
        Terminal.complain(
            counts.joined() + survey.differences.count.counted("difference")
                + (survey.changed > 0 ? "; \(survey.changed.counted("contact")) changed meanwhile" : ""))
    }
}

extension ContactComparison.Field: ExpressibleByArgument {}

struct PrintedDifference {
    private let contact: Contact
    private let fields: [String]
    private let records: [(node: String, record: ListedRecord)]
    /// The nodes that lack the contact.
    private let missing: [String]

    init?(_ difference: Survey.Difference, _ names: [String]) {
        guard case .contact(let contact) = difference.record else { return nil }
        self.contact = contact
        fields = difference.fields.map(\.rawValue)
        records = zip(names, difference.versions).compactMap { name, record in
            if case .contact(let contact)? = record { (name, ListedRecord(contact, node: nil)) } else { nil }
        }
        missing = zip(names, difference.versions).filter { $1 == nil }.map(\.0)
    }

    var text: String {
        let values = fields.map { name in
            "\(name): " + records.map { "\($0.record.cell(name)) on \($0.node)" }.joined(separator: ", ")
        }
        let place = records.count == 1 ? "only on \(records[0].node)" : "missing on \(missing.listed)"
        return "\(contact.aor.name)  \(contact.uri)  \(contact.callID)  "
            + ((missing.isEmpty ? [] : [place]) + values).joined(separator: "; ")
    }

    var json: JSONValue {
        var members: [(name: String, value: JSONValue)] = [
            ("aor", .string(contact.aor.name)), ("contact", .string(contact.uri)), ("callid", .string(contact.callID)),
        ]
        if !missing.isEmpty {
            members += [
                ("onlyOn", .string(records.map(\.node).listed)), ("missingOn", .array(missing.map { .string($0) })),
            ]
        }
        let values = fields.map { name in (name, JSONValue.object(records.map { ($0.node, $0.record.json(of: name)) }))
        }
        return .object(values.isEmpty ? members : members + [("fields", .object(values))])
    }
}
