import ArgumentParser
public import BINAnalysis
import BINFormats
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import BINWire
import Phrases

struct DiffCommand: Joining {
    static let configuration = CommandConfiguration(
        commandName: "diff",
        abstract: "Compare the contacts and the answered calls of live nodes.",
        discussion: """
            opensips-bin diff --mi http://10.0.0.1:8888/mi --mi http://10.0.0.2:8888/mi \\
                --mi http://10.0.0.3:8888/mi
            opensips-bin diff --from 1=bin:127.0.0.1:5555 --from 2=bin:127.0.0.2:5555 \\
                --id 10 --listen bin:127.0.0.10:5599

            --mi asks the servers without joining. With --from, or with the nodes of the configuration file, the command joins.
            \(ServerArguments.agentDiscussion)

            Contacts are the same if AoR, contact URI and Call-ID are equal. Those that differ are read again, and left out if \
            they changed meanwhile or have expired. What each node sets itself is not compared: sock, lastModified, the flag \
            memoryOnly, and contactId before 2.4.3 and from 3.4.10, 3.5.3 and 3.6 on. With --mi or agents, kv is not compared, and expires \
            may differ by three seconds. A call differs only if a node lacks it.

            Exit status: 0 no difference, 1 a node could not be asked, 2 wrong usage, 3 differences were printed.
            """)

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @OptionGroup var membership: MembershipArguments

    @OptionGroup var waiting: TimeoutArguments

    @Flag(
        help: """
            Print one JSON object per difference: aor, contact, callid, and onlyOn with missingOn, or fields. A call has fromUri \
            and toUri in the place of aor and contact.
            """)
    var json = false

    @Option(help: "Do not compare this field; may be repeated.")
    var ignore: [ContactComparison.Field] = []

    private var choice: SourceChoice {
        get throws { try SourceChoice([], servers, membership, for: .comparison, timeout: waiting.timeout) }
    }

    func validate() throws { try choice.check() }

    func run() async throws {
        try await choice.ask { source in
            let differs = try await source.run {
                var (differs, isCompared) = (false, false)
                for kind in [ClusterRecord.Kind.contact, .dialog] {
                    guard let survey = try await compare(kind, in: source) else { continue }
                    (differs, isCompared) = (differs || !survey.differences.isEmpty, true)
                }
                guard isCompared || !source.failures.isEmpty else {
                    throw CommandFailure("no two of the nodes share contacts or calls")
                }
                return differs
            }
            if differs, source.failures.isEmpty { throw ExitCode(3) }
        }
    }

    /// Prints the differences of one kind. Returns nil unless two nodes share it.
    private func compare(_ kind: ClusterRecord.Kind, in source: any ClusterSource) async throws -> Survey? {
        let nodes = try await source.nodes(toCompare: kind)
        guard nodes.count > 1 else { return nil }
        try await source.warnOfLongList(
            for: RecordQuestion(kind), on: nodes,
            instead: kind == .contact ? "contacts --aor USER@DOMAIN" : "dialogs --call-id")
        // An agent knows the key/values only of contacts that have changed since its list.
        let shared = ContactComparison.Field.shared(by: nodes, withKeyValues: !source.isSecondHand)
        let survey = try await Progress.whileReading("\(kind)s") { _ in
            try await source.survey(kind, on: nodes, comparing: shared.filter { !ignore.contains($0) })
        }
        print(survey, nodes.map(\.phrase))
        return survey
    }

    private func print(_ survey: Survey, _ names: [String]) {
        let output = OutputBuffer()
        for difference in survey.differences {
            guard let difference = PrintedDifference(difference, names) else { continue }
            if json { output.append(line: difference.json) } else { output.append(line: difference.text) }
            output.flushIfFull()
        }
        output.flush()
        let noun = survey.kind == .contact ? "contact" : "call"
        let counts = zip(survey.counts, names).enumerated().map { index, server in
            "\(index == 0 ? server.0.counted(noun) : String(server.0)) on \(server.1), "
        }
        Terminal.complain(
            counts.joined() + survey.differences.count.counted("difference")
                + (survey.changed > 0 ? "; \(survey.changed.counted(noun)) changed meanwhile" : ""))
    }
}

extension ContactComparison.Field: ExpressibleByArgument {}

struct PrintedDifference {
    /// The fields that name the record.
    private let key: [(name: String, value: String)]
    private let fields: [String]
    private let records: [(node: String, record: ListedRecord)]
    /// The nodes that lack the contact.
    private let missing: [String]

    init?(_ difference: Survey.Difference, _ names: [String]) {
        switch difference.record {
        case .contact(let contact):
            key = [("aor", contact.aor.name), ("contact", contact.uri), ("callid", contact.callID)]
        case .dialog(let call): key = [("fromUri", call.fromURI), ("toUri", call.toURI), ("callid", call.callID)]
        case .profile, .pipe: return nil
        }
        fields = difference.fields.map(\.rawValue)
        records = zip(names, difference.versions).compactMap { name, record in
            record.map { (name, ListedRecord(FoundRecord(record: $0, isListed: false))) }
        }
        missing = zip(names, difference.versions).filter { $1 == nil }.map(\.0)
    }

    var text: String {
        let values = fields.map { name in
            "\(name): " + records.map { "\($0.record.cell(name)) on \($0.node)" }.joined(separator: ", ")
        }
        let place = records.count == 1 ? "only on \(records[0].node)" : "missing on \(missing.listed)"
        return key.map { $0.value.printable + "  " }.joined()
            + ((missing.isEmpty ? [] : [place]) + values).joined(separator: "; ")
    }

    var json: JSONValue {
        var members: [(name: String, value: JSONValue)] = key.map { ($0, .string($1)) }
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
