import NIOCore
import Testing

@testable import BINTransport

@Suite struct ReadGatheringTests {
    /// Returns the number of pauses in the third second of a stream.
    private func pauses(packetsPerSecond rate: Int, bytes: Int) -> Int {
        var gathering = ReadGathering()
        return (0..<3 * rate).count { number in
            gathering.note(packets: 1, bytes: bytes)
            let waits = gathering.waits(at: .uptimeNanoseconds(UInt64(1_000_000_000 * number / rate)))
            return waits && number >= 2 * rate
        }
    }

    @Test func `only a steady stream of small reads waits`() {
        #expect(pauses(packetsPerSecond: 1000, bytes: 300) == 1000)
        #expect(pauses(packetsPerSecond: 100, bytes: 300) == 0)
        #expect(pauses(packetsPerSecond: 1000, bytes: 32_000) == 0)
    }
}
