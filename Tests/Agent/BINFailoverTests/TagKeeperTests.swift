import BINFailover
import BINMessages
import Testing

/// A keeper for the tag `vip`, with the server's answers and the time under the control of a test.
private struct Bench {
    var keeper: TagKeeper
    var milliseconds: Int64 = 0
    /// Whether the tag is active on the simulated server.
    var isActive = false

    /// - Parameter work: how long a hand-over waits for the end of the work.
    init(work: Duration = .zero) {
        var timing = TagKeeper.Timing(lease: .seconds(2))
        timing.work = work
        keeper = TagKeeper(1, tags: ["vip"], timing)
    }

    var now: Instant { Instant(nanoseconds: milliseconds * 1_000_000, unixSeconds: 1_790_000_000) }

    mutating func act(_ body: (inout TagKeeper, Instant) -> Void) -> [TagAction] {
        body(&keeper, now)
        defer { keeper.actions = [] }
        return keeper.actions
    }

    /// Lets time pass, and the server answer.
    mutating func look(after pause: Int64 = 100, unsynced: [String] = []) -> [TagAction] {
        milliseconds += pause
        let asked = now
        milliseconds += 1
        let report = TagKeeper.Report(tags: ["vip": isActive], unsynced: unsynced)
        return act { $0.serverAnswered(report, askedAt: asked, at: $1) }
    }

    /// Returns a bench whose server has the tag.
    static func active(work: Duration = .zero) -> Bench {
        var bench = Bench(work: work)
        _ = bench.look()
        _ = bench.act { $0.acquired("vip", fence: 7, at: $1) }
        bench.isActive = true
        _ = bench.act { $0.activationEnded("vip", at: $1) }
        _ = bench.look()
        return bench
    }
}

@Suite struct TagKeeperTests {
    @Test func `a tag becomes active only with a lease, and only then does its work start`() {
        var bench = Bench()
        #expect(bench.act { _, _ in } == [.setCandidate("vip", false)])
        #expect(bench.look() == [.readinessChanged(.ready), .setCandidate("vip", true)])
        #expect(bench.look() == [])
        #expect(bench.act { $0.acquired("vip", fence: 7, at: $1) } == [.activate("vip", fence: 7)])
        #expect(bench.look() == [], "the server has not answered yet, so the request is not repeated")
        bench.isActive = true
        #expect(bench.act { $0.activationEnded("vip", at: $1) } == [])
        #expect(bench.look() == [.started("vip", fence: 7)])
        #expect(bench.look() == [])
    }

    @Test func `leases that end before the next look do not count as refusals of the server`() {
        var bench = Bench()
        for fence: UInt64 in 1...10 {
            _ = bench.look()
            #expect(bench.act { $0.acquired("vip", fence: fence, at: $1) } == [.activate("vip", fence: fence)])
            _ = bench.act { $0.activationEnded("vip", at: $1) }
            _ = bench.act { $0.lost("vip", at: $1) }
        }
    }

    @Test func `a server that ends its tag gets it again while the lease lasts`() {
        var bench = Bench.active()
        bench.isActive = false
        #expect(bench.look() == [.activate("vip", fence: 7)])
    }

    @Test func `after the lease, the server is asked to give up the tag until it confirms`() {
        var bench = Bench.active()
        #expect(bench.act { $0.lost("vip", at: $1) } == [.ended("vip", fence: 7), .fence("vip")])
        #expect(bench.keeper.isWaiting)
        #expect(bench.act { $0.tick(at: $1) } == [], "the next request follows after 100 ms")
        #expect(bench.look() == [.fence("vip")], "the tag is still active")
        bench.isActive = false
        #expect(bench.look() == [])
        #expect(bench.look(after: 5000) == [])
    }

    @Test func `a report from before the request does not confirm it`() {
        var bench = Bench.active()
        let asked = bench.now
        bench.milliseconds += 1
        _ = bench.act { $0.lost("vip", at: $1) }
        bench.milliseconds += 1
        _ = bench.act { $0.serverAnswered(.init(tags: ["vip": false]), askedAt: asked, at: $1) }
        bench.milliseconds += 100
        #expect(bench.act { $0.tick(at: $1) } == [.fence("vip")])
    }

