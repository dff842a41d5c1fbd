import BINConformance
import BINFormats
import Foundation
import Testing

@Suite struct VectorProgramTests {
    static let vectors = ConformanceTests.specification.appendingPathComponent("vectors").path
    static let hasPython = FileManager.default.isExecutableFile(atPath: "/usr/bin/python3")

    private func run(_ options: [String] = [], _ program: [String]) async throws -> (
        status: Int32, output: String, errors: String
    ) {
        let result = try await Tool.run(["vectors", "run", "--vectors", Self.vectors] + options + ["--"] + program)
        return (result.status, result.output, result.errors)
    }

    @Test(.enabled(if: hasPython)) func `a Python decoder that uses only the layouts passes all vectors`() async throws
    {
        let result = try await run(["--json"], ["python3", "\(Self.vectors)/decode.py"])
        #expect(result.status == 0, "\(result.output)\(result.errors)")
        let sums = try JSONParser.parse(Array(result.output.utf8))
        #expect(sums["failed"]?.integer == 0)
        // Only the envelopes are skipped.
        let name = "ext-deflate.json"
        let envelopes = try VectorCheck(try VectorFolder(Self.vectors).read(name), name: name)
        #expect(sums["skipped"]?.integer == Int64(envelopes.tests))
    }

    @Test func `a program that accepts every packet without any fields fails`() async throws {
        let answer = #"sed -u 's/.*"tcId":\([0-9]*\).*/{"tcId":\1,"result":"valid","fields":{}}/'"#
        let result = try await run(["--only", "pua.json", "--json"], ["sh", "-c", answer])
        #expect(result.status == 3)
        let lines = try result.output.split(separator: "\n").map { try JSONParser.parse(Array($0.utf8)) }
        #expect(lines.last?["tests"] == lines.last?["failed"])
        #expect(lines.first?["file"]?.string == "pua.json")
    }

    @Test func `a program that refuses every packet passes the invalid vectors, unless reasons are compared`()
        async throws
    {
        let answer = #"sed -u 's/.*"tcId":\([0-9]*\).*/{"tcId":\1,"result":"invalid"}/'"#
        let program = ["sh", "-c", answer]
        let plain = try JSONParser.parse(
            Array(try await run(["--only", "pua.json", "--json"], program).output.split(separator: "\n").last!.utf8))
        let strict = try JSONParser.parse(
            Array(
                try await run(["--only", "pua.json", "--json", "--reasons"], program).output.split(separator: "\n")
                    .last!.utf8
            ))
        #expect((plain["passed"]?.integer ?? 0) > 10)
        // Only the vectors pass that a receiver may either read or refuse.
        #expect((strict["passed"]?.integer ?? 0) < 5)
    }

    @Test(arguments: [
        (["true"], "ended before"), (["sh", "-c", "while read -r line; do echo nonsense; done"], "is not JSON"),
        (["sh", "-c", "while read -r line; do echo '{\"tcId\":1}'; done"], "does not have the tcId"),
        (["sh", "-c", "cat >/dev/null"], "did not answer"), (["/nowhere/decoder"], "cannot start"),
    ])
    func `a program that violates the protocol is reported in one sentence, with status 1`(
        program: [String], word: String
    ) async throws {
        let result = try await run(["--only", "pua.json", "--timeout", "1"], program)
        #expect(result.status == 1)
        #expect(result.errors.contains(word), "\(result.errors)")
    }

    @Test func `vectors run needs a program`() async throws {
        #expect(try await Tool.run(["vectors", "run"]).status == 2)
    }
}
