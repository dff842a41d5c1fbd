import BINMessages
import BINWire
import Testing

@testable import BINHealing

@Suite struct DonorWaitTests {
    @Test func `a server that has waited for ten seconds beside a donor hears of all peers at once`() throws {
        let packets = try #require(
            RecordPackets(Release(3, 6, 8), routing: Routing(cluster: 1, source: 9, destination: 1)))
        let (contacts, dialogs) = (CapabilityName.contacts, CapabilityName.dialogs)
        var (wait, sent) = (DonorWait(packets), [Int64: [[UInt8]]]())
        for second in 1...Int64(200) {
            let synced: [Int32: [String]] = [
                2: second < 20 ? [dialogs] : [contacts, dialogs], 3: [dialogs, ""], 4: [],
            ]
            let repairs = wait.repairs(
                awaited: second < 100 ? [contacts] : [], synced: synced, among: [2, 3, 4, 9],
                at: Instant(nanoseconds: second * 1_000_000_000, unixSeconds: second))
            if !repairs.isEmpty { sent[second] = repairs.flatMap(\.packets) }
        }
        #expect(sent.mapValues(\.count) == [30: 1, 90: 1])
        let packet = try #require(sent[30]?.first)
        let update = try #require(packets.update(in: packet, by: 9))
        #expect(update.nodes.map { [$0.node] + $0.capabilities.map(\.state) } == [[2, 1, 1], [3, 1]])
    }
}
