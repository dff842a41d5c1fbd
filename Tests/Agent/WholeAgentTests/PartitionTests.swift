import BINFormats
import BINMember
import BINMessages
import BINReplica
import OpenSIPSBIN
import Scheduling
import SimulatedHosts
import TestSupport
import Testing

@testable import SimulatedAgents

/// The guarantees of Guides/limits.md, while host 3 is cut off. Programs reach all agents.
@Suite(.timeLimit(.minutes(30))) struct PartitionTests {
    private final class Stream: Sendable {
        let changes = SharedValue<[DetailedChange]>([])

        var ends: [(call: String, change: DetailedChange)] {
            changes.act { $0 }.compactMap {
                if case .removed(.dialog(let call)) = $0.change { (call.callID, $0) } else { nil }
            }
        }
        var losses: [DetailedChange] { changes.act { $0.filter { $0.missing != nil } } }

        func follow(_ kind: ClusterRecord.Kind, at agent: Int32, after cursor: ChangeCursor? = nil) async throws {
            try await Cluster.connect(addresses(agent)) { cluster in
                for try await change in cluster.changes(of: kind).resuming(after: cursor) {
                    changes.act { $0.append(change) }
                }
            }
        }
    }

    private static func addresses(_ agents: Int32...) -> String {
        agents.map { "\(SimulatedSite.address(of: $0))" }.joined(separator: ",")
    }

    private let reset = ["cut 3", "reset 1 3", "reset 2 3"]

    @Test(arguments: [("on", true), ("on", false), ("report", true)])
    func `each stream has each call once, with its id and its time`(mode: String, losesPackets: Bool) async throws {
        try await AgentCluster.run(SiteOptions(settings: "heal: \(mode)")) { site in
            try await Player.play(["agents"], at: site)
            let streams = [Stream(), Stream(), Stream()]
            async let _ = streams[0].follow(.dialog, at: 1)
            async let _ = streams[1].follow(.dialog, at: 2)
            async let _ = streams[2].follow(.dialog, at: 3)
            try await Player.play(["wait 3", "call old1 at 1", "call old3 at 3", "wait 2"], at: site)
            try await Player.play((losesPackets ? reset : ["cut 3"]) + ["call a1 at 1", "call a3 at 3"], at: site)
            var truth: [String: UInt64] = [:]
            for name in ["old1", "a3", "old3", "a1"] {
                try await Task.wait(for: .seconds(4))
                truth[name] = NodeClock.unixMilliseconds
                try await site.hangUp(name, at: name.hasSuffix("1") ? 1 : 3)
            }
            let cursor = try #require(streams[0].changes.act { $0.last?.cursor })
            try await Player.play(["call late at 3", "mend", "wait 75"], at: site)
            truth["late"] = NodeClock.unixMilliseconds
            try await Player.play(["end late at 3", "wait 3"], at: site)
            for stream in streams {
                #expect(stream.ends.map(\.call).sorted() == truth.keys.sorted() && stream.losses.isEmpty)
                #expect(Set(stream.ends.map(\.change.eventID)) == Set(streams[0].ends.map(\.change.eventID)))
                for (call, end) in stream.ends {
                    #expect(!end.wasFound && abs(Int(end.time.milliseconds) - Int(truth[call] ?? 0)) < 500, "\(call)")
                }
            }
            // The position is from a time at which agent 1 lacked these.
            let resumed = Stream()
            async let _ = resumed.follow(.dialog, at: 2, after: cursor)
            try await Task.wait(for: .seconds(2))
            #expect(Set(resumed.ends.map(\.call)).isSuperset(of: ["a3", "old3", "late"]))
        }
    }

    @Test func `a contact that came and went on the other side reaches the stream`() async throws {
        try await AgentCluster.run(SiteOptions()) { site in
            try await Player.play(["agents"], at: site)
            let stream = Stream()
            async let _ = stream.follow(.contact, at: 1)
            try await Player.play(
                ["wait 3"] + reset + [
                    "register ann bob at 3", "wait 20", "unregister ann at 3", "mend", "wait 70", "agree",
                ],
                at: site)
            var copy: [ClusterRecord.ID: ClusterRecord] = [:]
            let changes = stream.changes.act { $0 }.filter { $0.record != nil }
            for change in changes { change.apply(to: &copy) }
            #expect(
                changes.map { "\($0.change.name) \($0.record?.id.parts[3] ?? "")" } == [
                    "added ann", "added bob", "removed ann",
                ])
            #expect(copy.count == 1 && changes.allSatisfy { $0.node == 3 })
        }
    }

    @Test func `a call that ends with its agent's journal lies in a reported loss`() async throws {
        try await AgentCluster.run(SiteOptions()) { site in
            try await Player.play(["agents"], at: site)
            let stream = Stream()
            async let _ = stream.follow(.dialog, at: 1)
            try await Player.play(["wait 3", "stop agent 2", "start agent 2", "wait 45"], at: site)
            #expect(stream.losses.isEmpty)
            try await Player.play(reset + ["wait 5", "call lost at 3", "end lost at 3"], at: site)
            let time = ReplicaTime(milliseconds: NodeClock.unixMilliseconds)
            try await Player.play(["kill agent 3", "start agent 3", "wait 20", "mend", "wait 70"], at: site)
            #expect(stream.losses.contains { $0.node == 3 && $0.missing?.contains(time) == true })
            #expect(stream.losses.allSatisfy { $0.node == 3 } && stream.changes.act { $0.last?.change } == .current)
        }
    }

    @Test func `a program keeps its contacts on both sides, gets a lease, and repeats a removal`() async throws {
        let settings = "heal: on\nprograms: {publish: true, leases: [{name: billing, nodes: [1, 2, 3]}]}"
        try await AgentCluster.run(SiteOptions(settings: settings)) { site in
            try await Player.play(["agents"], at: site)
            try await Cluster.connect(Self.addresses(3, 1, 2)) { cluster in
                try await Player.play(reset + ["wait 20"], at: site)
                let holder = try await cluster.withLease("billing") { _ in
                    try await site.agents[2]?.get("/v1/leases")?.first?["leases"]?.array?.first
                }
                #expect(holder?["holder"] == 1 && holder?["program"]?.string != nil)
                #expect(try await site.agents[3]?.get("/v1/cluster")?.first?["majority"] == .bool(false))
            }
            try await Cluster.connect(Self.addresses(3, 1, 2)) { cluster in
                var contact = Contact(aor: "web", uri: "sip:web@192.0.2.7", expiresIn: .seconds(600))
                contact.callID = "web"
                try await cluster.publish(contact)
                try await site.expectServers(have: ["web"], within: .zero)
                try await Player.play(["mend", "wait 70", "agree", "kill agent 2"], at: site)
                #expect((try? await cluster.remove(contact)) == nil)
                #expect(await site.records(on: 2) == ["web"])
                try await Player.play(["start agent 2", "expect within 20"], at: site)
            }
        }
    }
}
