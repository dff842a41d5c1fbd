import ArgumentParser
import BINFormats
import BINWeb

struct StateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "state",
        abstract: "Read, change or follow the shared state of the gossip through a running member.",
        subcommands: [StateGetCommand.self, StateSetCommand.self, StateDeleteCommand.self, StateWatchCommand.self])
}

struct StateGetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "get",
        abstract: "Print keys and values.",
        discussion: """
            opensips-bin gossip state get --http 127.0.0.1:8081

            With --json each line is an object with node, key, value, status (that of the node) and lifetime (the \
            seconds that are left, or null). Bytes that are not text are {"hex": …}.

            Exit status: 0 printed, 1 the member does not answer, 2 wrong usage, 3 there is no such key.
            """)

    @Argument(help: "A key. Default: all keys.")
    var key: String?

    @Option(help: "Print only the state of this node.")
    var node: Int32?

    @OptionGroup var selection: SelectionArguments

    @OptionGroup var member: RunningMemberArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func run() async throws {
        let path = selection.target(GossipRoute.state, [("node", node.map { "\($0)" }), ("key", key)])
        let entries = try await member.client.object(path)["state"]?.array ?? []
        if key != nil, node != nil, !json {
            for entry in entries { Terminal.write(value: Array(entry.plain("value").utf8)) }
            if let mark = entries.first.flatMap(Self.mark) { Terminal.complain("the node is \(mark)") }
        } else {
            printTable(entries, ["node", "key", "value"], json: json) { entry in
                [
                    entry.plain("node") + (Self.mark(entry).map { " (\($0))" } ?? ""), entry.plain("key"),
                    entry.plain("value"),
                ]
            }
        }
        if entries.isEmpty {
            Terminal.complain("the key does not exist")
            throw ExitCode(3)
        }
    }

    private static func mark(_ entry: JSONValue) -> String? {
        ["down", "left"].contains(entry.plain("status")) ? "down" : nil
    }
}

struct StateSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Set a key in the state of a member. All other members receive it.",
        discussion: """
            opensips-bin gossip state set maintenance yes --http 127.0.0.1:8081

            A node can have 10,000 keys of at most 128 bytes, and 4 MiB in total. Prints nothing; with --json an object with \
            key and value.

            Exit status: 0 set, 1 the member does not answer or refuses the change, 2 wrong usage.
            """)

    @Argument(help: "The key.")
    var key: String

    @Argument(help: "The value.")
    var value: String

    @Option(help: "The seconds after which the key ends. Default: when the member does.")
    var lifetime: Int32?

    @OptionGroup var member: RunningMemberArguments

    @Flag(help: "Print the change as a JSON object.")
    var json = false

    func run() async throws {
        let answer = try await member.client.set(key, to: value, lifetime: lifetime)
        if answer != "ok" { Terminal.complain(answer) }
        if json { printChange(key, .string(value)) }
    }
}

struct StateDeleteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete",
        abstract: "Delete a key from the state of a member.",
        discussion: """
            opensips-bin gossip state delete maintenance --http 127.0.0.1:8081

            Prints nothing; with --json an object with key and value, which is null.

            Exit status: 0 deleted, or there was no such key, 1 the member does not answer, 2 wrong usage.
            """)

    @Argument(help: "The key.")
    var key: String

    @OptionGroup var member: RunningMemberArguments

    @Flag(help: "Print the change as a JSON object.")
    var json = false

    func run() async throws {
        try await member.client.set(key, to: nil)
        if json { printChange(key, .null) }
    }
}

private func printChange(_ key: String, _ value: JSONValue) {
    Terminal.write(JSONValue.object([("key", .string(key)), ("value", value)]).text + "\n")
}

struct StateWatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Print changes of the shared state when a member receives them, until interrupted.",
        discussion: """
            opensips-bin gossip state watch maintenance --http 127.0.0.1:8081

            With --json each line is an object with node, key and value, which is null if the key was deleted.

            Exit status: 0 ended by a signal or --count, 1 the member does not answer or ends, 2 wrong usage.
            """)

    @Argument(help: "A key. Default: all keys.")
    var key: String?

    @Option(help: "End after this number of changes.")
    var count: Int?

    @OptionGroup var member: RunningMemberArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func validate() throws {
        if let count, count < 1 { throw ValidationError("--count must be above 0") }
    }

    func run() async throws {
        do {
            try await interruptible {
                var remaining = count ?? .max
                let output = OutputBuffer()
                try await member.client.followEvents { event in
                    guard event["event"] == .string("state"), key == nil || event["key"]?.string == key else {
                        return true
                    }
                    if json {
                        let members = ["node", "key", "value"].map { (name: $0, value: event[$0] ?? .null) }
                        output.append(line: .object(members))
                    } else {
                        let value = event["value"] == .null ? "is deleted" : "= \(event.plain("value"))"
                        output.append(line: "node \(event.plain("node")): \(event.plain("key")) \(value)")
                    }
                    output.flush()
                    remaining -= 1
                    return remaining > 0 && !output.isClosed
                }
            }
        } catch is Interrupted {}
    }
}
