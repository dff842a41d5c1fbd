import BINMessages
import Testing

@testable import BINCluster

/// The state table of a link (Spec/clusterer.md, links).
@Suite struct LinkTests {
    private let timing = ClusterTiming()

    private func at(_ seconds: Double) -> Instant {
        Instant(nanoseconds: Int64(seconds * 1_000_000_000), unixSeconds: 1_700_000_000 + Int64(seconds))
    }

    /// Returns a link that came up at `seconds`.
    private func upLink(_ seconds: Double) -> Link {
        var link = Link()
        _ = link.tick(at: at(seconds), retries: 3, timing)
        _ = link.pong(at: at(seconds))
        return link
    }

    @Test func `a new link is pinged at once, and the PING requests the node list`() {
        var link = Link()
        #expect(link.tick(at: at(1), retries: 3, timing) == .ping(requestsNodeList: true))
        #expect(link.state == .restarted)
        #expect(link.tick(at: at(1.5), retries: 3, timing) == .none)
    }

    @Test func `a PONG brings the link up, and then it is pinged every four seconds`() {
        var link = upLink(1)
        #expect(link.state == .up)
        #expect(link.tick(at: at(4.9), retries: 3, timing) == .none)
        #expect(link.tick(at: at(5), retries: 3, timing) == .ping(requestsNodeList: false))
        #expect(link.pong(at: at(5.1)) == 2)
        #expect(link.state == .up)
    }

    @Test func `a silent link is retried three times, then down, then tried at growing intervals up to a minute`() {
        var link = upLink(1)
        _ = link.tick(at: at(5), retries: 3, timing)
        for second in [6.0, 7, 8] {
            #expect(link.tick(at: at(second), retries: 3, timing) == .ping(requestsNodeList: true))
            #expect(link.state == .retrying)
        }
        #expect(link.tick(at: at(9), retries: 3, timing) == .changed)
        #expect(link.state == .down)
        // The last PING was sent after 8 s.
        let pings = (9...200).filter { link.tick(at: at(Double($0)), retries: 3, timing) != .none }
        #expect(pings == [9, 11, 15, 23, 39, 71, 131, 191])
        #expect(link.state == .down)
        #expect(link.pong(at: at(191.1)) != nil)
        #expect(link.state == .up)
    }

    @Test func `without retries, one missing PONG takes the link down`() {
        var link = upLink(1)
        _ = link.tick(at: at(5), retries: 0, timing)
        #expect(link.tick(at: at(6), retries: 0, timing) == .changed)
        #expect(link.state == .down)
    }

    @Test func `an unsolicited PONG has no effect`() {
        var link = Link()
        #expect(link.pong(at: at(1)) == nil)
        #expect(link.state == .restartPinging)
        link = upLink(1)
        #expect(link.pong(at: at(2)) == nil)
    }

    @Test func `a late PONG brings the link up`() {
        var link = upLink(1)
        _ = link.tick(at: at(5), retries: 3, timing)
        _ = link.tick(at: at(6), retries: 3, timing)
        #expect(link.state == .retrying)
        #expect(link.pong(at: at(6.9)) != nil)
        #expect(link.state == .up)
        // The missing answer to the other PING must not take the link down.
        #expect(link.tick(at: at(8), retries: 3, timing) == .none)
    }

    @Test func `packets from a neighbour extend the time for its PONG, but only up to a limit`() {
        var link = upLink(1)
        _ = link.tick(at: at(5), retries: 3, timing)
        link.noteReceived(at: at(5.9))
        #expect(link.tick(at: at(6.5), retries: 3, timing) == .none)
        for tenth in 60...90 { link.noteReceived(at: at(Double(tenth) / 10)) }
        #expect(link.tick(at: at(9), retries: 3, timing) == .ping(requestsNodeList: true))
        #expect(link.state == .retrying)
    }

    @Test func `a PING that cannot be sent is retried, and then the link is down`() {
        var link = Link()
        _ = link.tick(at: at(1), retries: 2, timing)
        link.pingFailed(retries: 2)
        #expect(link.state == .retrySendFail)
        for second in [2.0, 3] {
            #expect(link.tick(at: at(second), retries: 2, timing) == .ping(requestsNodeList: true))
            link.pingFailed(retries: 2)
        }
        #expect(link.state == .down)
    }

    @Test func `after a second outage, attempts begin again at the shortest interval`() {
        var link = Link()
        _ = link.tick(at: at(0), retries: 0, timing)
        for start in [0, 1000] {
            link.pingFailed(retries: 0)
            if link.state != .down { link.pingFailed(retries: 0) }
            let pings = (start...start + 100).filter { link.tick(at: at(Double($0)), retries: 0, timing) != .none }
            #expect(pings.prefix(4).map { $0 - start } == [1, 3, 7, 15])
            _ = link.pong(at: at(Double(start) + 999))
            _ = link.tick(at: at(Double(start) + 1000), retries: 0, timing)
        }
    }

