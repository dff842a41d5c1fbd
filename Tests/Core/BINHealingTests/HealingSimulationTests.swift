import BINHealing
import BINSimulation
import Testing

@Suite struct HealingSimulationTests {
    @Test(arguments: 1...UInt64(30))
    func `no record and no caller is worse off with agents`(seed: UInt64) {
        let result = HealingScenario(seed: seed).run()
        #expect(result.violations + result.mishaps == [])
    }

    @Test(arguments: zip(HealingRule.allCases, [23, 25, 3, 1, 31] as [UInt64]))
    func `a history fails without each of the five rules`(rule: HealingRule, seed: UInt64) {
        var scenario = HealingScenario(seed: seed)
        #expect(scenario.run().violations == [])
        scenario.ignoredRule = rule
        #expect(scenario.run().violations != [])
    }
}
