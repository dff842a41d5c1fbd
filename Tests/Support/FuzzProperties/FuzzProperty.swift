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
    public let inputs: any FuzzInputs
    let check: @Sendable (RawSpan) throws(Violation) -> Void

    init(
        _ name: String, largestInput: Int, inputs: any FuzzInputs,
        check: @escaping @Sendable (RawSpan) throws(Violation) -> Void
    ) {
        self.name = name
        self.largestInput = largestInput
        self.inputs = inputs
        self.check = check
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

    init(_ description: String) { self.description = description }
}

/// Throws a violation unless `condition` holds.
func require(_ condition: Bool, _ words: @autoclosure () -> String) throws(Violation) {
    guard condition else { throw Violation(words()) }
}

extension FuzzProperty {
    /// Every property, in the order of the table in `Fuzz/README.md`.
    public static let all: [FuzzProperty] = Array([[.splitter], framings, others, encrypted, sqlite, redis].joined())

    private static let framings: [FuzzProperty] = Framing.allCases.map { .framing($0) }
    private static let others: [FuzzProperty] = [
        .messages, .roundTrip, .differential, .interpreter, .replication, .replica, .follower, .localChanges, .inflate,
        .envelope,
        .sync, .dialogText, .keyValues, .captureFile, .reassembly, .cluster, .gossip, .failover, .relay, .address,
        .requestTarget, .provisioning, .management, .agent, .changeLogs, .healing, .syncScheduler, .serverScript,
        .pastedText, .text,
        .json, .jsonInput, .keyTables, .duties, .sipSyntax, .frames, .streams, .schema, .customMessage, .filter,
        .httpRequest, .httpBody, .cInterface, .doctor, .operations, .merging, .receivePath, .acknowledgedStream,
    ]

    private static let encrypted: [FuzzProperty] = {
        #if Sodium
            [.sealed]
        #else
            []
        #endif
    }()

    private static let sqlite: [FuzzProperty] = {
        #if SQLite
            [.sqliteStore]
        #else
            []
        #endif
    }()

    private static let redis: [FuzzProperty] = {
        #if Redis
            [.redisStore]
        #else
            []
        #endif
    }()
}
