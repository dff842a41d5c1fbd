import BINCapture
import BINMessages
import BINWire
import Testing

@testable import BINAnalysis

/// The hosts 1 and 2 each have a server with that id.
@Suite struct GuestTrafficTests {
    private var observer = ClusterObserver(release: .newest)

    private func host(_ number: Int) throws -> IPAddress { try #require(IPAddress("192.0.2.\(number)")) }

    private mutating func send(from source: Int32, to destination: Int32, hosts: (Int, Int)) throws {
        var producer = try ReplicationProducer(
            for: .newest, routing: Routing(cluster: 1, source: source, destination: destination))
        let packet = try producer.insert(AoRRecord(AddressOfRecord("alice")))
        let origin = try PacketOrigin(
            time: .now, transport: .tcp, source: IPEndpoint(host(hosts.0), port: 40000),
            destination: IPEndpoint(host(hosts.1), port: 5555))
        try observer.receive(packet.span.bytes, PacketHeader(datagram: packet.span.bytes, framing: .v2_3), from: origin)
    }

    @Test(arguments: [Int32(2), 7])
    mutating func `a change that is forwarded to a guest shows no server`(receiver: Int32) throws {
        try send(from: 1, to: 2, hosts: (1, 2))
        try send(from: 2, to: 1, hosts: (2, 1))
        try send(from: 9, to: receiver, hosts: (1, Int(receiver)))
        #expect(observer.roles[1] == .server && (observer.roles[9] == .server) == (receiver == 2))
    }

    @Test(arguments: [IPAddress(127, 0, 0, 1), IPAddress(192, 0, 2, 3)])
    mutating func `the PONG with which an agent frees a link claims no node id`(sender: IPAddress) throws {
        var pong = Pong()
        (pong.origin.cluster, pong.origin.source) = (1, 2)
        let layout = try #require(ReplicationLayouts(.newest).sync)
        let routing = Routing(cluster: 1, source: 2, destination: 1)
        let packet = try #require(pong.packet(in: layout, texts: [], routing: routing))
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        for (step, source) in try [host(2), sender, host(2)].enumerated() {
            let origin = try PacketOrigin(
                time: CaptureTime.now.adding(seconds: Double(4 * step)), transport: .tcp,
                source: IPEndpoint(source, port: UInt16(40000 + step)), destination: IPEndpoint(host(1), port: 5555))
            observer.receive(packet.span.bytes, header, from: origin)
        }
        #expect(observer.claims.shared.map(\.node) == (sender.isLoopback ? [] : [2]))
    }

    @Test(arguments: [ObservedCluster.Role.observer, .server])
    mutating func `a guest at the address of a server is no detour`(role: ObservedCluster.Role) throws {
        observer.located[try host(1)] = 7
        observer.note(role, of: 7)
        try send(from: 2, to: 1, hosts: (2, 1))
        let detour = observer.detours[NodePair(2, 1)] ?? nil
        #expect((detour != nil) == (role == .server))
    }
}
