import BINMessages
import BINReplica
import BINWire
import CReference
import Measuring

/// A packet of profile counters or of pipes, as OpenSIPS 4.0 sends it.
struct CounterPacket {
    static let release = Release(4, 0, 1)
    static let routing = Routing(cluster: 1, source: 1, destination: 9)

    private let bytes: [UInt8]
    private let hasPipes: Bool
    private let profileLayout = DialogLayout.allCases.last { $0.releases.contains(release) }
    private let pipeLayout = PipeLayout.allCases.last { $0.releases.contains(release) }

    init(_ packets: [[UInt8]], hasPipes: Bool) {
        precondition(packets.count == 1, "all records must fit into one packet")
        (bytes, self.hasPipes) = (packets[0], hasPipes)
    }

    func work(named name: String) -> [Work] {
        [
            Work("decode \(name)", decode, inC(c_decode_counters)),
            Work("encode \(name)", encode, inC(c_encode_counters)),
            Work("apply \(name)", apply, inC(c_apply_counters)),
        ]
    }

    private func inC(_ work: @escaping (UnsafePointer<CChar>?, CInt, CInt, Int) -> UInt64) -> (Int) -> UInt64 {
        bytes.inC { work($0, $1, hasPipes ? 1 : 0, $2) }
    }

    private func decode(_ rounds: Int) -> UInt64 {
        if hasPipes {
            decode(rounds, in: pipeLayout) { (message: PipeCounters) in
                message.pipes.reduce(0) { $0 &+ UInt64($1.name.length) &+ UInt64(truncatingIfNeeded: $1.counter) }
            }
        } else {
            decode(rounds, in: profileLayout) { (message: ProfileCounters) in
                message.profiles.reduce(0) { $0 &+ UInt64($1.profile.length) &+ UInt64(truncatingIfNeeded: $1.counter) }
            }
        }
    }

    @inline(__always)
    private func decode<M: Message>(_ rounds: Int, in layout: M.Layout?, _ touch: (M) -> UInt64) -> UInt64 {
        guard let layout else { return 0 }
        let span = bytes.span.bytes
        var message = M()
        var sum: UInt64 = 0
        for _ in 0..<rounds {
            do throws(WireError) {
                let header = try PacketHeader(parsing: span, framing: .v2_3)
                try message.decode(span, range: header.bodyOffset..<(header.length - Self.routing.size), in: layout)
            } catch {
                return 0
            }
            sum &+= touch(message)
        }
        return sum
    }

    private func encode(_ rounds: Int) -> UInt64 {
        let sum =
            hasPipes
            ? try? encode(PipeCounters.self, rounds, in: pipeLayout)
            : try? encode(ProfileCounters.self, rounds, in: profileLayout)
        return sum ?? 0
    }

    @inline(__always)
    private func encode<M: Message>(_: M.Type, _ rounds: Int, in layout: M.Layout?) throws(WireError) -> UInt64 {
        guard let layout else { return 0 }
        let span = bytes.span.bytes
        let header = try PacketHeader(parsing: span, framing: .v2_3)
        var message = try M(decoding: OpenedPacket(span, header), in: layout)
        let capability = try header.capability.bytes(in: span)
        var writer = PacketWriter()
        var sum: UInt64 = 0
        for _ in 0..<rounds {
            try writer.begin(capability: capability, type: header.type, version: header.version, framing: .v2_3)
            try message.encode(from: span, in: layout, into: &writer)
            try writer.finish(routing: Self.routing)
            sum &+= UInt64(writer.bytes.byteCount)
        }
        return sum
    }

    /// Applies the packet as if several nodes sent it in turn. As on a real cluster, most counts repeat the last one.
    private func apply(_ rounds: Int) -> UInt64 {
        let span = bytes.span.bytes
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
