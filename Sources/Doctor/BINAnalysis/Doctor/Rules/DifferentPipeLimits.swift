import BINMessages
import Phrases

extension DiagnosticRule {
    static let differentPipeLimits: Self = Self(
        "different-pipe-limits", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        needsRestart: true,
        explanation: """
            Nodes have different limits for one pipe. Each node adds up all nodes' calls, but compares the sum with \
            its own limit.

            The node with the lower limit refuses calls that other nodes would take.

            Use the same limit for the pipe on every node.
            """
    ) { cluster in
        var wrong: [Int32: [(pipe: String, own: ObservedCluster.PipeLimit, usual: Int32)]] = [:]
        for (pipe, limits) in cluster.pipes.sorted(by: { $0.key < $1.key }) {
            // Old reports are of nodes that stopped or no longer use the pipe. New limits may still be on their way.
            let current = limits.filter {
                cluster.end.seconds(since: $0.value.lastReport) < 10
                    && $0.value.lastReport.seconds(since: $0.value.since) > 2
            }
            let nodes = Dictionary(grouping: current.keys, by: { current[$0]?.limit ?? 0 })
            guard nodes.count > 1 else { continue }
            // Of as many nodes with each limit, the one with the highest id counts as wrong.
            let usual =
                nodes.max { left, right in
                    (left.value.count, -Int64(left.value.max() ?? 0)) < (
                        right.value.count, -Int64(right.value.max() ?? 0)
                    )
                }?.key ?? 0
            for (node, limit) in current where limit.limit != usual {
                wrong[node, default: []].append((pipe, limit, usual))
            }
        }
        return wrong.sorted { $0.key < $1.key }.map { node, pipes in
            let first = pipes[0]
            let names = pipes.map { "\($0.pipe) (\($0.own.limit) instead of \($0.usual))" }
            return Finding(
                .differentPipeLimits, .warning, Finding.Place(node: node, capability: CapabilityName.pipes),
                since: pipes.map(\.own.since).min(),
                summary:
                    "\(cluster.name(node).capitalizedFirst) has another limit for "
                    + "\(pipes.count == 1 ? "the pipe" : "pipes") \(names.listed(atMost: 3)).",
                effect: first.own.limit < first.usual
                    ? "\(cluster.name(node).capitalizedFirst) refuses calls that the other nodes would take."
                    : "\(cluster.name(node).capitalizedFirst) takes calls that the other nodes would refuse.",
                evidence: (cluster.pipes[first.pipe] ?? [:]).sorted { $0.key < $1.key }.prefix(6).map {
                    Finding.Evidence(
                        $0.value.lastReport, nil,
                        "\(cluster.name($0.key)) reports the limit \($0.value.limit) for \(first.pipe)")
                },
                remedy:
                    "Use the same limit for the pipe in the script of every node, and restart \(cluster.name(node)):",
                commands: ["rl_check(\((first.pipe + "/b").debugDescription), \(first.usual), \"TAILDROP\")"])
        }
    }
}
