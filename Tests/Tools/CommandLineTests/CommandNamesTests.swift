import Foundation
import Testing

/// A command as `--experimental-dump-help` describes it.
private struct CommandDefinition: Decodable {
    struct Argument: Decodable {
        struct Name: Decodable {
            var kind: String
            var name: String
        }

        var kind: String
        var names: [Name]?
        var valueName: String?
        var abstract: String?
        var shouldDisplay: Bool

        var longNames: [String] { (names ?? []).filter { $0.kind == "long" }.map(\.name) }
    }

    private struct Dump: Decodable { var command: CommandDefinition }

    var commandName: String
    var shouldDisplay: Bool
    var arguments: [Argument]?
    var subcommands: [CommandDefinition]?

    /// Returns all commands without subcommands, each with its full name and the arguments that its help shows.
    static func all() async throws -> [(name: String, arguments: [Argument])] {
        let dump = try await Tool.run(["--experimental-dump-help"]).output
        return try JSONDecoder().decode(Dump.self, from: Data(dump.utf8)).command.leaves([])
    }

    private func leaves(_ parents: [String]) -> [(name: String, arguments: [Argument])] {
        let name = parents + [commandName]
        let commands = (subcommands ?? []).filter { $0.commandName != "help" && $0.shouldDisplay }
        guard commands.isEmpty else { return commands.flatMap { $0.leaves(name) } }
        return [(name.dropFirst().joined(separator: " "), (arguments ?? []).filter(\.shouldDisplay))]
    }
}

@Suite struct CommandNamesTests {
    /// These commands write files, send packets or serve a page, and print no results.
    private let silent = [
        "console", "convert", "record", "replay", "send lines", "send contact", "send profile", "send pipe",
        "failover move", "failover drain", "failover resume", "failover fence", "agent fence", "agent resume",
        "agent forget", "agent validate", "agent reload", "agent notify", "agent report",
        "failover pause", "failover alone", "agent unlink", "agent add-node", "silence",
    ]

    @Test func `every command that prints results has --json`() async throws {
        let commands = try await CommandDefinition.all()
        #expect(commands.count > 30)
        for (name, arguments) in commands {
            let hasJSON = arguments.contains { $0.longNames == ["json"] }
            #expect(hasJSON != silent.contains(name), "\(name)")
        }
    }

    @Test func `an option with the same name means the same everywhere`() async throws {
        var kinds: [String: String] = [:]
        for (command, arguments) in try await CommandDefinition.all() {
            for argument in arguments {
                // Both --restore bring back records that no server has. That of the mirror was released without a value.
                for name in argument.longNames where (command, name) != ("mirror", "restore") {
                    let kind = "\(argument.kind) \(argument.valueName ?? "")"
                    #expect(kinds[name] == nil || kinds[name] == kind, "--\(name) of \(command)")
                    kinds[name] = kind
                }
            }
        }
        #expect(kinds["from"] == "option id=url" && kinds["config"] == "option cluster-file")
    }

    @Test func `a thing has one name everywhere`() async throws {
        // The second name is the right one.
        let others = [
            "node-id": "id", "own-id": "id", "callid": "call-id", "neighbour": "from", "neighbor": "from",
            "provision": "config", "capture": "the positional argument", "file": "the positional argument",
            "connect-timeout": "timeout", "addr": "listen",
        ]
        for (command, arguments) in try await CommandDefinition.all() {
            for argument in arguments {
                #expect(argument.longNames.count <= 1, "\(command): \(argument.longNames)")
                for name in argument.longNames {
                    #expect(others[name] == nil, "\(command): write \(others[name] ?? "") instead of --\(name)")
                }
                if argument.kind == "positional", argument.abstract?.lowercased().contains("capture") == true {
                    #expect(argument.valueName == "capture", "\(command)")
                }
            }
        }
    }

    @Test func `the examples of a help can be copied`() async throws {
        func discussions(in command: [String: Any]) -> [String] {
            let below = command["subcommands"] as? [[String: Any]] ?? []
            return [command["discussion"] as? String ?? ""] + below.flatMap(discussions)
        }
        let dump = try await Tool.run(["--experimental-dump-help"]).output
        let root = try #require(try JSONSerialization.jsonObject(with: Data(dump.utf8)) as? [String: Any])
        let lines = discussions(in: root["command"] as? [String: Any] ?? [:]).flatMap { $0.split(separator: "\n") }
        let examples = lines.filter { ["  ", "opensips-bin ", "sudo ", "tcpdump "].contains(where: $0.hasPrefix) }
        // The argument parser wraps longer lines.
        #expect(examples.count > 50 && examples.filter { $0.count >= 80 } == [])
        #expect(try await Tool.run(["help", "contact"]).status == 2)
    }

    @Test func `a similar option is suggested`() async throws {
        #expect(try await Tool.run(["contacts", "--jsno"]).errors.contains("Did you mean '--json'?"))
    }
}
