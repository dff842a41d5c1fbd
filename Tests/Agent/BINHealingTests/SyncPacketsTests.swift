import BINWire
import Testing

@testable import BINHealing

@Suite struct SyncPacketsTests {
    @Test(arguments: 1...UInt64(3))
    func `packets of several blocks come back whole and in order`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let packets = (0..<100).map { [UInt8](repeating: $0, count: random.below(65_536)) + [1, 2, 3] }
        let split = random.below(packets.count)
        let sum = SyncPackets(packets[..<split]) + [] + SyncPackets(packets[split...])
        #expect(sum.elementsEqual(packets))
        #expect(packets.indices.allSatisfy { sum[$0, packets[$0].count - 2..<packets[$0].count] == [2, 3] })
    }
}
