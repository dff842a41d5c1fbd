import BINCapture
import BINHealing
import Testing

@testable import BINAgent

@Suite struct RepairJournalTests {
    private func count(writes: Bool, at seconds: [Int64]) -> Int {
        var journal = RepairJournal(writes: writes)
        for second in seconds {
            let repair = Repair(.store, Repair.Subject(.contact), .missing, origin: 2)
            journal.note([repair], on: 1, at: CaptureTime(nanosecondsSinceEpoch: second * 1_000_000_000))
        }
        return journal.repairs(of: nil, limit: 10).count
    }

    @Test func `a report shows a lasting difference once an hour`() {
        #expect(count(writes: false, at: [0, 10, 3599, 3600, 3700]) == 2)
    }

    @Test func `each repair that is written is recorded`() { #expect(count(writes: true, at: [0, 10, 20]) == 3) }
}
