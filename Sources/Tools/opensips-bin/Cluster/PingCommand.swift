import ArgumentParser
import BINCluster
import BINFormats
import BINNode

struct PingCommand: Joining, JoinsBriefly {
    static let configuration = CommandConfiguration(
        commandName: "ping",
        abstract: "Ping a node as a member of its cluster.",
        discussion: """
            opensips-bin ping --from 1=bin:127.0.0.1:5555 --id 10 \\
                --listen bin:127.0.0.2:5599 --release 4.0 --count 5

            Exit status: 0 every PING was answered, 1 the node could not be reached, 2 wrong usage, 3 an answer is missing.
            """)

    @OptionGroup var membership: MembershipArguments

    @OptionGroup(title: "Instead of --from") var servers: ServerArguments

    static let joinStyle = JoinStyle.always

    @OptionGroup var waiting: TimeoutArguments

    @Option(help: "The number of PINGs, sent one per second.")
    var count = 4

    @Flag(help: "Print one JSON object per PING: node, sequence, and milliseconds (null without an answer).")
    var json = false

    func validate() throws {
        if !awaitsNodes { _ = try session.target() }
        guard count > 0 else { throw ValidationError("--count must be a number above 0") }
    }

    func run() async throws {
        let target = try session.target()
        let timeout = Duration.seconds(session.timeout)
        let configuration = try await session.configuration(knowing: target)
        let missing = try await interruptible {
            try await ClusterSession(configuration).run { node in
                do throws(SessionError) {
                    try await node.reach(target, directly: true, within: timeout)
                } catch {
                    let hop = await node.snapshot.nodes.first { $0.node == target }?.nextHop
                    guard case .notReached = error, let hop, hop != target else { throw error }
                    throw CommandFailure(
                        "node \(target) is reachable only through node \(hop), but PINGs are not forwarded")
                }
                var missing = 0
                for sequence in 1...count {
                    if sequence > 1 { try await Task.sleep(for: .seconds(1)) }
                    let time = try? await node.ping(target)
                    if time == nil { missing += 1 }
                    Self.print(target, sequence, time, json)
                }
                return missing
            }
        }
        if missing > 0 { throw ExitCode(3) }
    }

    private static func print(_ node: Int32, _ sequence: Int, _ time: Duration?, _ json: Bool) {
        let microseconds = time.map { Int(($0 / .microseconds(1)).rounded()) }
        let milliseconds = microseconds.map { "\($0 / 1000).\(String($0 % 1000 + 1000).dropFirst())" }
        let object: JSONValue = [
            "node": .of(node), "sequence": .of(sequence), "milliseconds": milliseconds.map { .number($0) } ?? .null,
        ]
        Terminal.write((json ? object.text : "node \(node): \(milliseconds.map { "\($0) ms" } ?? "no answer")") + "\n")
    }
}
