import ArgumentParser
import BINAnalysis
import BINFormats
import BINQuestions
import BINReplica
import BINSources
import BINStore
import ManagementProtocol

/// The options of the commands that print records of one kind.
struct RecordArguments: ParsableArguments {
    @OptionGroup(title: "From a capture") var capture: CaptureArguments

    @Option(
        help: """
            The store of a mirror: a file, or redis://HOST:PORT[,HOST:PORT…]. Also the SQLite database of a server. A warning \
            says if the store is stale, or was never written.
            """)
    var store: String?

    @OptionGroup(title: "From running servers") var servers: ServerArguments

    @OptionGroup(title: "By joining") var membership: MembershipArguments

    @OptionGroup(title: "By joining") var waiting: TimeoutArguments

    func validate() throws {
        guard [!capture.capture.isEmpty, membership.isRequested, store != nil].count(where: { $0 }) < 2 else {
            throw ValidationError("a capture, --from and --store cannot be combined")
        }
        try choice(.contact).check()
        if let store { _ = try StoreLocation(argument: store) }
        if !isLive, membership.id != nil || membership.listen != nil {
            throw ValidationError("--id and --listen can be used only with --from")
        }
    }

    /// Whether the records come from a live node.
    var isLive: Bool { capture.capture.isEmpty && store == nil }

    func choice(_ kind: ClusterRecord.Kind, counterExpiry: UInt64? = nil) throws -> SourceChoice {
        var choice = try SourceChoice(
            capture.capture, hasStore: store != nil, servers, membership, for: .records(kind), timeout: waiting.timeout)
        choice.capture = (capture, counterExpiry)
        return choice
    }

    /// Prints contacts or dialogs as a table or as JSON lines, and then their number.
    /// - Parameters:
    ///   - narrowing: the option that makes a server answer without a list of all records.
    ///   - filter: selects among the records that the source passes.
    func print(
        _ question: RecordQuestion, as table: RecordTable, json: Bool, narrowing: String,
        filter: RecordFilter
    ) async throws {
        let kind = question.kind
        var choice = try choice(kind)
        choice.question = question
        let isMerged = try choice.merges
        @Sendable func print(merges: Bool, _ forEach: ((ListedRecord) -> Bool) async throws -> Void) async throws {
            let columns = table.columns + (merges ? [("seen on", "on")] : [])
            var printer = ResultPrinter(columns.map(\.title), details: table.details, json: json)
            var (filter, total, fields) = (filter, 0, columns.map(\.field))
            var unusual = UnusualRecords()
            let trait: UnusualRecords.Trait = kind == .contact ? .unreadableContact : .unreadableCall
            do {
                defer { printer.finish() }
                try await forEach { record in
                    total += 1
                    guard filter.admits(record) else { return true }
                    if record.hasUnreadableText {
                        unusual.add(trait, named: record.cell(kind == .contact ? "aor" : "callid"))
                    }
                    return printer.print(record, fields: fields)
                }
            }
            if let tally = unusual[trait] {
                Terminal.complain("\(trait.describe(tally)); --json shows the text as it came")
            }
            Terminal.complain(printer.summary("\(kind)", of: total) + (printer.count == 0 ? filter.hint : ""))
        }
        if let store = try store.map(StoreLocation.init(argument:)) {
            return try await store.read { store in
                try await print(merges: isMerged) {
                    try kind == .contact ? store.forEachContact($0) : store.forEachDialog($0)
                }
            }
        }
        try await choice.ask { source in
            let nodes = try await source.namedNodes(for: kind)
            try await source.warnOfLongList(for: question, on: nodes, instead: narrowing)
            let merges = isMerged || source.isSecondHand
            try await source.run {
                var failures: [String] = []
                try await print(merges: merges) { body in
                    try await Progress.whileReading("\(kind)s") { end in
                        func note(_ error: any Error) { failures.append("\(error)") }
                        let omit = source.isSecondHand ? note : nil
                        try await source.forEachRecord(question, of: nodes, merges: merges, omit: omit) { record in
                            end()
                            return body(ListedRecord(record))
                        }
                    }
                }
                if !failures.isEmpty { throw CommandFailure(failures.joined(separator: "; ")) }
            }
        }
    }
}

struct RecordTable: Sendable {
    let columns: [(title: String, field: String)]
    /// The titles of columns that narrow terminals do not show, the least important first.
    let details: [String]
}

/// The selection of the records to print.
struct RecordFilter {
    var user: EnteredUser?
    var callID: String?
    var contactID: UInt64?
    private var similar: Set<String> = []
    private var others = 0

    init(user: EnteredUser? = nil, callID: String?, contactID: UInt64? = nil) {
        (self.user, self.callID, self.contactID) = (user, callID, contactID)
    }

    mutating func admits(_ record: ListedRecord) -> Bool {
        if let user, case let aor = record.cell("aor"), !user.has(aor) {
            others += 1
            if similar.count < 3, others < 10_000, user.resembles(aor) { similar.insert(aor) }
            return false
        }
        return (callID == nil || record.cell("callid") == callID)
            && (contactID == nil || record.number("contactId") == contactID.map { Int64(bitPattern: $0) })
    }

    /// The end of the sentence which says that no record matches.
    var hint: String { similar.isEmpty ? "" : "; similar names: \(similar.sorted().joined(separator: ", "))" }
}

extension ListedRecord {
    init(_ found: FoundRecord) {
        switch found.record {
        case .contact(let contact):
            self.init(contact, node: found.sender)
            if found.isListed { unknown = contact.unlistedFields }
        case .dialog(let dialog):
            self.init(dialog, node: found.sender)
            if found.isListed { unknown = dialog.unlistedFields }
        case .profile, .pipe: self.init()
        }
        holders = found.holders
    }
}

extension ClusterSource {
    /// Warns if listing all records keeps a server busy.
    func warnOfLongList(for question: RecordQuestion, on nodes: [SourceNode], instead option: String) async throws {
        guard let count = try await longList(for: question, on: nodes) else { return }
        let kind = question.kind
        Terminal.complain(
            "while a server lists \(count) \(kind)s, its management interface is blocked and some SIP requests are delayed; "
                + "\(option) avoids that")
    }
}
