import BINMessages
import BINReplica
import BINWire
import CReference
import Measuring

/// The calls that Guides/packets.md teaches for profile counters or for pipes, as OpenSIPS 4.0 sends them.
struct CounterCalls {
    typealias Producing = (inout ReplicationProducer) throws -> [[UInt8]]

    private static let release = Release(4, 0, 1)
    private static let routing = Routing(cluster: 1, source: 1, destination: 9)

    private let packet: [UInt8]
    private let hasPipes: Bool
    private let write: Producing

    init(hasPipes: Bool, _ write: @escaping Producing) throws {
        var producer = try ReplicationProducer(for: Self.release, routing: Self.routing)
        let packets = try write(&producer)
        precondition(packets.count == 1, "all records must fit into one packet")
        packet = packets[0]
        self.hasPipes = hasPipes
        self.write = write
    }

    func work(named name: String) -> [Work] {
        [
            Work("read \(name), borrowed", borrow, inC(c_decode_counters)),
            Work("read \(name) as values", consume, inC(c_decode_counters)),
            Work("read \(name) as values, and each text", consumeStrings, inC(c_string_counters)),
            Work("write \(name)", produce, inC(c_encode_counters)),
            Work("apply \(name)", apply, inC(c_apply_counters)),
        ]
    }

    private func inC(_ work: @escaping (UnsafePointer<CChar>?, CInt, CInt, Int) -> UInt64) -> (Int) -> UInt64 {
        packet.inC { work($0, $1, hasPipes ? 1 : 0, $2) }
    }

    private func borrow(_ rounds: Int) -> UInt64 {
        var consumer = ReplicationConsumer(release: Self.release)
        var sum = 0
        for _ in 0..<rounds {
            try? consumer.forEach(in: packet) { event in
                switch event.change {
                case .profileCount(let count): sum &+= count.profile.bytes.byteCount &+ Int(count.count)
                case .pipeCount(let pipe): sum &+= pipe.name.bytes.byteCount &+ Int(pipe.count)
                default: break
                }
            }
        }
        return UInt64(sum)
    }

    private func consume(_ rounds: Int) -> UInt64 {
        consume(rounds, profile: { Int($0.count) }, pipe: { Int($0.count) })
    }

    private func consumeStrings(_ rounds: Int) -> UInt64 {
        consume(rounds, profile: { $0.profile.utf8.count + ($0.value?.utf8.count ?? 0) }, pipe: { $0.name.utf8.count })
    }

    @inline(__always)
    private func consume(_ rounds: Int, profile: (ProfileCount) -> Int, pipe: (PipeCount) -> Int) -> UInt64 {
        var consumer = ReplicationConsumer(release: Self.release)
        var sum = 0
        for _ in 0..<rounds {
            for event in (try? consumer.events(of: packet)) ?? [] {
                switch event.change {
                case .profileCounts(let counts): for count in counts { sum &+= profile(count) }
                case .pipeCounts(let pipes): for count in pipes { sum &+= pipe(count) }
                default: break
                }
            }
        }
        return UInt64(sum)
    }

    private func produce(_ rounds: Int) -> UInt64 {
        guard var producer = try? ReplicationProducer(for: Self.release, routing: Self.routing) else { return 0 }
        var sum = 0
        for _ in 0..<rounds { sum &+= (try? write(&producer))?[0].count ?? 0 }
        return UInt64(sum)
    }

    /// Applies the packet as if several nodes sent it in turn. As on a real cluster, most counts repeat the last one.
    private func apply(_ rounds: Int) -> UInt64 {
        let span = packet.span.bytes
        var replica = Replica(ReplicaConfiguration(release: Self.release, seed: 1))
        var changes = ReplicaChanges()
        for round in 0..<rounds {
            guard let header = try? PacketHeader(parsing: span, framing: .v2_3) else { return 0 }
            let (node, time) = (Int32(1 + round % Int(C_PEERS)), ReplicaTime(milliseconds: UInt64(round)))
            replica.apply(span, header, from: node, release: Self.release, at: time, into: &changes)
            changes.removeAll()
        }
        return UInt64(replica.profiles.count + replica.pipes.count)
    }
}