    @Test func `an activation that acts after the lease is taken back`() {
        var bench = Bench()
        _ = bench.look()
        _ = bench.act { $0.acquired("vip", fence: 7, at: $1) }
        #expect(bench.act { $0.lost("vip", at: $1) } == [.fence("vip")])
        _ = bench.look()
        bench.isActive = true
        #expect(bench.act { $0.activationEnded("vip", at: $1) } == [.fence("vip")])
    }

    @Test func `a tag that somebody activates without a lease is taken back`() {
        var bench = Bench()
        _ = bench.look()
        bench.isActive = true
        #expect(bench.look() == [.fence("vip")])
    }

    @Test func `a server that does not run gives up its lease at once`() {
        var bench = Bench.active()
        let actions = bench.act { $0.serverSilent(isDown: true, at: $1) }
        #expect(
            actions == [
                .readinessChanged(.down), .setCandidate("vip", false), .ended("vip", fence: 7), .fence("vip"),
                .giveUp("vip", for: nil),
            ])
    }

    @Test func `a server that does not answer for the duration of a lease gives it up`() {
        var bench = Bench.active()
        bench.milliseconds += 1500
        #expect(bench.act { $0.serverSilent(isDown: false, at: $1) } == [])
        bench.milliseconds += 600
        #expect(bench.act { $0.serverSilent(isDown: false, at: $1) }.last == .giveUp("vip", for: nil))
    }

    @Test func `on a stop, the server gives the tag up before the lease ends`() {
        var bench = Bench.active()
        let actions = bench.act { $0.stop(at: $1) }
        #expect(actions == [.setCandidate("vip", false), .ended("vip", fence: 7), .fence("vip")])
        #expect(!bench.keeper.hasStopped)
        bench.isActive = false
        #expect(bench.look(after: 5) == [.giveUp("vip", for: nil)])
        #expect(bench.keeper.hasStopped)
    }

    @Test func `a server that confirms nothing does not delay a stop for more than a second`() {
        var bench = Bench.active()
        _ = bench.act { $0.stop(at: $1) }
        bench.milliseconds += 1000
        #expect(bench.act { $0.tick(at: $1) } == [.fence("vip"), .giveUp("vip", for: nil)])
    }

    @Test func `a moved tag is offered to its successor after the server has given it up`() {
        var bench = Bench.active()
        #expect(
            bench.act { $0.move("vip", to: 3, at: $1) } == [
                .setCandidate("vip", false), .ended("vip", fence: 7), .fence("vip"),
            ])
        bench.isActive = false
        #expect(bench.look(after: 5) == [.giveUp("vip", for: 3)])
    }

    @Test func `other nodes leave a moved tag to its successor for the duration of a lease`() {
        var bench = Bench()
        _ = bench.look()
        #expect(bench.act { $0.move("vip", to: 3, at: $1) } == [.setCandidate("vip", false)])
        #expect(bench.look(after: 1900) == [])
        #expect(bench.look(after: 200) == [.setCandidate("vip", true)])
        _ = bench.act { $0.move("vip", to: 3, at: $1) }
        #expect(
            bench.act { $0.move("vip", to: 1, at: $1) } == [.setCandidate("vip", true)], "the latest order counts")
    }

    @Test func `the next server waits for the end of the work, but not longer than agreed`() {
        for isSlow in [false, true] {
            var bench = Bench.active(work: .seconds(4))
            _ = bench.act { $0.stop(at: $1) }
            bench.isActive = false
            #expect(bench.look(after: 3900) == [])
            if isSlow {
                #expect(bench.look(after: 100) == [.giveUp("vip", for: nil)])
            } else {
                #expect(bench.act { $0.workEnded("vip", at: $1) } == [.giveUp("vip", for: nil)])
            }
        }
    }

    @Test func `a drained server gets no tag until it may have tags again`() {
        var bench = Bench.active()
        #expect(bench.act { $0.setDrained(true, at: $1) }.first == .setCandidate("vip", false))
        bench.isActive = false
        #expect(bench.look(after: 5) == [.giveUp("vip", for: nil)])
        #expect(bench.act { $0.setDrained(false, at: $1) } == [.setCandidate("vip", true)])
    }

    @Test func `a server without all data is passed over for 30 seconds`() {
        var bench = Bench()
        _ = bench.act { _, _ in }
        #expect(
            bench.look(unsynced: ["usrloc"]) == [.readinessChanged(.unsynced(["usrloc"])), .setCandidate("vip", false)])
        #expect(bench.look(after: 29_000, unsynced: ["usrloc"]) == [])
        #expect(
            bench.look(after: 2000, unsynced: ["usrloc"]) == [.readinessChanged(.ready), .setCandidate("vip", true)])
    }

    @Test(arguments: [false, true]) func `a server that has lost its tag gets it again only with its data`(
        hasData: Bool
    ) {
        var bench = Bench.active()
        bench.isActive = false
        let actions = bench.look(unsynced: hasData ? [] : ["dialog"]) + bench.look(unsynced: hasData ? [] : ["dialog"])
        #expect(actions.contains(.activate("vip", fence: 7)) == hasData)
        #expect(actions.contains(.giveUp("vip", for: nil)) != hasData)
    }

    @Test func `a server that loses data keeps its tag`() {
        var bench = Bench.active()
        #expect(
            bench.look(unsynced: ["usrloc"]) == [.readinessChanged(.unsynced(["usrloc"])), .setCandidate("vip", false)])
    }

    @Test(arguments: [
        Order(.drain(3, true), at: 1_790_000_000_123), Order(.drain(3, false), at: 5),
        Order(.move("vip", to: 2), at: 7),
    ])
    func `an order survives its encoding`(order: Order) {
        #expect(Order(key: order.key, value: order.value) == order)
    }

    @Test(arguments: [
        ("failover/drain/x", "1 5"), ("failover/drain/3", "2 5"), ("failover/drain/3", "1"),
        ("failover/move/vip", "0 5"),
        ("gateway", "1 5"), ("failover/drain/-1", "1 5"), ("failover/move/vip", "2 99999999999999999999999"),
    ])
    func `other keys and damaged values are not orders`(key: String, value: String) {
        #expect(Order(key: Array(key.utf8), value: Array(value.utf8)) == nil)
    }
}

