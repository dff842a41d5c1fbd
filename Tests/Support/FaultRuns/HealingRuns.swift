import BINSimulation

/// Plays histories of servers with agents that heal and without, and prints the figures of Guides/figures.md.
struct HealingRuns: Sendable {
    private let arguments: [String]

    init(_ arguments: some Sequence<String>) { self.arguments = Array(arguments) }

    private func named<Case: CaseIterable>(_: Case.Type) -> Case? {
        Case.allCases.first { arguments.contains("\($0)") }
    }

    private func scenario(_ seed: UInt64, _ conduct: HealingScenario.Conduct) -> HealingScenario {
        var scenario = HealingScenario(seed: seed)
        scenario.conduct = conduct
        scenario.shape = named(HealingScenario.Shape.self) ?? .plain
        scenario.falsehood = named(HealingScenario.Falsehood.self)
        return scenario
    }

    /// Returns whether all histories keep the rules.
    func run(_ count: UInt64) async -> Bool {
        let start = arguments.first { $0.hasPrefix("from=") }.flatMap { UInt64($0.dropFirst(5)) } ?? 1
        var passes = true
        for conduct in named(HealingScenario.Conduct.self).map({ [$0] }) ?? HealingScenario.Conduct.allCases {
            let results = await withTaskGroup { group in
                for first in start..<start + 16 {
                    group.addTask {
                        stride(from: first, to: start + count, by: 16).map { ($0, scenario($0, conduct).run()) }
                    }
                }
                return await group.reduce([], +).sorted { $0.0 < $1.0 }
            }
            for (seed, result) in results {
                if let text = result.breaches.first?.text ?? result.violations.first {
                    print("\(conduct) seed \(seed): \(text)")
                    passes = false
                } else if let text = result.errors.first {
                    print("\(conduct) seed \(seed), counted: \(text)")
                }
                for text in result.missing { print("\(conduct) seed \(seed), missing: \(text)") }
            }
            summarize(results.map(\.1), conduct)
        }
        return passes
    }

    private func summarize(_ results: [HealingScenario.Result], _ conduct: HealingScenario.Conduct) {
        func sum(_ figure: (HealingScenario.Result) -> Int) -> Int { results.map(figure).reduce(0, +) }
        let breaches = Breach.Rule.allCases.map { rule in sum { $0.breaches.count { $0.rule == rule } } }
        let wrong = (withAgents: sum(\.wrong.withAgents), alone: sum(\.wrong.alone))
        let share = Double(wrong.withAgents * 1000 / max(wrong.alone, 1)) / 1000
        print(
            """
            \(results.count) histories with \(conduct) users
              \(results.count { !$0.breaches.isEmpty }) broke a rule of the guard; writes against each rule: \(breaches)
              \(results.count { !$0.violations.isEmpty }) failed another check
              \(results.count { !($0.errors + $0.mishaps).isEmpty }) had an outcome that is worse than without agents
              wrong records: \(wrong.withAgents) with agents, \(wrong.alone) without (\(share))
              of these, wrong only with agents: \(sum(\.changed.worse)), only without: \(sum(\.changed.better))
              live calls and phones that are missing only with agents: \(sum(\.missing.count))
              ended calls and phones that stay only with agents: \(sum(\.lingering.count))
              calls that were hung up, billed by a timer or refused: \(sum(\.harmedCalls.withAgents)) with agents, \
            \(sum(\.harmedCalls.alone)) without
            """)
        let causes = results.reduce(into: [:]) { $0.merge($1.causes, uniquingKeysWith: +) }.sorted {
            $0.value > $1.value
        }
        print("  wrong records by cause: " + causes.map { "\($1) \($0)" }.joined(separator: ", "))
    }

    func tell(_ seed: UInt64) {
        var scenario = scenario(seed, named(HealingScenario.Conduct.self) ?? .careful)
        scenario.tellsStory = true
        let result = scenario.run()
        for line in result.story + result.failures + result.mishaps { print(line) }
    }
}
