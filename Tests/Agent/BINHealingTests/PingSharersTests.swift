import BINMessages
import BINWire
import Testing

@testable import BINHealing

@Suite struct PingSharersTests {
    private let packets: RecordPackets

    init() throws {
        packets = try #require(RecordPackets(Release(4, 0, 1), routing: Routing(cluster: 1, source: 9, destination: 1)))
    }

    private func time(_ seconds: Int64) -> Instant {
        Instant(nanoseconds: seconds * 1_000_000_000, unixSeconds: seconds)
    }

    private func update(of peer: Int32, state value: Int32) throws -> [UInt8] {
        var (texts, state, node, update) = (TextArena(), CapabilityState(), NodeCapabilities(), CapabilityUpdate())
        (state.capability, state.state) = (texts.add(CapabilityName.contacts), value)
        (node.node, node.capabilities) = (peer, [state])
        (update.origin.cluster, update.origin.source, update.nodes) = (1, peer, [node])
        return try #require(packets.encode(update, packets.sync, texts.bytes))
    }

    @Test func `only a peer that has long been synced is called so, until the server has taken it`() throws {
        var sharers = PingSharers(packets)
        for peer: Int32 in [2, 3, 4] { sharers.note(try update(of: peer, state: 0), at: time(0)) }
        sharers.note(try update(of: 4, state: 1), at: time(0))
        let requests = [1, 2].map { sharers.requestForTable(among: [2, 9], at: time($0)) != nil }
        #expect(requests == [true, false])
        var sent: [Int64: [Int32?]] = [:]
        for second in 1...Int64(200) {
            let repairs = sharers.repairs(synced: second > 5 ? [2, 4] : [], among: [2, 3, 4, 9], at: time(second))
            if !repairs.isEmpty { sent[second] = repairs.map(\.origin) }
            // The first packet is lost, and the server answers the second.
            for packet in repairs.flatMap(\.packets) where second > 20 { sharers.note(packet, at: time(second)) }
        }
        #expect(sent == [16: [2], 77: [2]])
    }
}