extension Bench {
    fileprivate mutating func see(_ change: (inout PeerView) -> Void) -> [TagAction] {
        var peers = PeerView()
        change(&peers)
        return act { $0.see(peers, of: "vip", at: $1) }
    }

    fileprivate static func adopting(isActive: Bool) -> Bench {
        var bench = Bench()
        bench.keeper.adopt("vip")
        bench.isActive = isActive
        return bench
    }
}

@Suite struct ServerHealthTests {
    private let leaving: [TagAction] = [.setCandidate("vip", false), .ended("vip", fence: 7), .fence("vip")]

    @Test(arguments: ServerHealth.Check.allCases)
    func `a failing server keeps its tag until another one is sound`(check: ServerHealth.Check) {
        var bench = Bench.active()
        _ = bench.act { $0.checked(check, .failed("it fails"), at: $1) }
        #expect(bench.see { $0.hasAlternative = true } == [], "the others may not have noticed yet")
        #expect(bench.keeper.report["vip"]?.isSound == false)
        _ = bench.see { $0.hasAlternative = false }
        #expect(bench.look(after: 5000) == [])
        #expect(bench.see { $0.hasAlternative = true } == leaving)
    }

    @Test func `a server that was silent at the address of a tag stays away after it has lost the address`() {
        var bench = Bench.active()
        _ =
            bench.see { $0.hasAlternative = true }
            + bench.act { $0.checked(.sip, of: "vip", .failed("silence"), at: $1) }
        #expect(bench.look(after: 1200) == leaving)
        _ = bench.act { $0.checked(.sip, of: "vip", .unknown, at: $1) } + bench.look(after: 29_000)
        #expect(bench.keeper.obstacle(to: "vip") == "silence")
        #expect(bench.look(after: 1000).contains(.setCandidate("vip", true)))
    }

    @Test func `an owner that answers again keeps its tag`() {
        var bench = Bench.active()
        _ = bench.act { $0.checked(.sip, of: "vip", .failed("silence"), at: $1) } + bench.look(after: 5000)
        _ = bench.act { $0.checked(.sip, of: "vip", .passed, at: $1) }
        #expect(bench.see { $0.hasAlternative = true } == [])
    }

