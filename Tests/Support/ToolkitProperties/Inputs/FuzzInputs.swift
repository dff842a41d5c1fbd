package import BINWire
import TestSupport

/// Generates and mutates the inputs of a property.
package protocol FuzzInputs: Sendable {
    /// The name under which several properties share their inputs; nil if the inputs are not shared.
    var kind: String? { get }

    /// Returns a new input, generated from the declarations.
    func generate(_ random: inout SeededRandom) -> [UInt8]

    /// Returns a mutated input.
    /// - Parameters:
    ///   - input: the input to change.
    ///   - random: selects the change.
    ///   - plain: changes bytes without knowledge of their meaning. The fuzzer provides this function, which learns
    ///     from comparisons in the tested code.
    func mutate(_ input: [UInt8], _ random: inout SeededRandom, plain: ([UInt8]) -> [UInt8]) -> [UInt8]

    /// Returns seeds made from a recorded packet; none if the packet is of no use for this property.
    func seeds(of packet: [UInt8], _ origin: SeedOrigin) -> [[UInt8]]
}

extension FuzzInputs {
    package var kind: String? { nil }
}

/// Bytes without a known structure, with some examples.
package struct PlainInputs: FuzzInputs {
    let examples: [[UInt8]]

    package init(examples: [[UInt8]] = []) { self.examples = examples }

    package func generate(_ random: inout SeededRandom) -> [UInt8] { examples.randomElement(using: &random) ?? [] }

    package func mutate(_ input: [UInt8], _ random: inout SeededRandom, plain: ([UInt8]) -> [UInt8]) -> [UInt8] {
        random.oneIn(50) ? generate(&random) : plain(input)
    }

    package func seeds(of packet: [UInt8], _ origin: SeedOrigin) -> [[UInt8]] { [] }
}

extension SeededRandom {
    /// Returns true with a probability of 1 to `count`.
    package mutating func oneIn(_ count: Int) -> Bool { below(count) == 0 }

    package mutating func bytes(_ count: Int) -> [UInt8] {
        (0..<max(0, count)).map { _ in UInt8(truncatingIfNeeded: next()) }
    }
}
