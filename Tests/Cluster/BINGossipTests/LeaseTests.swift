import BINMessages
import BINSimulation
import BINWire
import Testing

@testable import BINGossip

@Suite struct LeaseTests {
    /// `make test-long` checks many more seeds, in an optimized build. In the last five, voters kept promises that had
    /// been returned, or that were made to late or outbid requests.
    @Test func `leases: in random runs, there are never two owners, and soon one`() {
        for seed in Array(1...500) + [334_160, 385_946, 808_479, 381_058, 62_341] {
            #expect(LeaseScenario(seed: UInt64(seed)).run() == [], "seed \(seed)")
        }
    }

    /// In the last two, a node returns to its former list before it has voted under the new one.
    @Test func `leases: while the voters change, there are never two owners`() {
        for seed in Array(1...UInt64(150)) + [739_126, 941_325] {
            #expect(LeaseScenario(seed: seed, changesVoters: true).run() == [], "seed \(seed)")
        }
    }

    @Test(arguments: [false, true])
    func `leases: with slow disks and distant nodes, an election ends`(changesVoters: Bool) {
        for seed in 1...UInt64(40) {
            #expect(LeaseScenario(seed: seed, changesVoters: changesVoters, isSlow: true).run() == [], "seed \(seed)")
        }
    }

    @Test func `a failed candidacy names the voters, and a late answer lengthens the next one`() throws {
        var voter = Voter()
        voter.tick()
        let first = voter.state.sequence
        voter.answer(.notReady, to: first, from: 2)
        voter.seconds += 1
        voter.tick()
        #expect(voter.state.setback?.reason == "node 1 did not answer, and node 2 did not vote yet after a first start")
        voter.seconds += 3
        voter.answer(.granted, to: first, from: 1)
        #expect(voter.state.owned(at: voter.now) == nil, "that vote was returned")
        voter.tick()
        let second = voter.state.sequence
        for _ in 0..<4 {
            voter.seconds += 1
            voter.tick()
        }
        voter.answer(.granted, to: second, from: 1)
        #expect(voter.state.owned(at: voter.now) != nil)
        voter.seconds += 5
        #expect(voter.state.owned(at: voter.now) == nil, "the lease counts from the request that was granted")
        voter.tick()
        #expect(voter.state.setback?.wasOwner == true && voter.state.setback?.cause == .paused)
    }

    /// A voter of the flag `vip`, whose clock is set by the test.
    private struct Voter {
        var state: FlagState
        var random = SeededRandom(seed: 1)
        var seconds: Int64 = 100
        var sequence: Int32 = 0

        init(remembers: Bool = true) {
            state = FlagState(
                FlagConfiguration("vip", preferred: [1, 2, 3], policy: .quorum), node: 3,
                timing: LeaseTiming(GossipTiming()), memory: remembers ? ("vip", 5, 0) : nil,
                startedAt: 100_000_000_000, random: &random)
        }

        var now: Instant { Instant(nanoseconds: seconds * 1_000_000_000, unixSeconds: 1_790_000_000) }

        mutating func tick() { state.tick(at: now, generation: 1, random: &random) }

        mutating func answer(_ outcome: GossipMessage.LeaseOutcome, to sequence: Int32, from node: Int32) {
            state.takeAnswer(outcome, 0, sequence: sequence, from: node, at: now, random: &random)
        }

        /// Removes the effects, and returns the fencing numbers of the releases among them.
        mutating func releases() -> [UInt64] {
            defer { state.effects = [] }
            return state.effects.compactMap { if case .ask(.release, _, let fence) = $0 { fence } else { nil } }
        }

        mutating func ask(
            _ purpose: GossipMessage.LeasePurpose, _ fence: UInt64, from node: Int32
        ) -> GossipMessage.LeaseOutcome? {
            sequence += 1
            return state.takeRequest(purpose, fence, sequence: sequence, from: node, at: now, random: &random)
        }
    }

    @Test func `a voter keeps its promise for ten seconds, unless it is returned`() {
        var voter = Voter()
        #expect(voter.ask(.acquire, 5, from: 1) == .refused, "the number is not new")
        #expect(voter.ask(.acquire, 6, from: 1) == .granted)
        #expect(voter.ask(.acquire, 7, from: 2) == .refused)
        #expect(voter.ask(.release, 5, from: 1) == nil)
        #expect(voter.ask(.acquire, 7, from: 2) == .refused, "the returned promise was an earlier one")
        _ = voter.ask(.release, 6, from: 1)
        #expect(voter.ask(.acquire, 6, from: 1) == .refused, "a late repetition of the first request")
        #expect(voter.ask(.acquire, 7, from: 2) == .granted)
        voter.seconds += 9
        #expect(voter.ask(.acquire, 8, from: 1) == .refused)
        voter.seconds += 1
        #expect(voter.ask(.acquire, 8, from: 1) == .granted)
    }

    @Test func `an owner can renew its lease after another node has asked with a higher number`() {
        var voter = Voter()
        #expect(voter.ask(.acquire, 6, from: 1) == .granted)
        voter.seconds += 10
        #expect(voter.ask(.acquire, 9, from: 2) == .granted)
        _ = voter.ask(.release, 9, from: 2)
        #expect(voter.ask(.renew, 6, from: 1) == .granted)
        voter.sequence -= 1
        #expect(voter.ask(.renew, 6, from: 1) == nil, "a late repetition")
        voter.sequence -= 1
        #expect(voter.ask(.acquire, 6, from: 1) == nil, "a late repetition of the first request")
    }

    @Test func `a node repeats that it returned its votes while another node asks, until all promises have ended`() {
        var voter = Voter()
        voter.state.tick(at: voter.now, generation: 1, random: &voter.random)
        let fence = voter.state.highestFence
        // Node 1 is preferred, so that this node gives way.
        _ = voter.ask(.acquire, fence + 1, from: 1)
        #expect(voter.releases() == [fence])
        _ = voter.ask(.acquire, fence + 1, from: 1)
        #expect(voter.releases() == [fence])
        voter.seconds += 13
        _ = voter.ask(.acquire, fence + 2, from: 1)
        #expect(voter.releases() == [])
    }

    @Test func `a voter without memory does not vote at first, and refuses nodes that cannot own the flag`() {
        var voter = Voter(remembers: false)
        #expect(voter.ask(.acquire, 6, from: 1) == .notReady)
        #expect(voter.ask(.ask, 0, from: 1) == .notReady)
        voter = Voter()
        #expect(voter.ask(.acquire, 6, from: 4) == .refused)
    }
}
