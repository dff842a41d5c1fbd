import BINReplica
import BINWire
import Foundation
import Testing

@testable import FuzzProperties

@Suite struct MergingTests {
    @Test func `short histories with many partitions lose no change`() throws {
        var random = SeededRandom(seed: 1)
        let count = ProcessInfo.processInfo.environment["BIN_TESTS_LONG"] == nil ? 500 : 40_000
        var faults: [String] = []
        for _ in 0..<count where faults.count < 5 {
            let steps = (0..<4 + random.next() % 60).map { _ in UInt8(truncatingIfNeeded: random.next() >> 8) }
            for kind in [ClusterRecord.Kind.dialog, .contact] {
                var model = MergingModel(of: kind)
                do {
                    for step in steps { try model.step(step) }
                    try model.finish()
                } catch {
                    faults.append("\(kind) \(steps): \(error)")
                }
            }
        }
        #expect(faults == [])
    }
}
