import BINWire
import FuzzProperties
import TestSupport
import Testing

@Suite struct RelayTests {
    @Test func `a relay neither loses nor revives phones after any faults`() throws {
        let property = try #require(FuzzProperty.all.first { $0.name == "relay" })
        for seed in 0..<TestEffort.rounds(1500) {
            var random = SeededRandom(seed: UInt64(seed))
            let input = (0..<50).map { _ in UInt8.random(in: 0 ... .max, using: &random) }
            let violation = property.violation(by: input.span.bytes)
            try #require(violation == nil, "seed \(seed)")
        }
    }
}
