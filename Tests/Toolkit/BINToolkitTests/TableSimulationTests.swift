import BINWire
import TestSupport
import Testing
import ToolkitProperties

@Suite struct TableSimulationTests {
    @Test(arguments: 0..<TestEffort.rounds(1000))
    func `under faults, each copy equals its table at a revision, and no batch is seen in part`(seed: Int) throws {
        var random = SeededRandom(seed: UInt64(seed))
        var model = try TableModel()
        for byte in random.bytes(1000) { try model.step(byte) }
        let currentCopies = model.currentCopies
        #expect(currentCopies > 0)
        try model.finish()
    }
}
