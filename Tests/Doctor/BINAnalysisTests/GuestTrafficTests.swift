import BINCapture
import BINMessages
import BINWire
import Testing

@testable import BINAnalysis

/// The hosts 1 and 2 each have a server with that id.
@Suite struct GuestTrafficTests {
    private var observer = ClusterObserver(release: .newest)

    private func host(_ number: Int) throws -> IPAddress { try #require(IPAddress("192.0.2.\(number)")) }

    @Test(arguments: [UInt8(2), 7])
    mutating func `a change that is forwarded to a guest shows no server`(receiver: UInt8) throws {
        try observer.register(from: 1, to: 2, hosts: (1, 2))
        try observer.register(from: 2, to: 1, hosts: (2, 1))
        try observer.register(from: 9, to: receiver, hosts: (1, receiver))
        #expect(observer.roles[1] == .server && (observer.roles[9] == .server) == (receiver == 2))
    }

    @Test(arguments: [UInt8(0), 3])
    mutating func `the PONG with which an agent frees a link claims no node id`(sender: UInt8) throws {
        var pong = Pong()
        (pong.origin.cluster, pong.origin.source) = (1, 2)
        let layout = try #require(ReplicationLayouts(.newest).sync)
        let routing = Routing(cluster: 1, source: 2, destination: 1)
        let packet = try #require(pong.packet(in: layout, texts: [], routing: routing))
        for (step, source) in [2, sender, 2].enumerated() {
            try observer.receive(packet, hosts: (source, 1), port: UInt16(40000 + step), at: Int64(4 * step))
        }
        #expect(observer.claims.shared.map(\.node) == (sender == 0 ? [] : [2]))
        #expect(observer.node(at: IPAddress(127, 0, 0, 1)) == nil)
        #expect(try observer.node(at: host(3)) == (sender == 0 ? nil : 2))
    }

    @Test mutating func `the gossip of an agent is no sign of its server`() throws {
        var sealed = GossipSealed()
        (sealed.nonce, sealed.box) = (Text(0..<24), Text(24..<64))
        let routing = Routing(cluster: 1, source: 1, destination: 2)
        let packet = try #require(sealed.packet(in: .a, texts: Array(repeating: 7, count: 64), routing: routing))
        try observer.register(from: 1, to: 2)
        let sign = try #require(observer.cluster()?.nodes[1]?.lastSign)
        try observer.receive(packet, hosts: (1, 2), at: 60)
        #expect(observer.cluster()?.nodes[1]?.lastSign == sign)
    }

    @Test(arguments: [ObservedCluster.Role.observer, .server])
    mutating func `a guest at the address of a server is no detour`(role: ObservedCluster.Role) throws {
        observer.located[try host(1)] = 7
        observer.note(role, of: 7)
        try observer.register(from: 2, to: 1, hosts: (2, 1))
        let detour = observer.detours[NodePair(2, 1)] ?? nil
        #expect((detour != nil) == (role == .server))
    }
}
