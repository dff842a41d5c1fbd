import BINCapture
import BINCluster
import BINHTTP
import BINMessages
import BINReplica
import Testing

@Suite struct DeprecatedTests {
    @available(*, deprecated)
    @Test func `former addresses have the same values`() {
        let port: UInt16 = 5556
        #expect(NodeURL("bins:10.0.0.1:5556") == NodeURL(.bins, host: "10.0.0.1", port: port))
        #expect(Endpoint(IPAddress(10, 0, 0, 1), port: port).address == PeerAddress("10.0.0.1"))
        #expect(SenderAddress(high: 1, low: 2).low == 2 && HTTPCall(host: "h", port: 1).host == "h")
    }

    @available(*, deprecated)
    @Test func `members hand over their actions in the former way`() throws {
        let (own, other) = (NodeURL(host: "10.0.0.1", port: 1), NodeURL(host: "10.0.0.2", port: 1))
        let now = Instant(nanoseconds: 1, unixSeconds: 1)
        var configuration = MemberConfiguration(cluster: 1, node: 1, url: own, release: .newest)
        configuration.nodes = [NodeConfiguration(node: 2, url: other)]
        var (member, actions) = (try ClusterMember(configuration), [ClusterAction]())
        member.start(at: now, into: &actions)
        #expect(!actions.isEmpty && member.actions.isEmpty)
        var settings = GossipConfiguration(cluster: 1, node: 1, url: own)
        settings.neighbours = [other]
        var gossip = GossipMember(settings, memory: nil, seed: 1, at: now)
        let first: [GossipAction] = gossip.start(at: now)
        #expect(!first.isEmpty && gossip.actions.isEmpty)
    }

    @available(*, deprecated)
    @Test func `the size of a profile has its own count`() throws {
        var profiles = Replica(ReplicaConfiguration(release: .newest, seed: 0)).profiles
        _ = try profiles.setOwn("tenant", value: "a", count: 3)
        #expect(profiles.sizes(of: "tenant", at: ReplicaTime(milliseconds: 0)).map(\.own.count) == [3])
    }
}
