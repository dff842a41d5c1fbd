import ArgumentParser
import BINReplica
import BINSources

struct ContactsCommand: JoiningForRecords {
    static let configuration = CommandConfiguration(
        commandName: "contacts",
        abstract: "Print the contacts of a live node, a node in a capture, or a store.",
        discussion: """
            sudo opensips-bin contacts --aor alice@example.org
            opensips-bin contacts x.pcap --at 12:01:56
            opensips-bin contacts --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.2:5599
            opensips-bin contacts --store redis://127.0.0.1:6379
            opensips-bin contacts --store mirror.db

            \(ServerArguments.discussion) Fields that are not read from servers are null, and so is the expiry of an expired contact.
            \(ServerArguments.agentDiscussion)

            With --from: joins the cluster, fetches all data of the node, and leaves. The protocol has no message for \
            leaving, so the other nodes report this one as down afterwards.

            From a capture: rebuilds the state of each node at a time, by the rules of its release, from the packets that it \
            sent and received. State from before the capture is unknown. 'seen on' names the nodes that certainly had the contact; \
            if its fields differ among them, each form has a row. \
            --node prints the contacts of one node.

            Contacts are printed in the order in which they were added; those of agents, Redis and MI in no order.

            Exit status: 0 the contacts were printed, 1 some or all could not be read, 2 wrong usage.
            """)

    @OptionGroup var source: RecordArguments

    @Flag(help: "Print one JSON object per line: the fields of a contact as inspect --json names them.")
    var json = false

    @Option(help: "Print only contacts of this address of record. Without a domain, it can have any domain.")
    var aor: String?

    @Option(help: "Print only contacts that were registered with this Call-ID.")
    var callID: String?

    @Option(help: "Print only the contact with this id.")
    var contactID: UInt64?

    func run() async throws {
        let user = aor.map(EnteredUser.init)
        try await source.print(
            RecordQuestion(.contact, user.map { .user($0) } ?? .all), as: Self.table, json: json,
            narrowing: "--aor USER@DOMAIN", filter: RecordFilter(user: user, callID: callID, contactID: contactID))
    }

    private static let table = RecordTable(
        columns: [
            ("AoR", "aor"), ("contact", "contact"), ("Call-ID", "callid"), ("CSeq", "cseq"), ("expires", "expires"),
            ("user agent", "userAgent"), ("socket", "sock"), ("from node", "node"),
        ], details: ["socket", "user agent", "CSeq", "from node", "Call-ID"])
}

struct DialogsCommand: JoiningForRecords {
    static let configuration = CommandConfiguration(
        commandName: "dialogs",
        abstract: "Print the dialogs of a live node, a node in a capture, or a store.",
        discussion: """
            sudo opensips-bin dialogs
            opensips-bin dialogs x.pcap --at 12:01:56
            opensips-bin dialogs --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.2:5599

            See contacts --help. Dialogs are replicated when they are confirmed. Of several with one Call-ID, the management \
            interface answers --call-id with the first.

            Exit status: 0 the dialogs were printed, 1 some or all could not be read, 2 wrong usage.
            """)

    @OptionGroup var source: RecordArguments

    @Flag(help: "Print one JSON object per line: the fields of a dialog as inspect --json names them, and its id.")
    var json = false

    @Option(help: "Print only the dialogs with this Call-ID.")
    var callID: String?

    func run() async throws {
        try await source.print(
            RecordQuestion(.dialog, callID.map { .names([$0]) } ?? .all), as: Self.table, json: json,
            narrowing: "--call-id", filter: RecordFilter(callID: callID))
    }

    private static let table = RecordTable(
        columns: [
            ("Call-ID", "callid"), ("from", "fromUri"), ("to", "toUri"), ("state", "state"), ("started", "startTs"),
            ("time-out", "timeout"), ("from node", "node"),
        ], details: ["from node", "time-out", "started"])
}
