import BINMessages
import BINReplica
import ServerFacts
import Testing

@testable import BINAnalysis

@Suite struct TakeoverOutlookTests {
    private func pair(modules: [String] = [], _ values: [String: String] = [:]) -> Pair {
        var pair = Pair()
        for id: Int32 in [1, 2] {
            pair.hosts[id]?.values = values.mapValues { [$0] }
            pair.hosts[id]?.values[ServerSettings.modules] = modules
            pair.hosts[id]?.localBindsOnly = []
        }
        return pair
    }

    private func outlook(_ pair: inout Pair) throws -> TakeoverOutlook {
        pair.look()
        let cluster = pair.observer.cluster()
        return try #require(cluster.takeovers(in: ClusterPicture(cluster)).first).outlook
    }

    @Test func `a loss that no setting prevents is stated, and is no fault`() throws {
        var pair = pair()
        var sockets = RecordSockets()
        for socket in ["tcp", "tcp", "wss"].map({ "\($0):192.0.2.50:5060" }) {
            sockets.add(socket, isDialog: false, tag: nil)
            sockets.addConnectedContact(at: socket)
        }
        for id: Int32 in [1, 2] { pair.hosts[id]?.sockets += sockets.uses.keys }
        pair.observer.note(sockets)
        let losses = try outlook(&pair).losses
        #expect(losses.first?.hasPrefix("the connections of 2 phones on TCP and 1 phone on WebSocket") == true)
        #expect(losses.contains { $0.hasPrefix("ringing calls") })
        #expect(pair.look().isEmpty && pair.takeovers.allSatisfy { $0.hasPrefix("2 ready") })
    }

    @Test func `state that a setting could share is lost without it, and unknown in separate databases`() throws {
        var local = pair(modules: ["presence"])
        #expect(
            try outlook(&local).losses.contains { $0.hasPrefix("presence subscriptions") && $0.contains("fallback2db") }
        )
        var separate = pair(modules: ["presence"], ["presence.fallback2db": "1", "presence.db_url": "local"])
        #expect(try outlook(&separate).unchecked.contains("presence subscriptions"))
        var common = pair(modules: ["presence"], ["presence.fallback2db": "1", "presence.db_url": "db/sip"])
        #expect(try outlook(&common).survivors.contains("presence subscriptions"))
    }

    @Test func `a table that was not compared is not said to survive`() throws {
        var pair = pair(modules: ["drouting", "permissions"])
        #expect(Set(try outlook(&pair).unchecked).isSuperset(of: ["rules of drouting", "the table of permissions"]))
    }

    @Test func `a server that could not start as a backup is named until its sysctl is set`() throws {
        var pair = pair()
        pair.hosts[1]?.localBindsOnly = [4, 6]
        #expect(try outlook(&pair).losses.contains { $0.contains("node 1 could not start") })
        #expect(pair.look().names == ["warning blocked-restart"])
        pair.hosts[1]?.localBindsOnly = [6]
        #expect(try outlook(&pair).survivors.contains("the ability to restart a backup") && pair.look().isEmpty)
    }

    @Test func `pings that are switched off on the backup are a loss`() throws {
        var pair = pair()
        pair.hosts[2]?.pingsPhones = false
        #expect(try outlook(&pair).losses.contains { $0.hasPrefix("NAT pings") })
    }
}
