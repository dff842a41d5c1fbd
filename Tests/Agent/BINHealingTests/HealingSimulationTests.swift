import BINHealing
import BINSimulation
import Testing

@Suite struct HealingSimulationTests {
    @Test(arguments: 1...UInt64(30))
    func `no record and no caller is worse off with agents`(seed: UInt64) {
        let result = HealingScenario(seed: seed).run()
        #expect(result.failures + result.mishaps == [])
    }

    @Test(arguments: [HealingScenario.Shape.mixedReleases, .midRegistrar, .cache], 1...UInt64(12))
    func `the same holds for mixed releases and further kinds`(shape: HealingScenario.Shape, seed: UInt64) {
        var scenario = HealingScenario(seed: seed)
        scenario.shape = shape
        let result = scenario.run()
        #expect(result.failures + result.mishaps == [])
    }

    /// In these histories, an agent abandons the removal of a key after a gap.
    @Test(arguments: [316, 598] as [UInt64]) func `an abandoned removal leaves the log readable`(seed: UInt64) {
        var scenario = HealingScenario(seed: seed)
        scenario.shape = .cache
        #expect(scenario.run().failures == [])
    }

    /// These histories have rare orders of events, which the first seeds do not reach.
    @Test(
        arguments: [
            851, 4433, 4537, 5089, 5610, 6653, 7165, 7865, 9996, 11964, 15235, 17709, 18638, 18905, 19311, 19708,
            19974,
        ] as [UInt64])
    func `overlapping faults cause no false write`(seed: UInt64) {
        #expect(HealingScenario(seed: seed).run().failures == [])
    }

    /// In this history, a late packet brings the former contact of a phone to the server at which it has registered since.
    @Test func `a late packet leaves no phone with two contacts`() {
        #expect(HealingScenario(seed: 86).run().changed.worse == 0)
    }

    /// In these histories, a phone leaves or a gateway is switched off while an agent copies its former state to a serving server.
    @Test(arguments: [7153, 12245, 16585, 18380, 19595] as [UInt64])
    func `a copy that comes too late costs no live record`(seed: UInt64) {
        let result = HealingScenario(seed: seed).run()
        #expect(result.breaches == [])
        #expect(result.violations + result.missing == [])
    }

    @Test(arguments: HealingScenario.Shape.allCases, 1...UInt64(6))
    func `no write breaks a rule of the guard, whatever the users do`(shape: HealingScenario.Shape, seed: UInt64) {
        #expect(heedless(seed, shape).run().failures == [])
    }

    @Test(arguments: zip(HealingScenario.Falsehood.allCases, [Breach.Rule.takesAway, .travels, .displaces]))
    func `the audit finds the writes of agents with a wrong fact`(
        falsehood: HealingScenario.Falsehood, rule: Breach.Rule
    ) {
        let isFound = (1...UInt64(100)).contains { seed in
            var scenario = heedless(seed, .plain)
            scenario.falsehood = falsehood
            return scenario.run().breaches.contains { $0.rule == rule }
        }
        #expect(isFound)
    }

    @Test(
        arguments: [
            // A call goes on with requests after a former owner has logged its end.
            (91, .plain),
            // An older contact with the same URI is stored beside a later one.
            (157, .plain),
            // A call returns to a server between the guard's question and its removal.
            (194, .plain),
            // The owner has a contact for two more seconds.
            (287, .plain),
            // The packet of a call waits for a suspended agent, and a sync drops the call meanwhile.
            (19526, .plain),
            // The log has a later registration, which the owner has missed.
            (19969, .plain),
            // A late packet replaces the later registration just before the delete of the earlier one.
            (10241, .plain),
            // A phone refreshes a contact whose insert no log has, and the clocks of the servers differ.
            (8_002_196, .plain),
            // An update gives a twin the Call-ID of its successor, and a delete then removes only one of them.
            (11_001_793, .plain),
            // Two phones have one URI, and the agents do not know the matching mode.
            (208, .plain),
            (1063, .mixedReleases),
        ] as [(UInt64, HealingScenario.Shape)])
    func `rare events break no rule of the guard`(seed: UInt64, shape: HealingScenario.Shape) {
        #expect(heedless(seed, shape).run().failures == [])
    }

    @Test(
        arguments: [
            // The witness has another passage of the call with the same number.
            2787, 12060,
            // A phone leaves, returns and reboots while the owner's agent is suspended.
            4314,
            // A suspended witness reads an old registration.
            10034,
            // The other passage of an ended call is only in the log of a server that is cut off.
            7_002_700,
        ] as [UInt64])
    func `rare events break no rule of the guard with careful users, either`(seed: UInt64) {
        #expect(HealingScenario(seed: seed).run().breaches == [])
    }

    @Test(arguments: [900_292, 901_237] as [UInt64])
    func `a call that goes on after its logged end causes no endless snapshots`(seed: UInt64) {
        #expect(heedless(seed, .plain).run().failures == [])
    }

    @Test func `a write that waits for its witness outlasts a snapshot that could not judge it`() {
        var scenario = HealingScenario(seed: 897)
        scenario.shape = .mixedReleases
        #expect(scenario.run().failures == [])
    }

    private func heedless(_ seed: UInt64, _ shape: HealingScenario.Shape) -> HealingScenario {
        var scenario = HealingScenario(seed: seed)
        scenario.conduct = .heedless
        scenario.shape = shape
        return scenario
    }
}
