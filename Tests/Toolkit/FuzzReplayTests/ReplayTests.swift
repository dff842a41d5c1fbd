import BINWire
import Foundation
import FuzzProperties
import TestSupport
import Testing

/// Replays the inputs that the fuzzer stored, without the fuzzer.
@Suite struct ReplayTests {
    static let fuzz = URL(fileURLWithPath: Repository.path("Fuzz"))

    /// Inputs that violated a property in the past, as `property/file`.
    static let regressions: [String] = FuzzProperty.all.map(\.name).flatMap { name in
        let directory = fuzz.appendingPathComponent("Regressions/\(name)")
        let files = try? FileManager.default.contentsOfDirectory(at: directory, includingPropertiesForKeys: nil)
        return (files ?? []).map { "\(name)/\($0.lastPathComponent)" }.sorted()
    }

    static func property(_ name: some StringProtocol) throws -> FuzzProperty {
        try #require(FuzzProperty.all.first { $0.name == name })
    }

    @Test(arguments: regressions)
    func `an input that once broke a property no longer does`(file: String) throws {
        let property = try Self.property(file.prefix { $0 != "/" })
        let bytes = [UInt8](try Data(contentsOf: Self.fuzz.appendingPathComponent("Regressions/\(file)")))
        let violation = property.violation(by: bytes.span.bytes)
        #expect(violation == nil, "\(violation?.description ?? "")")
    }

    @Test(arguments: FuzzProperty.all.map(\.name))
    func `every input of the corpus satisfies its property`(name: String) throws {
        let property = try Self.property(name)
        let file = Self.fuzz.appendingPathComponent("Corpus/\(property.corpus).inputs")
        let inputs = try #require(FuzzCorpus.unpack([UInt8](try Data(contentsOf: file))))
        #expect(!inputs.isEmpty)
        for (place, input) in inputs.enumerated() {
            let violation = property.violation(by: input.span.bytes)
            #expect(violation == nil, "input \(place): \(violation?.description ?? "")")
        }
    }

    @Test(arguments: FuzzProperty.all.map(\.name))
    func `generated and mutated inputs satisfy their property`(name: String) throws {
        let property = try Self.property(name)
        let seed = UInt64.random(in: 0...UInt64.max)
        print("\(name): seed \(seed)")
        var random = SeededRandom(seed: seed)
        for _ in 0..<TestEffort.rounds(200) {
            var input = property.inputs.generate(&random)
            for _ in 0..<4 {
                let violation = property.violation(by: input.span.bytes)
                #expect(violation == nil, "seed \(seed): \(violation?.description ?? "")")
                input = property.inputs.mutate(input, &random) { bytes in
                    // Changes one byte, like a fuzzer that does not know the format.
                    var bytes = bytes
                    if !bytes.isEmpty { bytes[bytes.count / 2] &+= 1 }
                    return bytes
                }
            }
        }
    }
}
