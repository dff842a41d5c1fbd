import BINMessages
import BINReplica
import BINWire
import TestSupport
import Testing

/// The counts, limits and lifetimes of pipes.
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
        replica.apply(try counters(1, PipeAlgorithm.slidingWindow.rawValue, from: 3, limit: 3), at: start)
        #expect(replica.apply(try counters(7), at: start).map(\.action) == [.updated])
        let record = try #require(replica.pipes.record(of: "inv", at: time(0)))
        #expect(
            record.limit == 3 && record.algorithm == .slidingWindow && record.total == 8
                && record.nodes == [2: 7, 3: 1])
    }
}
