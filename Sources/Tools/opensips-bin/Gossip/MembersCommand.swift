import ArgumentParser
import BINFormats
import BINWeb

struct MembersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members",
        abstract: "Print all members of the gossip, as far as a running member knows them.",
        discussion: """
            opensips-bin gossip members --http 127.0.0.1:8081

            With --json each line is an object with node, status (alive, suspected, down, left), url, site, rack, groups, generation, \
            incarnation, version, phi, self and observed. phi says how unlikely the present silence of the node is; it is null if \
            this member does not watch the node. observed is true for an OpenSIPS server that members see through the clusterer; \
            by lists these members.

            Exit status: 0 printed, 1 the member does not answer, 2 wrong usage.
            """)

    @OptionGroup var selection: SelectionArguments

    @OptionGroup var member: RunningMemberArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func run() async throws {
        let members = try await member.client.object(selection.target(GossipRoute.members))["members"]?.array ?? []
        let hasGroups = members.contains { $0["groups"]?.array?.isEmpty == false }
        let titles = ["node", "status", "url", "site", "version", "phi"] + (hasGroups ? ["groups"] : [])
        printTable(members, titles, json: json) { member in
            [
                member.plain("node") + (member["self"] == .bool(true) ? " (asked)" : ""),
                member.plain("status") + (member["observed"] == .bool(true) ? ", observed" : ""),
            ] + ["url", "site", "version", "phi"].map { member.plain($0) }
                + (hasGroups ? [(member["groups"]?.array ?? []).compactMap(\.string).joined(separator: ", ")] : [])
        }
    }
}

struct OwnersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "owners",
        abstract: "Print the owners of all flags, as far as a running member knows them.",
        discussion: """
            opensips-bin gossip owners --http 127.0.0.1:8081

            With --json each line is an object with flag, policy, preferred (node ids), owner (null if there is none) and fence (the \
            fencing number as a string of digits).

            Exit status: 0 printed, 1 the member does not answer, 2 wrong usage, 3 a flag has no owner.
            """)

    @OptionGroup var member: RunningMemberArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func run() async throws {
        let flags = try await member.client.object(GossipRoute.owners)["flags"]?.array ?? []
        if flags.isEmpty, !json {
            Terminal.complain("the member has no flags")
        } else {
            printTable(flags, ["flag", "owner", "policy", "fencing number"], json: json) { flag in
                let owner = flag["owner"] == .null ? "none" : flag.plain("owner")
                return [flag.plain("flag"), owner, flag.plain("policy"), flag.plain("fence")]
            }
        }
        if flags.contains(where: { $0["owner"] == .null }) { throw ExitCode(3) }
    }
}

struct RunningMemberArguments: ParsableArguments {
    @Option(name: .customLong("http"), help: "The HTTP address of the running member: the value of its option --http.")
    var address = GossipClient.defaultAddress

    @Option(help: "The timeout for an answer, in seconds.")
    var timeout = 5

    @Option(help: "A file with the token of the agent or failover process.")
    var tokenFile: String?

    func validate() throws {
        guard timeout > 0 else { throw ValidationError("--timeout must be above 0") }
    }

    var client: GossipClient {
        get throws { try GossipClient(HTTPCall(service: address, timeout: .seconds(timeout)), tokenFile: tokenFile) }
    }
}

/// The options that limit a question to some members.
struct SelectionArguments: ParsableArguments {
    @Option(help: "Only the members of this site.")
    var site: String?

    @Option(help: "Only the members of this group.")
    var group: String?

    /// Returns a path with a query.
    func target(_ path: String, _ others: [(name: String, value: String?)] = []) -> String {
        let query = (others + [("site", site), ("group", group)]).compactMap { name, value in
            value.map { "\(name)=\(RequestTarget.encode($0))" }
        }
        return path + (query.isEmpty ? "" : "?" + query.joined(separator: "&"))
    }
}

func printTable(_ objects: [JSONValue], _ titles: [String], json: Bool, row: (JSONValue) -> [String]) {
    var printer = ResultPrinter(titles, json: json)
    for object in objects { printer.print(row(object), object) }
    printer.finish()
}

extension JSONValue {
    /// Returns the value of a key as text without quotes; empty if the value is null or missing.
    func plain(_ name: String) -> String {
        switch self[name] {
        case .string(let text)?: text
        case .number(let digits)?: digits
        case .null?, nil: ""
        case let value?: value.text
        }
    }
}
