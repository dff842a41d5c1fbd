import BINMessages
import BINReplica
import BINWire
import TestSupport
import Testing

/// Decisions about calls, and the counts that are broadcast.
@Suite struct PipeTests {
    private func counters(
        _ count: Int32, _ algorithm: Int32 = 1, flags: Int32 = 1, from node: Int32 = 2, limit: Int32 = 20
    ) throws
        -> TestPacket
    {
        var arena = Arena()
        var pipe = PipeEntry()
        pipe.name = arena.text("inv")
        pipe.flags = flags
        pipe.algorithm = algorithm
        pipe.limit = limit
        pipe.counter = count
        var message = PipeCounters()
        message.pipes = [pipe]
        return try TestPacket(message, arena, from: node, release: newest)
    }

    private let start: UInt64 = 1_700_000_000

    private func time(_ milliseconds: UInt64) -> ReplicaTime { ReplicaTime(milliseconds: start * 1000 + milliseconds) }

    @Test func `TAILDROP accepts calls up to the limit of the interval, including those of peers`() throws {
        var replica = replica { $0.pipeParameters.limitPerInterval = true }
        replica.apply(try counters(7), at: start)
        var accepted = 0
        for _ in 0..<30 where try replica.pipes.check("inv", limit: 20, .tailDrop, at: time(5)) { accepted += 1 }
        #expect(accepted == 13)
        #expect(replica.pipes.isOverLimit("inv", at: time(6)) == true)
        // In the next interval, the count begins at 0 again, and that of the peer has expired.
        let isAccepted = try replica.pipes.check("inv", limit: 20, .tailDrop, at: time(10_006))
        #expect(isAccepted)
        #expect(replica.pipes.record(of: "inv", at: time(10_007))?.total == 1)
        let sent = replica.pipes.round(at: time(10_007)).map(\.count)
        #expect(sent == [30])
    }

    @Test func `a follower has the limit in use, and a server the first one`() throws {
        var (server, follower) = (replica(), Follower(release: newest, seed: 1))
        follower.follow([.pipe])
        let steps: [(node: Int32, count: Int32, limit: Int32, expected: Int32)] = [
            (2, 5, 10, 10), (2, 5, 500, 500), (3, 0, 10, 500), (3, 4, 10, 500), (2, 0, 500, 500), (3, 4, 30, 30),
            (2, 0, 500, 30),
        ]
        for step in steps {
            let packet = try counters(step.count, from: step.node, limit: step.limit)
            server.apply(packet)
            follower.receive(packet.bytes.span.bytes, packet.header, of: .pipe, from: step.node)
            #expect(follower.replica.pipes.record(of: "inv", at: time(0))?.limit == step.expected, "\(step)")
        }
        #expect(server.pipes.record(of: "inv", at: time(0))?.limit == 10)
    }

    @Test func `a limit applies per second by default`() throws {
        var pipes = replica().pipes
        var accepted = 0
        for _ in 0..<300 where try pipes.check("inv", limit: 20, .tailDrop, at: time(1)) { accepted += 1 }
        #expect(accepted == 200)
    }

    @Test func `SBT counts calls in a sliding window`() throws {
        var pipes = replica().pipes
        var accepted: [UInt64] = []
        for step in 0..<150 where try pipes.check("sbt", limit: 20, .slidingWindow, at: time(UInt64(step) * 200)) {
            accepted.append(UInt64(step) * 200)
        }
        // One call every 200 ms makes 50 per window. After the first 20, all are refused.
        #expect(accepted.count == 20)
        let isAccepted = try pipes.check("sbt", limit: 20, .slidingWindow, at: time(60_000))
        #expect(isAccepted)
        let sent = pipes.round(at: time(60_000)).map(\.count)
        #expect(sent == [1])
    }

    @Test func `RED accepts a share of the calls that depends on the last interval`() throws {
        var pipes = replica { $0.pipeParameters.limitPerInterval = true }.pipes
        for _ in 0..<100 { _ = try pipes.check("red", limit: 25, .red, at: time(0)) }
        var accepted = 0
        for _ in 0..<100 where try pipes.check("red", limit: 25, .red, at: time(10_000)) { accepted += 1 }
        #expect(accepted == 25)
        // After an interval without calls, all calls are accepted.
        for _ in 0..<10 {
            let isAccepted = try pipes.check("red", limit: 25, .red, at: time(40_000))
            #expect(isAccepted)
        }
    }

