import BINWire
import FuzzProperties
import TestSupport
import Testing

@Suite struct ResumedStreamTests {
    @Test func `a program has the state and each call after any changes of agents and restarts`() throws {
        let property = try #require(FuzzProperty.all.first { $0.name == "streams" })
        for seed in 0..<TestEffort.rounds(1000) {
            var random = SeededRandom(seed: UInt64(seed))
            // Most histories lack some kinds of steps, such as restarts.
            let steps = (UInt8(0)..<8).filter { $0 == 4 || Int.random(in: 0..<4, using: &random) > 0 }
            let input = (0..<80).map { _ in
                steps.randomElement(using: &random)! | UInt8.random(in: 0..<32, using: &random) << 3
            }
            let violation = property.violation(by: input.span.bytes)
            try #require(violation == nil, "seed \(seed): \(input)")
        }
    }
}
