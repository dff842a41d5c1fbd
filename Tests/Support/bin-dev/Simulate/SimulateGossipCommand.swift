import ArgumentParser
import BINFormats
import BINGossip
import BINSimulation

struct SimulateGossipCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "gossip",
        abstract: "Measure the gossip of one large cluster.",
        discussion: """
            Measures a quiet cluster for 20 seconds. Then nodes change values, nodes crash, and a part of the cluster is cut \
            off for a minute. A run with the same seed repeats exactly.

            spreadMilliseconds: until every node has a changed value. healRounds: until every node sees all others after the \
            cut. detectionSeconds: from a crash until another node reports it, over all pairs of nodes. falsePositives: how often \
            a reachable node was reported as down.

            Exit status: 0; 3 a rule was broken (violations).
            """)

    @Option(help: "The number of nodes, 2 to 20000.")
    var nodes = 1000

    @Option(help: "The seed of the random numbers.")
    var seed: UInt64 = 1

    @Option(help: "The fraction of datagrams to lose, 0 to 0.9.")
    var loss = 0.0

    @Option(help: "The number of nodes that crash.")
    var crash = 0

    @Option(help: "The fraction of the nodes to cut off for a minute, 0 to 1.")
    var partition = 0.0

    @Flag(help: "Print one JSON object.")
    var json = false

    func validate() throws {
        guard (2...20_000).contains(nodes) else { throw ValidationError("--nodes must be 2 to 20000") }
        guard (0...0.9).contains(loss) else { throw ValidationError("--loss must be 0 to 0.9") }
        guard (0..<nodes).contains(crash) else { throw ValidationError("--crash must be less than --nodes") }
        guard (0...1).contains(partition) else { throw ValidationError("--partition must be 0 to 1") }
    }

    func run() throws {
        var scale = GossipScale()
        (scale.nodes, scale.seed, scale.loss) = (nodes, seed, loss)
        (scale.crashes, scale.partition) = (crash, partition)
        let result = scale.run()
        print(json ? result.json().text : result.text)
        if !result.violations.isEmpty { throw ExitCode(3) }
    }
}

extension GossipScale.Result {
    /// - Parameter mesh: the results for a cluster in which every node pings every other, for comparison.
    func json(mesh: MeshPinging.Result? = nil) -> JSONValue {
        func times(_ times: (median: Double, maximum: Double)) -> JSONValue {
            ["median": .rounded(times.median), "maximum": .rounded(times.maximum)]
        }
        let spreadRounds = spread.map { Duration.milliseconds($0.maximum) / GossipTiming().interval }
        var members: [(name: String, value: JSONValue)] = [
            ("rounds", .rounded(healRounds ?? spreadRounds)), ("spreadRounds", .rounded(spreadRounds)),
            ("spreadMilliseconds", spread.map(times) ?? .null),
            ("healRounds", .rounded(healRounds)), ("bytesPerNodeSecond", .rounded(bytesPerNodeSecond)),
            ("bytesOfBusiestNodeSecond", .rounded(bytesOfBusiestNodeSecond)),
            ("detectionSeconds", detection.map(times) ?? .null), ("falsePositives", .of(falsePositives)),
            ("violations", .array(violations.map { .string($0) })), ("nodes", .of(nodes)), ("loss", .rounded(loss)),
            ("seed", .of(seed)),
        ]
        if let mesh {
            members.append(
                (
                    "mesh",
                    [
                        "bytesPerNodeSecond": .rounded(mesh.bytesPerNodeSecond),
                        "detectionSeconds": times(mesh.detection), "falsePositives": .rounded(mesh.falsePositives),
                    ]
                ))
        }
        return .object(members)
    }

    var text: String {
        var lines = ["\(nodes) nodes, loss \(rounded(loss)), seed \(seed)"]
        if let (median, maximum) = spread {
            lines.append(
                "  ms until all nodes had a change      median \(rounded(median)), maximum \(rounded(maximum))")
        }
        if let healRounds { lines.append("  rounds until a partition healed      \(rounded(healRounds))") }
        lines.append(
            "  bytes per node and second            \(rounded(bytesPerNodeSecond))"
                + " (busiest node \(rounded(bytesOfBusiestNodeSecond)))")
        if let (median, maximum) = detection {
            lines.append(
                "  seconds until a crash was detected   median \(rounded(median)), maximum \(rounded(maximum))")
        }
        lines.append("  live nodes reported as down          \(falsePositives)")
        return (lines + violations.map { "  broken: \($0)" }).joined(separator: "\n")
    }
}

/// Returns a number with at most two decimals.
func rounded(_ value: Double) -> String {
    let hundredths = (value * 100).rounded()
    return hundredths.truncatingRemainder(dividingBy: 100) == 0
        ? "\(Int64(hundredths / 100))" : "\(hundredths / 100)"
}

extension JSONValue {
    /// Returns a JSON number with at most two decimals; null for nil.
    static func rounded(_ value: Double?) -> JSONValue { value.map { .number(bin_dev.rounded($0)) } ?? .null }
}
