import BINSimulation
import Testing

@Suite struct HealingSimulationTests {
    @Test(arguments: 1...UInt64(20))
    func `all servers end right, and no agent removes a live record`(seed: UInt64) {
        #expect(HealingScenario(seed: seed).run() == [])
    }

    @Test(arguments: HealingScenario.Omission.allCases)
    func `the checks fail without a part of the design`(omission: HealingScenario.Omission) {
        #expect((1...UInt64(20)).contains { !HealingScenario(seed: $0, without: omission).run().isEmpty })
    }
}