    @Test func `one short loss of the carrier moves nothing, but a second one does`() {
        var bench = Bench.active()
        _ = bench.see { $0.hasAlternative = true } + bench.act { $0.checked(.link, of: "vip", .failed("lost"), at: $1) }
        #expect(
            bench.look(after: 300) + bench.act { $0.checked(.link, of: "vip", .passed, at: $1) }
                + bench.look(after: 1000) == [])
        #expect(bench.act { $0.checked(.link, of: "vip", .failed("lost"), at: $1) } == leaving)
    }

    @Test func `the interface of one tag does not concern another tag`() {
        var keeper = TagKeeper(1, tags: ["east", "west"], TagKeeper.Timing(lease: .seconds(2)))
        keeper.checked(.link, of: "east", .failed("no carrier"), at: Bench().now)
        #expect(keeper.report["east"]?.isSound == false && keeper.report["west"]?.isSound == true)
    }

    @Test(arguments: [false, true]) func `a server without its data waits only for one that has them`(isNeeded: Bool) {
        var bench = Bench()
        _ = bench.see { ($0.lacksSyncedAlternative, $0.hasDonor) = (isNeeded, true) }
        let early = bench.look(unsynced: ["usrloc"]) + bench.look(after: 2500, unsynced: ["usrloc"])
        #expect(!early.contains(.setCandidate("vip", true)))
        #expect(bench.look(after: 500, unsynced: ["usrloc"]).contains(.setCandidate("vip", true)) == isNeeded)
    }

    @Test func `failed work moves the tag, and an order brings it back`() {
        var bench = Bench.active()
        _ = bench.see { $0.hasAlternative = true }
        #expect(bench.act { $0.setWork(of: "vip", hasFailed: true, at: $1) } == leaving)
        #expect(bench.act { $0.move("vip", to: 1, at: $1) } == [.setCandidate("vip", true)])
    }

    @Test func `a server whose trunks fail again stays away for twice as long, and says why`() {
        var bench = Bench.active()
        _ = bench.see { $0.hasAlternative = true }
        for minutes: Int64 in [5, 10] {
            _ = bench.act { $0.setWork(.trunks, of: "vip", hasFailed: true, at: $1) }
            _ = bench.act { $0.setWork(.command, of: "vip", hasFailed: false, at: $1) }
            _ = bench.look(after: minutes * 60_000 - 1000)
            #expect(bench.keeper.obstacle(to: "vip") == "all trunks of its server fail")
            _ = bench.look(after: 1000)
            #expect(bench.keeper.obstacle(to: "vip") == nil)
        }
        #expect(bench.keeper.tags[0].handoverReason == "all trunks of its server fail")
    }

    @Test func `a server that answers SIP keeps its tag while management is busy`() {
        var bench = Bench.active()
        _ = bench.act { $0.checked(.sip, .passed, at: $1) }
        bench.milliseconds += 3000
        #expect(
            bench.act { $0.serverSilent(isDown: false, at: $1) } == [
                .readinessChanged(.silent), .setCandidate("vip", false),
            ])
        #expect(bench.act { $0.checked(.sip, .failed("it fails"), at: $1) }.contains(.giveUp("vip", for: nil)))
    }

    @Test func `a tag that the server keeps is reported until it is given up`() {
        var bench = Bench.active()
        _ = bench.act { $0.move("vip", to: 2, at: $1) }
        #expect((0..<30).flatMap { _ in bench.look() }.count { $0 == .disobeyed("vip") } == 1)
        #expect(TagReport(bench.keeper.report.value)["vip"]?.state == .stuck)
        bench.isActive = false
        _ = bench.look()
        #expect(bench.keeper.report["vip"]?.state == .backup)
    }

    @Test func `a misspelt tag is not created`() {
        var bench = Bench()
        #expect(
            !bench.act { $0.serverAnswered(.init(tags: ["vpi": false]), askedAt: $1, at: $1) }.contains(
                .setCandidate("vip", true)))
        #expect(bench.keeper.tags[0].lookalike == "vpi")
    }
}

@Suite struct AdoptionTests {
    @Test func `the server that has the tag keeps it, and its work goes on`() {
        var bench = Bench.adopting(isActive: true)
        #expect(bench.look().last == .setCandidate("vip", true))
        #expect(bench.look(after: 60_000) == [])
        #expect(bench.act { $0.acquired("vip", fence: 7, at: $1) } == [.started("vip", fence: 7)])
    }

