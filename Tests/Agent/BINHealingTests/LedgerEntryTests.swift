import BINSimulation
import Testing

@testable import BINHealing

@Suite struct LedgerEntryTests {
    @Test(arguments: UInt8(0)..<16)
    func `the marks of version 1 keep their meaning`(marks: UInt8) throws {
        var server = ModelServer(1)
        let packet = try #require(server.register(Pair.contact("alice")).first)
        let length = [UInt8(packet.count & 255), UInt8(packet.count >> 8), 0, 0]
        let stored = [0, 0, 0, 0, marks] + [UInt8](repeating: 0, count: 47) + length + packet
        let entry = try #require(LedgerEntry.list(in: stored, Pair.packets)?.first)
        #expect(
            [entry.isFound, entry.isMissing, entry.isContested, entry.isOnTrial]
                == [1, 2, 4, 8].map { marks & $0 != 0 })
        var written: [UInt8] = []
        entry.append(to: &written, forOwnUse: true)
        #expect(written == stored)
    }
}
