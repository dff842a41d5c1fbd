import BINWire
import TestSupport
import Testing

@testable import SimulatedAgents

/// Plays scripts that a seed writes: two to five agents, several faults in a row, and phones and calls on both sides of each.
@Suite(.timeLimit(.minutes(30))) struct SeededTests {
    @Test(arguments: 1...UInt64(TestEffort.isLong ? 100 : 2))
    func `all copies agree, and are right, after random faults`(seed: UInt64) async throws {
        var writer = ScriptWriter(seed: seed)
        let script = writer.script()
        try await AgentCluster.run(writer.options) { try await Player.play(script, at: $0) }
    }
}

/// Writes a script whose right result is known: each record changes only at one server, which never loses it unseen.
private struct ScriptWriter {
    var options = SiteOptions()
    private var random: SeededRandom
    private var lines: [String] = []
    /// The phones and calls that exist, each with its server.
    private var live: [(name: String, node: Int32)] = []
    private var count = 0

    init(seed: UInt64) {
        random = SeededRandom(seed: seed)
        // Larger clusters take minutes.
        options.nodes = 1...Int32(2 + seed % (TestEffort.isLong ? 4 : 2))
        options.keepsTwins = random.happens(1, of: 2)
        options.showsConfiguration = random.happens(2, of: 3)
        options.allowsCapture = random.happens(2, of: 3)
        options.nodeTimeout = 5
    }

    private mutating func anyNode() -> Int32 { 1 + Int32(random.below(options.nodes.count)) }

    mutating func script() -> [String] {
        addTraffic(20)
        lines.append("agents")
        for _ in 0..<2 {
            addFault()
            lines += ["expect \(live.map(\.name).joined(separator: " ")) within 40", "agree"]
        }
        return lines
    }

    private mutating func addFault() {
        let node = anyNode()
        let length = "wait \(1 + random.below(20))"
        switch random.below(5) {
        case 0, 1: surround(["cut \(node)", "wait 1"], [length, "mend"])
        case 2: surround(["cut \(node)"], ["wait 2", "reset \(node) \(node % options.nodes.upperBound + 1)", "mend"])
        case 3: surround(["kill server \(node)", "wait 3"], [length, "start server \(node)"], without: node)
        default:
            let verbs = [("stop", "start"), ("kill", "start"), ("suspend", "resume")][random.below(3)]
            surround(["\(verbs.0) agent \(node)"], [length, "\(verbs.1) agent \(node)"])
        }
    }

    private mutating func surround(_ before: [String], _ after: [String], without absent: Int32? = nil) {
        lines += before
        addTraffic(8, without: absent)
        lines += after
    }

    private mutating func addTraffic(_ changes: Int, without absent: Int32? = nil) {
        var removals = 0
        for _ in 0..<changes {
            // Further removals could exceed the agents' limit, which only an operator lifts.
            if !live.isEmpty, removals < 2, random.happens(1, of: 3), case let index = random.below(live.count) {
                guard live[index].node != absent else { continue }
                let (name, node) = live.remove(at: index)
                removals += 1
                lines.append("\(name.hasPrefix("call") ? "end" : "unregister") \(name) at \(node)")
            } else if case let node = anyNode(), node != absent {
                count += 1
                let isCall = random.happens(1, of: 3)
                let name = isCall ? "call\(count)" : options.keepsTwins ? "user\(count / 2)-\(count)" : "user\(count)"
                live.append((name, node))
                lines.append("\(isCall ? "call" : "register") \(name) at \(node)")
            }
        }
    }
}
