import ArgumentParser
import BINFormats
import BINMessages
import BINQuestions
import BINReplica
import BINServices
import BINStore
import ServerFacts

struct ProfilesCommand: JoiningForRecords {
    static let configuration = CommandConfiguration(
        commandName: "profiles",
        abstract: "Print the number of calls by dialog profile: of a live cluster, a node in a capture, or a store.",
        discussion: """
            sudo opensips-bin profiles
            opensips-bin profiles --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.2:5599 --release 4.0
            opensips-bin profiles x.pcap --node 3 --at +60
            opensips-bin profiles --store mirror.db

            \(CounterArguments.discussion) The column 'dialogs' counts the calls of each profile in the table 'dialog', which the \
            database of a server has, too.

            Exit status: 0 printed, also if there are none; 1 the counters could not be read; 2 wrong usage.
            """)

    @OptionGroup var source: RecordArguments

    @OptionGroup var counting: CounterArguments

    @Option(help: "Print only this profile.")
    var profile: String?

    @Flag(
        help: """
            Print one JSON object per line: profile, value (null if it has none), with --store dialogs, count (null if no node \
            broadcast one), and nodes. A load of load_balancer also has load, with resource, id and destination.
            """)
    var json = false

    func validate() throws { try counting.validate(with: source) }

    func run() async throws {
        if let store = source.store {
            return try await StoreLocation(argument: store).read { store in
                let (profiles, calls) = try store.profiles()
                print(Counters(profiles: profiles), calls: calls)
            }
        }
        try await counting.read(.profile, named: profile?.withoutReplicationSuffix, from: source) {
            print($0, calls: nil)
        }
    }

    /// - Parameter calls: the number of stored dialogs for each profile and value; nil if the source is not a store.
    private func print(_ counters: Counters, calls: [ProfileLink: Int]?) {
        let profile = profile?.withoutReplicationSuffix
        var printer = CounterPrinter(
            ["profile", "value"] + (calls == nil ? [] : ["dialogs"]), names: counters.names, json: json)
        for row in ProfileRow.rows(counters.profiles, calls) {
            let load = BalancerLoad(profile: row.profile, value: row.value)
            guard profile == nil || [row.profile, load?.resource].contains(profile) else { continue }
            var cells = [
                ("profile", JSONValue.string(row.profile)), ("value", row.value.map { .string($0) } ?? .null),
            ]
            if let calls = row.calls { cells.append(("dialogs", .of(calls))) }
            let names = load.map {
                ["load of \($0.resource)", counters.destinations[$0.row] ?? "destination \($0.row)"]
            }
            let further = load.map { [("load", $0.json(among: counters.destinations))] }
            printer.print(
                cells, row.record?.total, row.record?.nodes ?? [:], named: names ?? [], further: further ?? [])
        }
        printer.finish()
    }
}

struct PipesCommand: JoiningForRecords {
    static let configuration = CommandConfiguration(
        commandName: "pipes",
        abstract: "Print rate-limit pipes with their counters: of a live cluster, a node in a capture, or a store.",
        discussion: """
            sudo opensips-bin pipes
            opensips-bin pipes --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.2:5599 --release 4.0
            opensips-bin pipes x.pcap --node 3 --at +60
            opensips-bin pipes --store mirror.db

            \(CounterArguments.discussion)

            Exit status: 0 printed, also if there are none; 1 the counters could not be read; 2 wrong usage.
            """)

    @OptionGroup var source: RecordArguments

    @OptionGroup var counting: CounterArguments

    @Option(help: "Print only this pipe.")
    var pipe: String?

    @Flag(help: "Print one JSON object per line: pipe, algorithm, limit, flags, count, and nodes.")
    var json = false

    func validate() throws { try counting.validate(with: source) }

    func run() async throws {
        if let store = source.store {
            return try await StoreLocation(argument: store).read { print(Counters(pipes: try $0.pipes())) }
        }
        try await counting.read(.pipe, named: pipe?.withoutReplicationSuffix, from: source) { print($0) }
    }

    private func print(_ counters: Counters) {
        var printer = CounterPrinter(["pipe", "algorithm", "limit", "flags"], names: counters.names, json: json)
        for record in counters.pipes where pipe == nil || [pipe, pipe?.withoutReplicationSuffix].contains(record.name) {
            printer.print(record.columns, record.total, record.nodes)
        }
        printer.finish()
    }
}

private struct ProfileRow {
    var profile: String
    var value: String?
    /// The counter of the profile; nil if no node broadcast one.
    var record: ProfileRecord?
    /// The number of stored dialogs with this profile and value; nil if the source is not a store.
    var calls: Int?

    /// Returns one row per counter, and then one for each profile that occurs only in stored dialogs.
    static func rows(_ counters: [ProfileRecord], _ stored: [ProfileLink: Int]?) -> [ProfileRow] {
        var calls: [[String]: Int] = [:]
        // Ignores the suffix of a profile name (`/b` or `/s`), which only tells how the profile is shared.
        for (link, count) in stored ?? [:] { calls[[link.profile, link.value], default: 0] += count }
        var rows = counters.map { record in
            let count = calls.removeValue(forKey: [record.profile, record.value ?? ""])
            return ProfileRow(
                profile: record.profile, value: record.value, record: record,
                calls: stored == nil ? nil : count ?? 0)
        }
        for (name, count) in calls.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            rows.append(ProfileRow(profile: name[0], value: name[1].isEmpty ? nil : name[1], calls: count))
        }
        return rows
    }
}

private struct CounterPrinter {
    private let names: [Int32: String]
    private var results: ResultPrinter

    init(_ titles: [String], names: [Int32: String], json: Bool) {
        self.names = names
        results = ResultPrinter(titles + ["count", "by node"], json: json)
    }

    /// Prints a counter, with its `total` (nil if no node broadcast it) and its `counts` by node id.
    /// - Parameters:
    ///   - first: replaces the first cells of the table.
    ///   - further: members that only JSON has.
    mutating func print(
        _ columns: [(name: String, value: JSONValue)], _ total: Int?, _ counts: [Int32: Int],
        named first: [String] = [],
        further: [(name: String, value: JSONValue)] = []
    ) {
        let members = columns + ClusterRecord.counts(total, counts, names: names)
        results.print(first + members.dropFirst(first.count).map { Self.cell($0.value) }, .object(members + further))
    }

    private static func cell(_ value: JSONValue) -> String {
        let text =
            switch value {
            case .string(let text), .number(let text): text
            case .array(let values): values.compactMap(\.string).joined(separator: " ")
            case .object(let members): members.map { "\($0.name): \($0.value.text)" }.joined(separator: ", ")
            default: ""
            }
        return text.isEmpty ? "-" : text
    }

    mutating func finish() {
        results.finish()
        if results.count == 0 { Terminal.complain("no counters found") }
    }
}