    @Test func `NETWORK and FEEDBACK depend on the load of the node`() throws {
        var pipes = replica().pipes
        let short = try pipes.check("net", limit: 100, .network, load: LocalLoad(queuedBytes: 100), at: time(0))
        let long = try pipes.check("net", limit: 100, .network, load: LocalLoad(queuedBytes: 101), at: time(0))
        #expect(short && !long)
        var accepted = 0
        for _ in 0..<100 where try pipes.check("fb", limit: 1, .feedback, load: LocalLoad(dropRate: 42), at: time(0)) {
            accepted += 1
        }
        #expect(accepted == 58)
        let free = try pipes.check("nop", limit: 0, .none, at: time(0))
        #expect(free)
    }

    @Test func `only the counters of own pipes are sent, as of the last completed interval`() throws {
        var replica = replica()
        replica.apply(try counters(7), at: start)
        let before = replica.pipes.round(at: time(1))
        _ = try replica.pipes.check("inv", limit: 20, .tailDrop, at: time(1))
        _ = try replica.pipes.check("sbt", limit: 5, .slidingWindow, at: time(1))
        let during = replica.pipes.round(at: time(2)).map(\.count)
        let after = replica.pipes.round(at: time(10_002)).map(\.count)
        let unused = replica.pipes.round(at: time(3_600_002))
        #expect(before.isEmpty && unused.isEmpty)
        #expect(during == [0, 1])
        // Without calls the sliding window does not shrink. The interval resets it (RL-16).
        #expect(after == [1, 0])
    }

    @Test func `counters of other clusters are counted separately and expire later`() throws {
        var arena = Arena()
        var pipe = PipeEntry()
        pipe.name = arena.text("inv")
        pipe.algorithm = 1
        pipe.flags = 1
        pipe.limit = 20
        pipe.counter = 100
        var message = PipeAggregateCore()
        message.content.sourceCluster = 5
        message.content.pipes = [pipe]
        let packet = try TestPacket(message, arena, from: 2, release: newest)
        var replica = replica()
        replica.apply(packet, at: start)
        replica.apply(try counters(7), at: start)
        #expect(replica.pipes.record(of: "inv", at: time(10_000))?.total == 107)
        #expect(replica.pipes.record(of: "inv", at: time(10_001))?.total == 100)
        #expect(replica.pipes.record(of: "inv", at: time(20_001))?.total == 0)
        let sums = replica.pipes.bridgeRound(at: time(1)).map(\.count)
        #expect(sums == [7])
        var closed = BINReplicaTests.replica { $0.pipeParameters.usesBridges = false }
        #expect(last(closed.apply(packet)) == .ignored(.bridgingOff))
    }

    @Test(arguments: [(Release(3, 0, 5), 3601), (Release(3, 1, 17), 3611), (newest, 21)] as [(Release, UInt64)])
    func `a pipe that only peers use expires after the time of the release`(release: Release, seconds: UInt64) throws {
        var arena = Arena()
        var pipe = PipeEntry()
        pipe.name = arena.text("inv")
        pipe.algorithm = 1
        pipe.flags = 1
        var message = PipeCounters()
        message.pipes = [pipe]
        var replica = replica(release)
        replica.apply(try TestPacket(message, arena, from: 2, release: release), at: start)
        // The count of the peer expires before the pipe, and is reported as an update.
        let forgotten = replica.advance(to: start + 11)
        #expect(forgotten.map(\.subject) == [.pipe("inv")] && forgotten.map(\.action) == [.updated])
        #expect(replica.pipes.record(of: "inv", at: ReplicaTime(seconds: start + 11))?.nodes == [:])
        #expect(replica.advance(to: start + seconds - 1).isEmpty)
        let last = replica.advance(to: start + seconds)
        #expect(last.map(\.subject) == [.pipe("inv")] && last.map(\.action) == [.expired])
        #expect(replica.pipes.count == 0)
    }

    @Test func `known pipes keep their limit and algorithm`() throws {
        var replica = replica()
        _ = try replica.pipes.check("inv", limit: 3, .slidingWindow, at: time(0))
        #expect(replica.apply(try counters(7), at: start).map(\.action) == [.updated])
        let record = try #require(replica.pipes.record(of: "inv", at: time(0)))
        #expect(record.limit == 3 && record.algorithm == .slidingWindow && record.total == 8 && record.nodes == [2: 7])
    }
}
