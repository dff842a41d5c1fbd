import ArgumentParser
import BINAnalysis
import BINFormats
import BINManagement
import BINQuestions
import BINReplica

struct ContactsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "contacts",
        abstract: "Print the contacts of a live node, a node in a capture, or a store.",
        discussion: """
            sudo opensips-bin contacts --aor alice@example.org
            opensips-bin contacts x.pcap --at 12:01:56
            opensips-bin contacts --from 1=bin:127.0.0.1:5555 --id 9 --listen bin:127.0.0.2:5599
            opensips-bin contacts --store redis://127.0.0.1:6379
            opensips-bin contacts --store mirror.db

            \(ServerArguments.discussion) Fields that servers do not list are null, and so is the expiry of an expired contact.

            With --from: joins the cluster, fetches all data of the node, and leaves. The protocol has no message for \
            leaving, so the other nodes report this one as down afterwards.

            From a capture: rebuilds the state of each node at a time, by the rules of its release, from the packets that it \
            sent and received. State from before the capture is unknown. 'seen on' names the nodes that certainly had the contact. \
            --node prints the contacts of one node.

            Contacts are printed in the order in which they were added; those of Redis and MI in no order.

            Exit status: 0 all contacts were printed, 1 they could not be read, 2 wrong usage.
            """)

    @OptionGroup var source: ReplicaSource

    @Flag(help: "Print one JSON object per line: the fields of a contact as inspect --json names them.")
    var json = false

    @Option(help: "Print only contacts of this address of record. Without a domain, it can have any domain.")
    var aor: String?

    @Option(help: "Print only contacts that were registered with this Call-ID.")
    var callID: String?

    @Option(help: "Print only the contact with this id.")
    var contactID: UInt64?

    func run() async throws { try await source.reading { try await list($0) } }

    private func list(_ group: ServerGroup?) async throws {
        let columns = Self.columns + (source.listsHolders ? [("seen on", "on")] : [])
        let fields = columns.map(\.field)
        var printer = ResultPrinter(
            columns.map(\.title), details: ["socket", "user agent", "CSeq", "from node", "Call-ID"], json: json)
        let user = aor.map(EnteredUser.init)
        var total = 0
        var similar: Set<String> = []
        try await source.forEachContact(of: user, on: group) { record in
            total += 1
            if let user, case let aor = record.cell("aor"), !user.has(aor) {
                if printer.count == 0, similar.count < 3, total < 10_000, user.resembles(aor) { similar.insert(aor) }
                return true
            }
            let isWanted =
                (callID == nil || record.cell("callid") == callID)
                && (contactID == nil || record.number("contactId") == contactID.map { Int64(bitPattern: $0) })
            return !isWanted || printer.print(record, fields: fields)
        }
        printer.finish()
        let hint =
            printer.count == 0 && !similar.isEmpty
            ? "; similar names: \(similar.sorted().joined(separator: ", "))" : ""
        Terminal.complain(printer.summary("contact", of: total) + hint)
    }

    private static let columns: [(title: String, field: String)] = [
        ("AoR", "aor"), ("contact", "contact"), ("Call-ID", "callid"), ("CSeq", "cseq"), ("expires", "expires"),
        ("user agent", "userAgent"), ("socket", "sock"), ("from node", "node"),
    ]
}

struct DialogsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dialogs",
        abstract: "Print the dialogs of a live node, a node in a capture, or a store.",
        discussion: """
            sudo opensips-bin dialogs
            opensips-bin dialogs x.pcap --at 12:01:56
            opensips-bin dialogs --from 1=bin:127.0.0.1:5555 --id 9 --listen bin:127.0.0.2:5599

            See contacts --help. Dialogs are replicated when they are confirmed.

            Exit status: 0 all dialogs were printed, 1 they could not be read, 2 wrong usage.
            """)

    @OptionGroup var source: ReplicaSource

    @Flag(help: "Print one JSON object per line: the fields of a dialog as inspect --json names them, and its id.")
    var json = false

    @Option(help: "Print only the dialog with this Call-ID.")
    var callID: String?

    func run() async throws { try await source.reading { try await list($0) } }

    private func list(_ group: ServerGroup?) async throws {
        let columns = Self.columns + (source.listsHolders ? [("seen on", "on")] : [])
        let fields = columns.map(\.field)
        var printer = ResultPrinter(columns.map(\.title), details: ["from node", "time-out", "started"], json: json)
        var total = 0
        try await source.forEachDialog(callID: callID, on: group) { record in
            total += 1
            return (callID != nil && record.cell("callid") != callID)
                || printer.print(record, fields: fields)
        }
        printer.finish()
        Terminal.complain(printer.summary("dialog", of: total))
    }

    private static let columns: [(title: String, field: String)] = [
        ("Call-ID", "callid"), ("from", "fromUri"), ("to", "toUri"), ("state", "state"), ("started", "startTs"),
        ("time-out", "timeout"), ("from node", "node"),
    ]
}