    @Test func `an answer on a new connection does not confirm a PING of the old one`() {
        var link = upLink(1)
        link.notePing(at: at(1.1))
        link.forgetPings()
        let number = link.notePing(at: at(1.2))
        #expect(link.pong(at: at(1.3)) == number)
        #expect(link.tick(at: at(3), retries: 3, timing) == .none)
    }

    @Test func `numbered PINGs are confirmed in order`() {
        var link = upLink(1)
        let numbers = [link.notePing(at: at(1.1)), link.notePing(at: at(1.2)), link.notePing(at: at(1.3))]
        #expect(link.pong(at: at(1.4)) == numbers[0])
        #expect(link.pong(at: at(1.4)) == numbers[1])
        #expect(link.pong(at: at(1.4)) == numbers[2])
    }
}

/// Which updates a member accepts as new (Spec/clusterer.md, sequence rule).
@Suite struct SequenceRuleTests {
    private let now = Instant(nanoseconds: 1_000_000_000, unixSeconds: 1_700_000_000)

    private func rule(_ sequence: Int32, _ timestamp: Int32) -> SequenceRule {
        var rule = SequenceRule()
        rule.store(0, timestamp - 5, at: now)
        rule.store(sequence, timestamp, at: now)
        return rule
    }

    @Test(
        arguments: [
            (6, 100, true), (5, 100, false), (4, 100, false), (4, 99, false),
            // A restart: sequence 0 with a later time than the last 0, or any sequence with a later time.
            (0, 100, true), (0, 96, true), (0, 95, false), (0, 90, false), (2, 101, true),
        ] as [(Int32, Int32, Bool)])
    func `only updates newer than 5 at time 100 are accepted`(sequence: Int32, timestamp: Int32, isNews: Bool) {
        #expect(rule(5, 100).accepts(sequence, timestamp, at: now) == isNews)
    }

    @Test func `the sequence number may wrap around`() {
        let rule = rule(.max, 100)
        #expect(rule.accepts(.min, 100, at: now))
        #expect(!rule.accepts(.max - 1, 100, at: now))
    }

    @Test func `the last sequence number expires after a minute, or when the link comes up again`() {
        var rule = rule(.max, .max)
        #expect(!rule.accepts(3, 200, at: now.advanced(by: .seconds(59))))
        #expect(rule.accepts(3, 200, at: now.advanced(by: .seconds(60))))
        rule.linkCameUp(at: now.advanced(by: .seconds(1)))
        #expect(!rule.accepts(3, 200, at: now.advanced(by: .seconds(1))))
        rule.linkCameUp(at: now.advanced(by: .seconds(6)))
        #expect(rule.accepts(3, 200, at: now.advanced(by: .seconds(6))))
    }
}

@Suite struct RateLimitTests {
    @Test func `a burst is allowed at once, then one event per interval`() {
        var limit = RateLimit(interval: .seconds(1), burst: 3)
        let start = Instant(nanoseconds: 5_000_000_000, unixSeconds: 0)
        #expect((0..<5).count { _ in limit.allows(at: start) } == 3)
        #expect((0..<5).count { _ in limit.allows(at: start.advanced(by: .seconds(1))) } == 1)
        #expect((0..<5).count { _ in limit.allows(at: start.advanced(by: .seconds(60))) } == 3)
    }

    @Test func `a late PONG to a PING of a closed connection confirms nothing that was sent later`() {
        var link = Link()
        let now = Instant(nanoseconds: 0, unixSeconds: 0)
        link.assume(.up, at: now)
        let first = link.notePing(at: now)
        link.forgetPings()
        let second = link.notePing(at: now)
        #expect(link.pong(at: now) == second)
        #expect(link.confirmedPing == first)
        _ = link.pong(at: now)
        #expect(link.confirmedPing == second)
        // If the first PONG is lost, the number catches up after two seconds.
        let third = link.notePing(at: now)
        link.forgetPings()
        let later = now.advanced(by: .seconds(3))
        let fourth = link.notePing(at: later)
        _ = link.pong(at: later)
        #expect(link.confirmedPing == fourth)
        #expect(third < fourth)
    }

    @Test func `the PONG of a neighbour that stalled for seconds confirms nothing that was sent later`() {
        var link = Link()
        let now = Instant(nanoseconds: 0, unixSeconds: 0)
        link.assume(.up, at: now)
        let first = link.notePing(at: now)
        #expect(link.tick(at: now.advanced(by: .seconds(2)), retries: 3, ClusterTiming()) != .none)
        let last = link.notePing(at: now.advanced(by: .seconds(5)))
        for expected in first...last {
            _ = link.pong(at: now.advanced(by: .seconds(6)))
            #expect(link.confirmedPing == expected)
        }
    }
}
