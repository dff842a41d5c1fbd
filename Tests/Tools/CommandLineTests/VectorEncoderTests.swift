import BINConformance
import BINFormats
import BINWire
import Foundation
import Testing

@Suite struct VectorEncoderTests {
    private static let example = "python3 '\(VectorProgramTests.vectors)/encode.py'"

    /// Runs a shell command as the encoder.
    private func run(_ options: [String], _ command: String) async throws -> Tool.Result {
        try await Tool.run(
            ["vectors", "run", "--encoder", "--vectors", VectorProgramTests.vectors] + options + [
                "--", "sh", "-c", command,
            ])
    }

    private func objects(in result: Tool.Result) throws -> [JSONValue] {
        try result.lines.map { try JSONParser.parse(Array($0.utf8)) }
    }

    /// Returns a command that gives each question the same answer.
    private static func answering(_ members: String) -> String {
        #"sed -u 's/.*"tcId":\([0-9]*\).*/{"tcId":\1,\#(members)}/'"#
    }

    @Test(.enabled(if: VectorProgramTests.hasPython)) func `the example encoder passes, and skips no contact`()
        async throws
    {
        let all = try await run(["--json"], Self.example)
        #expect(all.status == 0, "\(all.output)\(all.errors)")
        #expect(try objects(in: all).last?["passed"]?.integer ?? 0 > 1000)
        let contacts = try objects(in: await run(["--json", "--only", "usrloc-contact-repl.json"], Self.example))
        #expect(contacts.last?["skipped"]?.integer == 0)
        #expect(contacts.last?["passed"]?.integer ?? 0 > 100)
    }

    /// This covers the values that the example skips. Sync chunks have the same values as the messages.
    @Test func `the fields of a valid packet determine its bytes`() throws {
        let folder = try VectorFolder(VectorProgramTests.vectors)
        let composer = PacketComposer()
        var composed = 0
        for group in try folder.names.flatMap({ try folder.read($0)["testGroups"]?.array ?? [] })
        where group["carrier"] == nil {
            for test in group["tests"]?.array ?? [] where test["result"]?.string == "valid" && test["stream"] == nil {
                let names = ["framing", "capability", "type", "version", "layout", "fields", "routing"]
                let question = JSONValue.object(names.map { ($0, group[$0] ?? test[$0] ?? .null) })
                let isRight = try composer.compose(question).bytes.hexadecimal == test["packet"]?.string
                #expect(isRight, "\(question.text.prefix(400))")
                composed += 1
            }
        }
        #expect(composed > 1000)
    }

    @Test func `an encoder gets the fields of each valid packet, and never its bytes`() async throws {
        let result = try await run(
            ["--only", "framing.json"], "tee /dev/stderr | " + Self.answering(#""result":"skipped""#))
        #expect(result.status == 0)
        let questions = try result.errors.split(separator: "\n").map { try JSONParser.parse(Array($0.utf8)) }
        let file = try VectorFolder(VectorProgramTests.vectors).read("framing.json")
        let tests = (file["testGroups"]?.array ?? []).flatMap { $0["tests"]?.array ?? [] }
            .filter { $0["result"]?.string == "valid" && $0["stream"] == nil }
        try #require(!tests.isEmpty)
        for name in ["tcId", "fields", "routing"] { #expect(questions.map { $0[name] } == tests.map { $0[name] }) }
        #expect(questions.allSatisfy { $0["packet"] == nil })
    }

    @Test(
        .enabled(if: VectorProgramTests.hasPython),
        arguments: [
            // The last byte differs, is missing, or is followed by another one; then only the magic differs.
            (#"s/00"}/ff"}/"#, "83 bytes with 00 at offset 82, seen 83 bytes with ff at offset 82"),
            (#"s/00"}/"}/"#, "83 bytes with 00 at offset 82, seen 82 bytes with nothing at offset 82"),
            (#"s/00"}/0007"}/"#, "83 bytes with nothing at offset 83, seen 84 bytes with 07 at offset 83"),
            (#"s/"5034/"5134/"#, "seen 83 bytes with 5134434b5300000001000200756c0500 at offset 0"),
        ])
    func `a wrong packet is reported with its first difference, and status 3`(edit: String, words: String) async throws
    {
        let result = try await run(["--only", "ul.json"], "\(Self.example) | sed -u '\(edit)'")
        #expect(result.status == 3)
        let line = try #require(result.lines.first { $0.hasPrefix("ul.json: 5830570 ") })
        #expect(line.hasSuffix(words))
    }

    @Test func `an encoder that refuses valid fields fails each test`() async throws {
        let result = try await run(["--only", "pua.json", "--json"], Self.answering(#""result":"invalid""#))
        #expect(result.status == 3)
        let lines = try objects(in: result)
        #expect(lines.first?["seen"]?.string == "a refusal")
        #expect(lines.last?["tests"] == lines.last?["failed"])
    }

    @Test(arguments: [
        ("cat >/dev/null", "sh did not answer within 1 s"),
        ("read -r line; kill -KILL $$", "sh ended before it had answered every question"),
        (answering(#""result":"valid""#), "needs the packet in hexadecimal"),
        (answering(#""result":"valid","packet":"P4CK""#), "needs the packet in hexadecimal"),
    ])
    func `an encoder that is silent, crashes or omits the packet is reported, with status 1`(
        command: String, words: String
    ) async throws {
        let result = try await run(["--only", "pua.json", "--timeout", words.hasSuffix(" s") ? "1" : "60"], command)
        #expect(result.status == 1)
        #expect(result.errors.contains(words), "\(result.errors)")
    }

    @Test func `reasons cannot be compared for an encoder`() async throws {
        let result = try await run(["--reasons"], "true")
        #expect(result.status == 2)
        #expect(result.errors.contains("--reasons is for decoders"))
    }
}
