import AgentProtocol
import ArgumentParser
import BINAgent
import BINFormats
import BINGossip
import BINProvisioning
import FoundationEssentials
import LibC
import ManagementProtocol
import NIOHTTP1
import Phrases

struct AgentKeysCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keys",
        abstract: "List the keys of all agents, or replace a key in three steps.",
        discussion: """
            opensips-bin agent keys
            sudo opensips-bin agent keys --add
            sudo opensips-bin agent keys --use 1f2e3d4c
            sudo opensips-bin agent keys --remove 9a8b7c6d

            An agent encrypts with its first key, and decrypts with any. Finish each step on all hosts before the next one. Each \
            step changes the key file of this host, and reloads its agent. \
            A step that comes too early is refused.

            With --json each line of the list is an agent, with node, alive and keys.

            Exit status: 0 done, 1 nothing is changed, or the agent does not answer, 2 wrong usage.
            """)

    @Flag(help: "Add a key: a new one, or those in the file of --key-file.")
    var add = false

    @Option(
        help: "With --add: a copy of the key file of the host that has made the new key, or - for the standard input.")
    var keyFile: String?

    @Option(help: ArgumentHelp("Encrypt with this key.", valueName: "fingerprint"))
    var use: String?

    @Option(help: ArgumentHelp("Remove this key.", valueName: "fingerprint"))
    var remove: String?

    @OptionGroup var agent: AgentArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func validate() throws {
        guard [add, use != nil, remove != nil].count(where: \.self) < 2 else {
            throw ValidationError("give only one of --add, --use and --remove, and finish that step on all hosts")
        }
        guard add || keyFile == nil else { throw ValidationError("--key-file needs --add") }
    }

    func run() async throws {
        guard add || use ?? remove != nil else { return try await list() }
        let file = WholeFile(try agent.settings().agent.keyFile ?? "\(Installation.folder)/\(Installation.keys)")
        let former = try Self.contents(of: file.path)
        _ = try KeyFile(path: file.path, contents: former).keys()
        var lines = Self.lines(in: former)
        let next = try change(&lines)
        let bytes = Array(lines.map { $0 + "\n" }.joined().utf8)
        let keys = try KeyFile(path: file.path, contents: bytes).keys()
        let control = try await AgentControl(agent)
        // Without a reload, nothing would refuse the file, and the next start would use it.
        if !add, control == nil, let reason = await conflict(of: KeyRing(keys.fingerprints)) {
            throw CommandFailure("the new keys are refused, because \(reason); nothing is changed")
        }
        do { try file.replace(with: bytes) } catch { throw CommandFailure("cannot write \(file.path): \(error)") }
        if let control {
            do { _ = try await control.reload() } catch {
                try? file.replace(with: former)
                throw error
            }
        } else {
            Terminal.complain("no agent runs on this machine, so none was reloaded")
        }
        Terminal.write(
            "This host has the keys \(lines.compactMap(Self.fingerprint).listed), and encrypts with the first.\n\(next)"
        )
    }

    /// Returns why these keys do not fit those of the running agents; nil if they do, or no agent answers.
    private func conflict(of ring: KeyRing) async -> String? {
        var rings: [Int32: KeyRing] = [:]
        for node in (try? await agent.client().object(.listKeys))?["nodes"]?.array ?? [] {
            guard node["alive"] == .bool(true), let id = node["node"]?.int32 else { continue }
            rings[id] = KeyRing((node["keys"]?.array ?? []).compactMap(\.string))
        }
        return ring.conflict(with: rings)
    }

    private func list() async throws {
        let nodes = try await agent.client().object(.listKeys)["nodes"]?.array ?? []
        printTable(nodes, ["node", "agent", "encrypts with", "also accepts"], json: json) { node in
            let keys = (node["keys"]?.array ?? []).compactMap(\.string)
            return [
                node.plain("node"), node["alive"] == .bool(true) ? "heard" : "not heard", keys.first ?? "",
                keys.dropFirst().joined(separator: ", "),
            ]
        }
    }

    /// Returns the content of a key file, or of the standard input for `-`.
    static func contents(of path: String) throws -> [UInt8] {
        do throws(SystemError) { return try WholeFile(path == "-" ? "/dev/stdin" : path).contents(upTo: 1 << 20) } catch
        {
            throw CommandFailure("cannot read \(path): \(error)" + (error.code == EACCES ? "; run this with sudo" : ""))
        }
    }

    private static func lines(in bytes: [UInt8]) -> [String] {
        (String(bytes: bytes, encoding: .utf8) ?? "").split(whereSeparator: \.isNewline).map(String.init)
    }

    /// Returns nil for a comment.
    private static func fingerprint(of line: String) -> String? { (try? GossipKeys(parsing: line))?.fingerprints.first }

    /// Changes the lines of the key file, and returns the text about the next step.
    private func change(_ lines: inout [String]) throws -> String {
        let (known, command) = (lines.compactMap(Self.fingerprint), "    sudo opensips-bin agent keys")
        if add {
            let given = try keyFile.map { path in
                let bytes = try Self.contents(of: path)
                _ = try KeyFile(path: path, contents: bytes).keys()
                return Self.lines(in: bytes)
            }
            let new = given ?? [newSecret(bytes: 32)]
            lines += new.filter { Self.fingerprint(of: $0).map(known.contains) == false }
            let copy = "Copy the key file to each other host, and run there:\n\(command) --add --key-file COPY\n"
            let latest = new.compactMap(Self.fingerprint).last ?? ""
            return (given == nil ? copy : "")
                + "When all hosts have the key, run on each:\n\(command) --use \(latest)\n"
        }
        let name = (use ?? remove ?? "").lowercased()
        guard let index = lines.firstIndex(where: { Self.fingerprint(of: $0) == name }) else {
            if remove != nil, name.count == 8 { return "" }
            throw CommandFailure("this host has no key \(name.prefix(20)), but \(known.listed)")
        }
        guard use != nil else {
            guard known.first != name else {
                throw CommandFailure("this host encrypts with \(name); --use another key first")
            }
            lines.removeAll { Self.fingerprint(of: $0) == name }
            return ""
        }
        let first = lines.firstIndex { Self.fingerprint(of: $0) != nil } ?? 0
        lines.insert(lines.remove(at: index), at: first)
        let old = known.filter { $0 != name }.map { "\(command) --remove \($0)\n" }
        return old.isEmpty ? "" : "When all hosts use it, run on each:\n" + old.joined()
    }
}