    @Test func `only work from before the first lease counts as adopted`() {
        var bench = Bench.adopting(isActive: true)
        _ = bench.look() + bench.act { $0.acquired("vip", fence: 7, at: $1) }
        #expect(bench.keeper.tags[0].hasAdoptedWork && !Bench.active().keeper.tags[0].hasAdoptedWork)
        _ = bench.act { $0.lost("vip", at: $1) }
        #expect(!bench.keeper.tags[0].hasAdoptedWork)
    }

    @Test func `without the lease, it stops before another server asks`() {
        var (holder, other) = (Bench.adopting(isActive: true), Bench.adopting(isActive: false))
        _ = holder.look()
        #expect(!(other.look() + other.look(after: 60_000)).contains(.setCandidate("vip", true)))
        _ = holder.see { $0.wasRequested = true } + other.see { $0.wasRequested = true }
        #expect(holder.look(after: 1700) == [.ended("vip", fence: 0), .fence("vip")])
        #expect(other.look(after: 2400) == [])
        #expect(other.look() == [.setCandidate("vip", true)])
    }

    @Test func `the holder asks only when the voters that have just started can vote`() {
        var bench = Bench.adopting(isActive: true)
        _ = bench.see { $0.lacksMajority = true }
        let early = bench.look(after: 60_000) + bench.see { $0.lacksMajority = false } + bench.look(after: 2900)
        #expect(!early.contains(.setCandidate("vip", true)))
        #expect(bench.look(after: 200) == [.setCandidate("vip", true)])
    }

    @Test func `a tag that no server has goes to any`() {
        var bench = Bench.adopting(isActive: false)
        _ = bench.look()
        #expect(bench.see { $0.isIdle = true } == [.setCandidate("vip", true)])
    }
}

@Suite struct PauseTests {
    private func paused() -> Bench {
        var bench = Bench.active()
        #expect(bench.act { $0.setPaused(true, at: $1) } == [])
        return bench
    }

    @Test func `a tag and its work outlast the lease and the keeper`() {
        var bench = paused()
        #expect(bench.act { $0.move("vip", to: 2, at: $1) } + bench.act { $0.lost("vip", at: $1) } + bench.look() == [])
        #expect(bench.act { $0.acquired("vip", fence: 8, at: $1) } == [.started("vip", fence: 8)])
        #expect(bench.act { $0.stop(at: $1) } == [.setCandidate("vip", false), .giveUp("vip", for: nil)])
    }

    @Test(arguments: [false, true]) func `after a start, only the holder asks for the lease`(hasTag: Bool) {
        var bench = Bench()
        bench.isActive = hasTag
        _ = bench.act { $0.setPaused(true, at: $1) }
        #expect(bench.look() == [.readinessChanged(.ready), .setCandidate("vip", hasTag)])
    }

    @Test func `a server that restarts between two looks gets its tag back after its sync`() {
        var bench = paused()
        bench.isActive = false
        _ = bench.see { $0.isIdle = true }
        #expect(bench.look(unsynced: ["dialog"]).contains(.giveUp("vip", for: nil)))
        #expect(bench.look().contains(.setCandidate("vip", true)))
    }

    @Test func `the work ends when the server loses the tag`() {
        var bench = paused()
        bench.isActive = false
        #expect(bench.look() == [.setCandidate("vip", false), .ended("vip", fence: 7), .giveUp("vip", for: nil)])
    }

    @Test(arguments: [false, true]) func `a server that restarts gets its tag back`(isIdle: Bool) {
        var bench = paused()
        var peers = PeerView()
        peers.isIdle = isIdle
        _ = bench.act { $0.see(peers, of: "vip", at: $1) } + bench.act { $0.serverSilent(isDown: true, at: $1) }
        bench.isActive = false
        #expect(bench.look().contains(.setCandidate("vip", true)) == isIdle)
        if isIdle { #expect(bench.act { $0.acquired("vip", fence: 8, at: $1) } == [.activate("vip", fence: 8)]) }
    }

    @Test func `a holder without a lease loses the tag at the end of the pause`() {
        var bench = paused()
        _ = bench.act { $0.lost("vip", at: $1) }
        #expect(bench.act { $0.setPaused(false, at: $1) } == [.ended("vip", fence: 0), .fence("vip")])
    }
}
