import BINSimulation
import Testing

@Suite struct HealingSimulationTests {
    @Test(arguments: 1...UInt64(20))
    func `all servers end right, and no agent removes a live record`(seed: UInt64) {
        #expect(HealingScenario(seed: seed).run() == [])
    }

    /// In these, a late packet or a wrong clock makes an older contact look like a twin to keep, or like the newer one.
    @Test(arguments: [567, 1165, 1964, 2711, 4188, 4363] as [UInt64])
    func `histories with misleading signs heal`(seed: UInt64) { #expect(HealingScenario(seed: seed).run() == []) }

    @Test(arguments: HealingScenario.Omission.allCases)
    func `the checks fail without a part of the design`(omission: HealingScenario.Omission) {
        #expect((1...UInt64(20)).contains { !HealingScenario(seed: $0, without: omission).run().isEmpty })
    }
}
