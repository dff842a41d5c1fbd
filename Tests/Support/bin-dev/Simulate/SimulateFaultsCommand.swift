import ArgumentParser
import BINFormats
import BINSimulation

struct SimulateFaultsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "faults",
        abstract: "Run many small gossip clusters with random faults, and check the guarantees of the specification.",
        discussion: """
            Nodes join, leave, crash and lose their disks. Packets are lost, duplicated and late. Partitions cut one or both \
            directions, and clocks are wrong. After the last fault the cluster must recover.

            A run that breaks a rule prints its seed; --from SEED --runs 1 repeats it exactly.

            Exit status: 0; 3 a rule was broken.
            """)

    @Option(help: "The number of runs.")
    var runs: UInt64 = 2000

    @Option(help: "The seed of the first run. Each further run uses the next number.")
    var from: UInt64 = 1

    @Option(help: "The maximum number of nodes at the start of a run, 5 to 200.")
    var nodes = 50

    @Option(help: "The time during which faults occur, in simulated seconds.")
    var seconds: Int64 = 40

    @Option(help: "The number of parallel runs.")
    var jobs = 2

    @Flag(help: "Print one JSON object per run that breaks a rule, and one with the totals.")
    var json = false

    func validate() throws {
        guard (5...200).contains(nodes) else { throw ValidationError("--nodes must be 5 to 200") }
        guard (1...64).contains(jobs) else { throw ValidationError("--jobs must be 1 to 64") }
        guard runs > 0 else { throw ValidationError("--runs must be at least 1") }
    }

    func run() async throws {
        var totals = Totals()
        let last = from &+ runs
        await withTaskGroup(of: GossipScenario.Outcome.self) { group in
            var next = from
            func add() {
                guard next != last else { return }
                var scenario = GossipScenario(seed: next)
                scenario.nodes = 5...nodes
                scenario.faultSeconds = seconds
                next &+= 1
                group.addTask { [scenario] in scenario.run() }
            }
            for _ in 0..<jobs { add() }
            while let outcome = await group.next() {
                totals.add(outcome)
                if !outcome.violations.isEmpty { report(outcome) }
                if totals.runs % 10_000 == 0 { complain("\(totals.runs) runs") }
                add()
            }
        }
        print(json ? totals.json.text : totals.text)
        if totals.failures > 0 { throw ExitCode(3) }
    }

    private func report(_ outcome: GossipScenario.Outcome) {
        guard json else {
            print("seed \(outcome.seed): \(outcome.nodes) nodes, \(outcome.steps) steps, broken:")
            for violation in outcome.violations { print("  \(violation)") }
            return
        }
        let object: JSONValue = [
            "seed": .of(outcome.seed), "nodes": .of(outcome.nodes), "steps": .of(outcome.steps),
            "violations": .array(outcome.violations.map { .string($0) }),
        ]
        print(object.text)
    }
}

/// The combined results of many simulated runs.
private struct Totals {
    private(set) var runs = 0
    private(set) var failures = 0
    private var steps = 0
    private var acquisitions = 0
    /// The run that took the most rounds until all nodes had the same, correct state.
    private var slowestView = (rounds: 0, seed: UInt64(0))
    /// The run that took the most rounds until every flag had an owner.
    private var slowestOwner = (rounds: 0, seed: UInt64(0))
    private var rounds: [Int] = []

    mutating func add(_ outcome: GossipScenario.Outcome) {
        runs += 1
        steps += outcome.steps
        acquisitions += outcome.acquisitions
        if !outcome.violations.isEmpty { failures += 1 }
        rounds.append(outcome.rounds)
        if outcome.rounds > slowestView.rounds { slowestView = (outcome.rounds, outcome.seed) }
        if outcome.ownershipRounds > slowestOwner.rounds { slowestOwner = (outcome.ownershipRounds, outcome.seed) }
    }

    private var median: Int { rounds.sorted()[rounds.count / 2] }

    var json: JSONValue {
        [
            "runs": .of(runs), "failures": .of(failures), "steps": .of(steps), "acquisitions": .of(acquisitions),
            "roundsMedian": .of(median), "roundsMaximum": .of(slowestView.rounds),
            "roundsMaximumSeed": .of(slowestView.seed), "ownershipRoundsMaximum": .of(slowestOwner.rounds),
            "ownershipRoundsMaximumSeed": .of(slowestOwner.seed),
        ]
    }

    var text: String {
        """
        \(runs) runs, \(failures) broke a rule; \(steps) steps, \(acquisitions) changes of owners
        rounds until all views were right: median \(median), maximum \(slowestView.rounds) (seed \(slowestView.seed))
        rounds until all flags were owned: maximum \(slowestOwner.rounds) (seed \(slowestOwner.seed))
        """
    }
}
