import BINWire

/// A property that must hold for every input.
///
/// The fuzzer searches for inputs that violate the property. The tests replay the corpus, and all inputs that violated
/// the property in the past.
public struct FuzzProperty: Sendable {
    /// The name of the property, of its fuzz target and of the folder with its regressions.
    public let name: String
    /// The name of the corpus, which properties with the same kind of input share.
    public var corpus: String { inputs.kind ?? name }
    /// The maximum length of an input, in bytes.
    public let largestInput: Int
    /// Generates and mutates inputs so that they pass the first checks.
    package let inputs: any FuzzInputs
    package let check: @Sendable (RawSpan) throws(Violation) -> Void

    package init(
        _ name: String, largestInput: Int, inputs: any FuzzInputs,
        check: @escaping @Sendable (RawSpan) throws(Violation) -> Void
    ) {
        self.name = name
        self.largestInput = largestInput
        self.inputs = inputs
        self.check = check
    }

    /// Returns a mutated input. `seed` selects the change, and `plain` changes bytes without knowledge of their meaning.
    public func mutate(_ input: [UInt8], seed: UInt64, plain: ([UInt8]) -> [UInt8]) -> [UInt8] {
        var random = SeededRandom(seed: seed)
        return inputs.mutate(input, &random, plain: plain)
    }

    /// Returns the violation that `input` causes; nil if the property holds. A trap is also a violation, but it ends
    /// the process.
    public func violation(by input: RawSpan) -> Violation? {
        do throws(Violation) {
            try check(input)
            return nil
        } catch {
            return error
        }
    }
}

/// A description of how a property was violated.
public struct Violation: Error, CustomStringConvertible {
    public let description: String

    package init(_ description: String) { self.description = description }
}

/// Throws a violation unless `condition` holds.
package func require(_ condition: Bool, _ words: @autoclosure () -> String) throws(Violation) {
    guard condition else { throw Violation(words()) }
}

extension FuzzProperty {
    /// The properties of the wire format, the codecs, the transports, the captures and the cluster member.
    public static let toolkit: [FuzzProperty] =
        [.splitter] + Framing.allCases.map { .framing($0) } + [
            .messages, .roundTrip, .differential, .interpreter, .replication, .inflate, .envelope, .sync, .dialogText,
            .keyValues, .captureFile, .reassembly, .cluster, .address, .receivePath, .acknowledgedStream, .table,
            .tablePackets, .codableMessage,
        ]
}
