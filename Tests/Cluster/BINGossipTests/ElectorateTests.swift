import BINMessages
import BINWire
import Testing

@testable import BINGossip

@Suite struct ElectorateTests {
    private static let three = Quorum(majorityOf: [1, 2, 3])
    private static let five = Quorum(majorityOf: [1, 2, 3, 4, 5])

    private static func time(_ seconds: Int64) -> Instant {
        Instant(nanoseconds: seconds * 1_000_000_000, unixSeconds: 1_790_000_000 + seconds)
    }

    private static func configuration(_ voters: Quorum) -> GossipConfiguration {
        var flag = FlagConfiguration("vip", preferred: [1, 2], policy: .quorum)
        (flag.voters, flag.followsVoters) = (voters.voters, true)
        var member = GossipConfiguration(cluster: 1, node: 2, url: BINEndpoint(host: "10.0.0.2", port: 5560))
        member.flags = [flag]
        return member
    }

    /// Node 2 with five voters, which has just sent its first request.
    private struct Candidate {
        var state: FlagState
        var random = SeededRandom(seed: 1)
        let now: Instant

        init(stored: [Quorum]?) {
            state = FlagState(
                configuration(five).flags[0], node: 2, timing: LeaseTiming(GossipTiming()),
                memory: stored.map { _ in ("vip", 5, 0) }, quorums: stored ?? [], startedAt: 0, random: &random)
            now = time(20)
            state.tick(at: now, generation: 1, random: &random)
        }

        mutating func answer(
            from voters: Int32..., naming quorums: [Quorum]?, _ outcome: GossipMessage.LeaseOutcome = .granted
        ) {
            for voter in voters {
                state.takeAnswer(
                    outcome, 5, quorums: quorums, sequence: state.sequence, from: voter, at: now, random: &random)
            }
        }

        var owns: Bool { state.owned(at: now) != nil }
    }

    @Test(arguments: [([five, three], [five]), ([five], [five, three])])
    func `a lease needs the old majority if the node or a voter knows it`(stored: [Quorum], named: [Quorum]) {
        var node = Candidate(stored: stored)
        node.answer(from: 4, 5, naming: named)
        #expect(!node.owns)
        node.answer(from: 3, naming: [Self.three])
        #expect(node.owns)
    }

    @Test(arguments: [([five], nil), ([], [five])] as [([Quorum], [Quorum]?)])
    func `beside older nodes or their memory, a lease needs all voters but one`(stored: [Quorum], named: [Quorum]?) {
        var node = Candidate(stored: stored)
        node.answer(from: 4, 5, naming: named)
        #expect(!node.owns)
        node.answer(from: 1, naming: named)
        #expect(node.owns)
    }

    @Test func `voters that have all just started wait for all but one`() {
        var node = Candidate(stored: nil)
        node.answer(from: 4, 5, naming: [Self.five], .notReady)
        #expect(!node.state.isReady)
        node.answer(from: 1, naming: [Self.three], .notReady)
        #expect(node.state.isReady && node.state.electorate?.all == [Self.five, Self.three])
    }

    @Test func `a restart with other voters remembers the former ones`() throws {
        var first = GossipMember(Self.configuration(Self.three), seed: 1, at: Self.time(0))
        first.flags[0].isReady = true
        first.start(at: Self.time(0))
        guard case .store(let memory) = try #require(first.actions.first) else { throw CancellationError() }
        let second = GossipMember(Self.configuration(Self.five), memory: memory, seed: 2, at: Self.time(1))
        #expect(second.quorums(of: "vip") == [Self.five, Self.three])
    }

    @Test func `quick changes of the owner do not carry the fencing number ahead of the clock`() throws {
        var used = Candidate(stored: [Self.five]).state
        for _ in 0..<100 {
            used.hear(try #require(used.nextFence(at: Self.time(20), generation: 1)), at: Self.time(20))
        }
        let afterRestart = try #require(Candidate(stored: nil).state.nextFence(at: Self.time(21), generation: 2))
        #expect(afterRestart > used.highestFence)
    }

    @Test(arguments: ["", "1:1,2,3", "4:1,2,3", "2:1,1,2", "2:0,1,2", "2:1,2,x", "2", "2:1:2"])
    func `an invalid list of quorums is refused`(text: String) { #expect(Quorum.list(text.utf8) == nil) }
}
