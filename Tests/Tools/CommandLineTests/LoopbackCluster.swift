import TestSupport
import Testing

/// Addresses of cluster members on this machine. Members identify each other by address, so each test has its own
/// network.
struct LoopbackCluster {
    private let network = "127.\(Int.random(in: 64...95)).\(Int.random(in: 1...250))."
    private let first = Int.random(in: 1...60) * 4
    private let port = TestPort.next()

    /// Returns the host and port of member 1, 2 or 3.
    func address(_ member: Int) -> String { "\(network)\(first + member):\(port)" }

    /// Returns the arguments with which a command joins the cluster through member 1.
    func visitor(_ member: Int, _ release: String = "4.0") -> [String] {
        [
            "--from", "1=bin:\(address(1))", "--id", "\(member)", "--listen", "bin:\(address(member))", "--release",
            release,
        ]
    }

    /// Runs a command to its end without blocking a thread, because the members in the test need all threads.
    func output(_ arguments: [String]) async throws -> RunningTool {
        let tool = try RunningTool(arguments)
        #expect(try await tool.end() == 0, "\(tool.errors)")
        return tool
    }

    /// Starts member 1, through which others can join.
    func joined() async throws -> RunningTool {
        let tool = try RunningTool([
            "join", "--open", "--id", "1", "--listen", "bin:\(address(1))", "--release", "4.0", "--no-packets",
            "--json", "--log",
            "info",
        ])
        try await tool.addressesLogged()
        return tool
    }

    /// Sends packets as member `source` to member `target`.
    func send(_ what: [String], from source: Int, to target: Int) async throws {
        _ = try await output(sending(what, from: source, to: target))
    }

    /// Repeats counters until SIGTERM, as a server does. The words must need no quotes.
    ///
    /// A shell runs the loop, because on a busy machine a task of the test can wait longer than a counter lasts.
    func keepSending(_ counters: [[String]], from source: Int, to target: Int) throws -> RunningTool {
        let commands = counters.map { "\"$0\" " + sending($0, from: source, to: target).joined(separator: " ") }
        let loop = "trap 'exit 0' TERM; while \(commands.joined(separator: " && ")); do :; done; exit 1"
        return try RunningTool(["-c", loop, Tool.path], tool: "/bin/sh")
    }

    private func sending(_ what: [String], from source: Int, to target: Int) -> [String] {
        ["send"] + what + [
            "--to", "tcp:\(address(target))", "--as-member", "bin:\(address(source))", "--id", "\(source)",
            "--to-node", "\(target)", "--release", "4.0",
        ]
    }
}
