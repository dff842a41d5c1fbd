import BINHealing
import BINSimulation
import Testing

@Suite struct HealingSimulationTests {
    @Test(arguments: 1...UInt64(30))
    func `no record and no caller is worse off with agents`(seed: UInt64) {
        let result = HealingScenario(seed: seed).run()
        #expect(result.violations + result.mishaps == [])
    }

    @Test(arguments: [HealingScenario.Shape.mixedReleases, .midRegistrar, .cache], 1...UInt64(12))
    func `the same holds for mixed releases and further kinds`(shape: HealingScenario.Shape, seed: UInt64) {
        var scenario = HealingScenario(seed: seed)
        scenario.shape = shape
        let result = scenario.run()
        #expect(result.violations + result.mishaps == [])
    }

    /// In these histories, an agent abandons the removal of a key after a gap.
    @Test(arguments: [316, 598] as [UInt64]) func `an abandoned removal leaves the log readable`(seed: UInt64) {
        var scenario = HealingScenario(seed: seed)
        scenario.shape = .cache
        #expect(scenario.run().violations == [])
    }

    /// These histories have rare orders of events, which the first seeds do not reach.
    @Test(
        arguments: [
            851, 4433, 4537, 5089, 5610, 6653, 7153, 7165, 7865, 9996, 11964, 12245, 14290, 15235, 16585, 17709, 18380,
            18638, 18905, 19311, 19595, 19708, 19974,
        ] as [UInt64])
    func `overlapping faults cause no false write`(seed: UInt64) {
        #expect(HealingScenario(seed: seed).run().violations == [])
    }

    @Test(arguments: zip(HealingRule.allCases, [23, 25, 14, 2, 31] as [UInt64]))
    func `a history fails without each of the five rules`(rule: HealingRule, seed: UInt64) {
        var scenario = HealingScenario(seed: seed)
        #expect(scenario.run().violations == [])
        scenario.ignoredRule = rule
        #expect(scenario.run().violations != [])
    }
}
