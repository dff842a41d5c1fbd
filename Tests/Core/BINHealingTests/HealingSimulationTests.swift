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

    /// In these, late packets arrive before the logs, or a gap in a log seems to explain what they have done.
    @Test(arguments: [103, 2429, 3194, 21976] as [UInt64])
    func `histories with late packets beside a gap heal`(seed: UInt64) {
        #expect(HealingScenario(seed: seed).run() == [])
    }

    @Test(arguments: [5190, 7332] as [UInt64])
    func `a contact that only a sync has shown replaces no later form, whatever its clock`(seed: UInt64) {
        #expect(HealingScenario(seed: seed).run() == [])
    }

    @Test(arguments: [4039, 19481] as [UInt64])
    func `a removal with an outdated CSeq reaches all servers`(seed: UInt64) {
        #expect(HealingScenario(seed: seed).run() == [])
    }

    @Test(arguments: [16355, 26125] as [UInt64])
    func `a doubled contact is found although it keeps changing`(seed: UInt64) {
        #expect(HealingScenario(seed: seed).run() == [])
    }

    @Test func `an agent that restarts after a boot still corrects the times of its changes`() {
        #expect(HealingScenario(seed: 2969).run() == [])
    }

    @Test(arguments: HealingScenario.Omission.allCases)
    func `the checks fail without a part of the design`(omission: HealingScenario.Omission) {
        #expect((1...UInt64(20)).contains { !HealingScenario(seed: $0, without: omission).run().isEmpty })
    }
}
