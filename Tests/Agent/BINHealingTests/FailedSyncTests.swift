import BINMessages
import BINSimulation
import Testing

@testable import BINHealing

@Suite struct FailedSyncTests {
    @Test func `a sync has failed if it timed out, or if nothing followed its request`() {
        let reports = [
            "Sync requested from node [1]", "Sync timed out, received [7] chunks", "Sync started from node [1]",
            "Sync request postponed", nil,
        ]
        #expect(reports.map { FailedSync(report: $0) != nil } == [true, true, false, false, false])
    }

    @Test func `the end of a failed sync follows a packet for each call, and changes none`() throws {
        let pair = Pair()
        var server = ModelServer(1)
        for name in ["first", "second"] { _ = server.invite(ModelCall(name, tag: "vip")) }
        let agent = try #require(pair.agents[0])
        let records = try #require(server.snapshot(of: [.dialog], for: agent))
        let failed = try #require(FailedSync(report: "Sync timed out, received [7] chunks"))
        let writes = failed.writes(keeping: records, of: 1, at: pair.now)
        let kept = writes.dropLast().flatMap(\.packets)
        #expect(Set(kept.compactMap(Pair.packets.version).map(\.key.name)) == Set(records.others.map(\.key.name)))
        #expect(writes.last == Pair.packets.repair(completing: .dialog, chunks: 7).write)
        let before = server.dialogs
        for packet in kept { server.apply(packet) }
        #expect(server.dialogs == before && before.count == 2)
    }
}
