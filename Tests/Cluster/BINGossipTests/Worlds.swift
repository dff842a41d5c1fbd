import BINMessages
import BINSimulation
import BINWire

@testable import BINGossip

let second: Int64 = 1_000_000_000

extension GossipWorld {
    /// Creates a world of `count` nodes that know only the first node.
    static func small(_ count: Int, seed: UInt64 = 1, _ configure: (inout GossipConfiguration) -> Void = { _ in })
        -> GossipWorld
    {
        let world = GossipWorld(seed: seed, usesBytes: true)
        for _ in 0..<count {
            world.add { configuration in
                configuration.neighbours = [GossipWorld.url(0)]
                configure(&configuration)
            }
        }
        return world
    }

    func startAll() { for index in nodes.indices { start(index) } }

    func run(seconds: Int64) { run(until: time + seconds * second) }

    /// Returns how `observer` sees `subject`, both given by index.
    func status(of subject: Int, at observer: Int) -> MemberStatus? {
        nodes[observer].member?.view(of: Int32(subject + 1))?.status
    }

    /// Returns the nodes that own a flag, by index.
    func owners(_ flag: WireName) -> [Int] {
        alive.filter { nodes[$0].member?.owns(flag, at: now($0)) != nil }
    }

    func set(_ key: String, to value: String?, at index: Int) {
        act(index) { try? $0.set(Array(key.utf8), to: value.map { Array($0.utf8) }, at: $1) }
    }

    func value(_ key: String, of subject: Int, at observer: Int) -> String? {
        nodes[observer].member?.value(Array(key.utf8), of: Int32(subject + 1)).map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    /// Returns whether some nodes know another one as alive at its address.
    func see(_ subject: Int, from observers: [Int]) -> Bool {
        observers.allSatisfy { observer in
            let info = nodes[observer].member?.info(of: Int32(subject + 1), at: now(observer))
            return info?.status == .alive && info?.url == nodes[subject].configuration.url
        }
    }

    /// Sends updates in a datagram that seems to come from another node.
    func forge(_ updates: [MemberUpdate], from source: Int, to index: Int) throws {
        var writer = PacketWriter()
        let routing = Routing(cluster: 1, source: Int32(source + 1), destination: Int32(index + 1))
        try GossipMessage.delta(.init(updates: updates)).encode(routing, into: &writer)
        let packet = writer.copyBytes()
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        let source = PacketSource(
            address: nodes[source].configuration.url.address ?? .unspecified, connection: UInt64(source),
            isStream: false)
        act(index) { $0.receive(packet.span.bytes, header, from: source, at: $1) }
    }
}
