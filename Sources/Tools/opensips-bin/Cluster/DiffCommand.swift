public import ArgumentParser
public import BINAnalysis
import BINFormats
import BINManagement
import BINMessages
import BINNode
import BINProvisioning
import BINQuestions
import BINReplica
import BINWire
import ClusterProtocol
import ManagementProtocol

struct DiffCommand: AsyncParsableCommand, JoinsBriefly {
    static let configuration = CommandConfiguration(
        commandName: "diff",
        abstract: "Compare the contacts of live nodes.",
        discussion: """
            opensips-bin diff --mi http://10.0.0.1:8888/mi --mi http://10.0.0.2:8888/mi --mi http://10.0.0.3:8888/mi
            opensips-bin diff --from 1=bin:127.0.0.1:5555 --from 2=bin:127.0.0.2:5555 --id 9 --listen bin:127.0.0.9:5599

            --mi asks the servers without joining. With --from, or with the nodes of the configuration file, the command joins.

            Contacts are the same if AoR, contact URI and Call-ID are equal. Those that differ are read again, and left out if \
            they changed meanwhile or have expired. What each node sets itself is not compared: sock, lastModified, the flag \
            memoryOnly, and contactId before 2.4.3 and from 3.4.10, 3.5.3 and 3.6 on. With --mi, kv is not compared, and expires \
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

    private var joins: Bool { get throws { try servers.source(membership, hasFile: false) == .member } }

    private var nodes: [Int32] { get throws { try membership.provisioning().nodes.filter(\.isEnabled).map(\.node) } }

    /// The former name of the first `--from`.
    @Option(name: .customLong("a"), help: .hidden)
    private var first: String?

    /// The former name of the second `--from`.
    @Option(name: .customLong("b"), help: .hidden)
    private var second: String?

    mutating func validate() throws {
        membership.neighbours += [first.take(), second.take()].compactMap { $0 }

        guard try (joins ? nodes.count : servers.interfaces(membership).count) > 1 else {
            throw ValidationError(
                "two nodes are needed, or more: name each with --mi or --from, or list them in the configuration file")
        }
        if try joins { try membership.check() }
    }

    func run() async throws {
        if try joins {
            let (survey, names) = try await interruptible { try await compareAsMember() }
            print(survey, names)
            if !survey.differences.isEmpty { throw ExitCode(3) }
            return
        }
        try await servers.ask(membership, timeout: waiting.timeout) { group in
            guard group.servers.count > 1 else { return }
            try await group.announceLongList(\.contacts, "contacts", instead: "contacts --aor USER@DOMAIN")
            let survey = try await group.compareContacts(ignoring: Set(ignore))
            print(survey, group.servers.map(\.name))
            if !survey.differences.isEmpty, group.failures.isEmpty { throw ExitCode(3) }
        }
    }

    private func print(_ survey: ContactSurvey, _ names: [String]) {
        let output = OutputBuffer()
        for difference in survey.differences {
            let difference = PrintedDifference(difference, names)
            if json { output.append(line: difference.json) } else { output.append(line: difference.text) }
            output.flushIfFull()
        }
        output.flush()
        let counts = zip(survey.counts, names).enumerated().map { "\($1.0)\($0 == 0 ? " contacts" : "") on \($1.1), " }
        Terminal.complain(
            counts.joined() + "\(survey.differences.count) differences"
                + (survey.changed > 0 ? "; \(survey.changed.counted("contact")) changed meanwhile" : ""))
    }

    private func compareAsMember() async throws -> (ContactSurvey, [String]) {
        let (ids, configuration) = (try nodes, try session.configuration())
        let ignored = ContactComparison.Field.local(to: configuration.member.release).union(ignore)
        let survey = try await ClusterSession.fetching(
            CapabilityName.contacts, within: .seconds(session.timeout), detectingRelease: try session.detectsRelease(),
            configuration
        ) { fetch in
            try await ContactSurvey.take(ignoring: ignored) { _ in
                var readings: [[Contact]] = []
                for id in ids {
                    let contacts = try await fetch(id).contacts
                    readings.append(contacts.registered(at: 0).compactMap { contacts.copy(of: $0) })
                }
                return readings
            }
        }
        return (survey, ids.map { "node \($0)" })
    }
}

extension ContactComparison.Field: ExpressibleByArgument {}

struct PrintedDifference {
    private let contact: Contact
    private let fields: [String]
    private let records: [(node: String, record: ListedRecord)]
    /// The nodes that lack the contact.
    private let missing: [String]

    init(_ difference: ContactSurvey.Difference, _ names: [String]) {
        contact = difference.contact
        fields = difference.fields.map(\.rawValue)
        records = zip(names, difference.versions).compactMap { name, contact in
            contact.map { (name, ListedRecord($0, node: nil)) }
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
