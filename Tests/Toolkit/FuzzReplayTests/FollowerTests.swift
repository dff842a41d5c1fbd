import BINWire
import FuzzProperties
import TestSupport
import Testing

@Suite struct FollowerTests {
    @Test func `a copy that applies the stream equals the server after any faults`() throws {
        let property = try #require(FuzzProperty.all.first { $0.name == "follower" })
        for seed in 0..<TestEffort.rounds(2000) {
            var random = SeededRandom(seed: UInt64(seed))
            let input = property.inputs.generate(&random)
            let violation = property.violation(by: input.span.bytes)
            try #require(violation == nil, "seed \(seed)")
        }
    }
}
