import BINCapture
import BINMessages
import Testing

@testable import BINAnalysis

@Suite struct RecentRegistrationsTests {
    private func removers(_ packets: [(kind: MessageKind, node: Int32, second: Int64)]) -> [Int32] {
        var registrations = RecentRegistrations()
        for (kind, node, second) in packets {
            let time = CaptureTime(nanosecondsSinceEpoch: (1_800_000_000 + second) * 1_000_000_000)
            registrations.note(kind, of: 1, by: node, at: time) { "alice" }
        }
        return registrations.removals.map(\.remover)
    }

    @Test(arguments: 0...2) func `an unregistration is never premature`(position: Int) {
        var packets: [(kind: MessageKind, node: Int32, second: Int64)] = [(.contactDelete, 3, 0), (.aorDelete, 3, 0)]
        packets.insert((.aorInsert, 2, 0), at: position)
        #expect(removers(packets).isEmpty)
    }

    @Test func `other deletions do not hide a premature removal`() {
        #expect(removers([(.aorInsert, 2, 0), (.aorDelete, 3, 0), (.aorDelete, 3, 0)]) == [3])
        #expect(removers([(.contactDelete, 2, 0), (.aorInsert, 2, 0), (.aorDelete, 3, 0)]) == [3])
        #expect(removers([(.contactDelete, 3, 0), (.aorInsert, 2, 5), (.aorDelete, 3, 5)]) == [3])
    }
}
