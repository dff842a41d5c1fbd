import BINMessages
import BINSimulation
import BINWire
import Testing

@testable import BINGossip

@Suite struct PushTests {
    /// Starts `count` nodes, and waits until all of them have joined.
    private func cluster(_ count: Int, _ configure: (inout GossipConfiguration) -> Void = { _ in }) -> GossipWorld {
        let world = GossipWorld.small(count, configure)
        world.startAll()
        world.run(seconds: 20)
        return world
    }

    private func haveAll(_ key: String, _ value: String, of subject: Int, in world: GossipWorld) -> Bool {
        world.nodes.indices.allSatisfy { world.value(key, of: subject, at: $0) == value }
    }

    @Test(arguments: [2, 9, 60]) func `all members have a change after a tenth of a second`(count: Int) {
        let world = cluster(count)
        for change in 0..<10 {
            let writer = change * count / 10
            world.set("k", to: "\(change)", at: writer)
            world.run(until: world.time + second / 10)
            #expect(haveAll("k", "\(change)", of: writer, in: world), "change \(change)")
        }
        #expect(world.violations == [])
    }

    @Test func `a new member and its departure are known after a tenth of a second`() {
        let world = GossipWorld.small(9)
        for index in 0..<8 { world.start(index) }
        world.run(seconds: 20)
        world.start(8)
        for _ in 0..<5000 where world.status(of: 8, at: 0) == nil { world.run(until: world.time + second / 1000) }
        world.run(until: world.time + second / 10)
        #expect((0..<8).allSatisfy { world.status(of: 8, at: $0) == .alive })
        world.run(seconds: 5)
        world.act(8) { $0.leave(at: $1) }
        world.run(until: world.time + second / 10)
        #expect((0..<8).allSatisfy { world.status(of: 8, at: $0) == .left })
    }

    @Test func `a change of many keys reaches all members, although it needs several datagrams`() {
        let world = cluster(9)
        for key in 0..<60 { world.set("gateway/\(key)", to: String(repeating: "x", count: 40), at: 4) }
        world.run(until: world.time + second / 5)
        #expect((0..<60).allSatisfy { haveAll("gateway/\($0)", String(repeating: "x", count: 40), of: 4, in: world) })
    }

    @Test func `a member that missed a push asks for the change when the next push arrives`() {
        let world = cluster(9)
        for writer in 0..<9 {
            world.network.loss = 1
            world.set("first", to: "1", at: writer)
            world.run(until: world.time + second / 50)
            world.network.loss = 0
            world.set("second", to: "2", at: writer)
            world.run(until: world.time + second / 10)
            #expect(haveAll("first", "1", of: writer, in: world) && haveAll("second", "2", of: writer, in: world))
        }
    }

    @Test func `a member that changes a thousand times a second costs little, and delays no other member`() {
        let world = cluster(9)
        let before = world.nodes.map(\.sentBytes)
        for step in 0..<5000 {
            world.set("k", to: "\(step)", at: 3)
            world.run(until: world.time + second / 1000)
        }
        for (node, sent) in zip(world.nodes, before) { #expect((node.sentBytes - sent) / 5 < 8000) }
        world.set("other", to: "x", at: 5)
        world.run(until: world.time + second / 10)
        #expect(haveAll("other", "x", of: 5, in: world))
        world.run(until: world.time + second / 10)
        #expect(haveAll("k", "4999", of: 3, in: world))
    }

    /// A joined member with eight others, and an update that it has not received yet.
    private func memberWithUpdate() throws -> (member: GossipMember, update: MemberUpdate, now: Instant) {
        let world = cluster(9)
        let member = try #require(world.nodes[0].member)
        var update = MemberUpdate(try #require(world.nodes[1].member?.own), after: nil)
        update.base = update.knowledge.version
        update.knowledge.version += 1
        update.entries = [StateEntry(key: [7], version: update.knowledge.version, value: [7])]
        return (member, update, world.now(0))
    }

    private func take(_ updates: [MemberUpdate], _ member: inout GossipMember, at now: Instant) -> [GossipPacket] {
        member.actions = []
        let source = PacketSource(address: IPAddress("10.0.0.1") ?? .unspecified, connection: 1, isStream: false)
        member.take(.delta(.init(updates: updates)), from: 2, source, at: now)
        return member.actions.compactMap { if case .send(let packet) = $0 { packet } else { nil } }
    }

    @Test func `a member that floods others with updates cannot make them push more than the limit`() throws {
        let (joined, _, start) = try memberWithUpdate()
        var member = joined
        var pushedBytes = 0
        for step in Int32(1)...1000 {
            let updates = (Int32(0)..<20).map { index in
                MemberUpdate(
                    knowledge: Knowledge(
                        node: 100 + (step * 20 + index) % 200, generation: 1_790_000_000 + step, version: 1,
                        standing: Standing(.left, incarnation: 0)),
                    base: 0, floor: 0, entries: [StateEntry(key: [1], version: 1, value: [1])])
            }
            let packets = take(updates, &member, at: start.advanced(by: .milliseconds(10 * Int(step))))
            pushedBytes += packets.filter { $0.kind == .gossipDelta }.reduce(0) { $0 + $1.size }
        }
        // The flood lasts ten seconds, and the bytes of one more second may be used at its beginning.
        #expect((5...12).contains(pushedBytes / GossipLimits().pushedBytes))
    }

    @Test func `a member passes on a change once, to three others`() throws {
        let (joined, update, now) = try memberWithUpdate()
        var member = joined
        let pushes = take([update], &member, at: now)
        #expect(pushes.map(\.kind) == [.gossipDelta, .gossipDelta, .gossipDelta])
        #expect(Set(pushes.map(\.destination)).count == 3)
        #expect(take([update], &member, at: now).isEmpty)
        #expect(take([update], &member, at: now.advanced(by: .milliseconds(300))).isEmpty)
    }

    @Test func `without receivers for pushes, changes wait for a round`() {
        let world = cluster(9) { $0.limits.pushReceivers = 0 }
        world.set("k", to: "v", at: 2)
        world.run(until: world.time + second / 20)
        #expect(!haveAll("k", "v", of: 2, in: world))
        world.run(seconds: 10)
        #expect(haveAll("k", "v", of: 2, in: world))
    }

    @Test func `a push does not show that a node has joined`() {
        let now = Instant(nanoseconds: 0, unixSeconds: 1_790_000_000)
        var fresh = GossipMember(
            GossipConfiguration(cluster: 1, node: 50, url: GossipWorld.url(50)), seed: 1, at: now)
        fresh.start(at: now)
        let other = GossipMember(GossipConfiguration(cluster: 1, node: 2, url: GossipWorld.url(1)), seed: 1, at: now)
        _ = take([MemberUpdate(other.own, after: nil)], &fresh, at: now)
        #expect(fresh.memberCount == 2)
        #expect(!fresh.hasJoined)
    }
}
