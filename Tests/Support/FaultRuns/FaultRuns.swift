import BINSimulation
import LibC

/// Runs simulated clusters with faults, and ends with an error if one breaks a rule.
///
///     fault-runs 2000            whole gossip clusters
///     fault-runs leases 1000000  only the leases of one flag; each second run has slow disks or distant nodes
///     fault-runs voters 1000000  the same, while the voters change
///     fault-runs healing 20000   histories of servers, each with agents that heal and without
///     fault-runs healing cache 2000  the same with a cache; `HealingScenario.Shape` has the other shapes
///     fault-runs healing heedless from=5001 2000  only with careful or heedless users, and from another seed on
///     fault-runs healing noLinkIsDisabled 100  with agents that get a wrong fact, so that they break a rule
///     fault-runs story heedless 17  all that happens in one of these histories
///     fault-runs agents 128      one split among that many agents, and their traffic
///
/// `make test-long` builds this program with optimization, which would take many minutes for `bin-dev`. `bin-dev simulate
/// faults` prints more and repeats single runs.
@main enum FaultRuns {
    static func main() async {
        let arguments = CommandLine.arguments.dropFirst()
        if arguments.first == "agents" { return measureAgents(arguments.compactMap { Int($0) }) }
        let runs = arguments.last.flatMap { UInt64($0) } ?? 2000
        if arguments.first == "healing" { exit(await HealingRuns(arguments).run(runs) ? 0 : 1) }
        if arguments.first == "story" { return HealingRuns(arguments).tell(runs) }
        let changesVoters = arguments.first == "voters"
        let runsLeases = arguments.first == "leases" || changesVoters
        // Short runs are grouped, because a task costs more than one of them.
        let batch: UInt64 = runsLeases ? 500 : 1
        var starts = stride(from: 1, through: runs, by: UInt64.Stride(batch)).makeIterator()
        var broken = 0
        await withTaskGroup(of: [String].self) { group in
            func startNext() {
                guard let start = starts.next() else { return }
                group.addTask {
                    (start...min(runs, start + batch - 1)).compactMap { seed in
                        let violations =
                            runsLeases
                            ? LeaseScenario(seed: seed, changesVoters: changesVoters, isSlow: seed % 2 == 0).run()
                            : GossipScenario(seed: seed).run().violations
                        return violations.isEmpty ? nil : "seed \(seed): \(violations.joined(separator: "; "))"
                    }
                }
            }
            for _ in 0..<4 { startNext() }
            while let failures = await group.next() {
                for failure in failures.prefix(20) { print(failure) }
                broken += failures.count
                startNext()
            }
        }
        print("\(runs) runs, \(broken) broke a rule")
        if broken > 0 { exit(1) }
    }

    private static func measureAgents(_ sizes: [Int]) {
        for nodes in sizes {
            var scale = AgentScale(nodes: nodes)
            let result = scale.run()
            let rest = result.atRest
            print(
                """
                \(nodes) agents, bytes of each: \(result.bytesPerChange) per change; per second \(rest.ledgers) for logs, \
                \(rest.reports) for reports and \(rest.comparisons) for comparisons
                """)
            print(result.healing.map { "a split heals within \($0) s" } ?? "a split does not heal")
            if result.healing == nil { exit(1) }
        }
    }
}
