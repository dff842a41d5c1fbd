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

    /// In these, late packets remove a record before the logs show why, or while an agent is away.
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

    @Test func `a call that was lost just before a gap does not look ended`() {
        #expect(HealingScenario(seed: 37840).run() == [])
    }

    @Test func `a call ends although its end has hit a stale one with its id`() {
        #expect(HealingScenario(seed: 83564).run() == [])
    }

    @Test func `an agent that restarts after a boot still corrects the times of its changes`() {
        #expect(HealingScenario(seed: 2969).run() == [])
    }

    @Test(arguments: HealingScenario.Omission.allCases)
    func `the checks fail without a part of the design`(omission: HealingScenario.Omission) {
        #expect((1...UInt64(20)).contains { !HealingScenario(seed: $0, without: omission).run().isEmpty })
    }
}
