import BINFormats
import BINMessages
import BINTransport
import BINWire
import Foundation
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) final class SchemaTypeTests {
    private let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
    private var schema: [String] { ["--schema", "\(folder)/schema.json"] }

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try Schema(SampleRating.self).json.write(toFile: schema[1], atomically: true, encoding: .utf8)
    }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func record(count: Int, _ send: (String) async throws -> Void) async throws -> String {
        let path = "\(folder)/\(UUID()).pcap"
        let listener = try RunningTool(["listen", "--tcp", "127.0.0.1:0", "--count", "\(count)", "--write", path])
        try await send(try #require(try await listener.addresses().first))
        #expect(try await listener.end() == 0)
        return path
    }

    private func capture(_ ratings: [SampleRating]) async throws -> String {
        let packets = try ratings.map { try $0.packet() }
        return try await record(count: packets.count) {
            try await PacketSender(to: $0).withConnection { try await $0.send(packets) }
        }
    }

    private func convert(_ lines: String, _ schema: [String]) async throws -> (bytes: [UInt8], errors: String) {
        let path = "\(folder)/\(UUID()).raw"
        let result = try await Tool.run(["convert", "-", "--raw", path] + schema, input: Data(lines.utf8))
        return (Array(FileManager.default.contents(atPath: path) ?? Data()), result.errors)
    }

    @Test func `inspect and describe show the types`() async throws {
        let path = try await capture([SampleRating(5)])
        let expected: [[String]: [String]] = [
            ["--json"]: [
                #"{"id":"ab010203-0405-0607-0809-0a0b0c0d0e0f","at":1800000300.75,"plan":1,"price":1.25,"share":0.1,"#,
                #""note":"Köln","blob":{"hex":"00ff"},"matrix":[[1,2],[],[3]],"tags":{"area":"west","tier":"gold"},"#,
                #""bands":{"0":[],"1":[{"$version":2,"hour":8,"rates":[1.5]},null]},"#,
                #""limits":[{"key":{"hex":"ff"},"value":100}],"currency":"USD"}"#,
            ],
            []: [
                "at=2027-01-15 08:05:00.75Z", "plan=postpaid", "price=1.25", "tags=[area: west, tier: gold]",
                "}, none]",
            ],
            ["--verbose"]: ["price: 1.25\n", "plan: 1 (postpaid)\n", "note: \"Köln\"\n"],
        ]
        for (options, phrases) in expected {
            let shown = try await Tool.run(["inspect", "--verify", path] + options + schema)
            for phrase in phrases { #expect(shown.output.contains(phrase), "\(shown.output)\(shown.errors)") }
        }
        let described = try await Tool.run(["describe", "acme-rating"] + schema).output
        for phrase in ["UUID", "64-bit floating-point number", "0 prepaid, 1 postpaid", "list, since version 2"] {
            #expect(described.contains(phrase))
        }
    }

    private struct Band: CustomFields {
        static let canGrow = true
        var (hour, currency) = (8, "USD")

        mutating func fields(_ coder: inout FieldCoder) {
            coder.field("hour", &hour)
            coder.since(version: 2)
            coder.field("currency", &currency)
        }
    }

    private struct Shelf: CustomFields {
        var bands = [Band()]

        mutating func fields(_ coder: inout FieldCoder) { coder.field("shelved", &bands) }
    }

    private struct Bands: CustomMessage {
        static let capability = "acme-bands"
        var (one, optional, list) = (Band(), Optional(Band()), [Band(), Band()])
        var (nested, named, shelves) = ([[Band()]], ["a": Band()], [Shelf()])

        mutating func fields(_ coder: inout FieldCoder) {
            coder.field("one", &one)
            coder.field("optional", &optional)
            coder.field("list", &list)
            coder.field("nested", &nested)
            coder.field("named", &named)
            coder.field("shelves", &shelves)
        }
    }

    @Test func `a growing struct has the right schema in each container`() async throws {
        try Schema(Bands.self).json.write(toFile: schema[1], atomically: true, encoding: .utf8)
        let packet = try Bands().packet()
        let path = try await record(count: 1) {
            try await PacketSender(to: $0).withConnection { try await $0.send(packet) }
        }
        let shown = try await Tool.run(["inspect", "--json", "--verify", path] + schema).output
        #expect(shown.ranges(of: #""hour":8,"currency":"USD""#).count == 7, "\(shown)")
        #expect(try await convert(shown, schema).bytes == packet)
    }

    @Test func `filters compare by type`() async throws {
        let path = try await capture([SampleRating()] + (1...8).map(SampleRating.init))
        let counts = [
            "price>1": 4, "price>=0.5": 7, "price>-1e-3": 9, "price=0.25|2": 3, "price!=1": 8, "share=0.1": 9,
            "at>2027-01-15 08:05:00Z": 4, "at=2027-01-15 08:05:00Z": 1, "at<2027-01-16": 9, "at<1800000001": 1,
            "id=AB010203-0405-0607-0809-0A0B0C0D0E0F": 9, "id=ab01*": 9, "id=ab02*": 0, "plan=postpaid": 8, "plan=0": 1,
            "note=none": 1, "note!=none": 8, "note=Köln": 8, "matrix=3": 8, "tags=gold": 8, "tagsKey=gold": 0,
            "tagsKey=tier": 8, "tagsCount=0": 1, "zones=abroad": 8, "rates>1": 8, "blob=00ff": 8,
        ]
        for (filter, count) in counts {
            let shown = try await Tool.run(["inspect", "--json", "-f", filter, path] + schema)
            #expect(shown.lines.count == count && shown.status != 2, "\(filter): \(shown.errors)")
        }
    }

    @Test func `extreme numbers and dates are valid JSON, and come back unchanged`() async throws {
        var random = SeededRandom(seed: 2)
        let special: [Double] = [
            -0.0, .nan, -.nan, .signalingNaN, .infinity, -.infinity, .greatestFiniteMagnitude, .leastNonzeroMagnitude,
            -978_307_200.5, 9.3e18, 999_999_999_999.9, Date.distantPast.timeIntervalSinceReferenceDate,
        ]
        let times = (0..<100).map { _ in Double.random(in: 1e8..<2e9, using: &random) }
        let ratings = (times + special + (0..<100).map { _ in Double(bitPattern: random.next()) }).map { number in
            var rating = SampleRating(1)
            (rating.price, rating.share) = (number, Float(number))
            rating.at = Date(timeIntervalSinceReferenceDate: number)
            return rating
        }
        let path = try await capture(ratings)
        let shown = try await Tool.run(["inspect", "--json", path] + schema)
        for line in shown.lines { _ = try JSONParser.parse(Array(line.utf8)) }
        #expect(shown.lines.prefix(times.count).allSatisfy { !$0.contains(#""at":{"#) })
        #expect(try await convert(shown.output, schema).bytes == ratings.flatMap { try $0.packet() })
        #expect(try await Tool.run(["inspect", "--verbose", "-f", "at!=1", path] + schema).status == 0)
    }

    @Test func `an older schema shows the known fields, and keeps the rest`() async throws {
        // Leaves out version 2 of the message, and the field that version 2 of a band has added.
        let full = try Schema(SampleRating.self).json
        let start = try #require(full.ranges(of: ",\n  {\"capability\"").last).lowerBound
        let older = ["--schema", "\(folder)/older.json"]
        try (full[..<start].replacing(/,\n *\{"name": "rates".*"since": 2\}/, with: "") + "]}")
            .write(toFile: older[1], atomically: true, encoding: .utf8)
        let path = try await capture([SampleRating(5)])
        let shown = try await Tool.run(["inspect", "--json", "--verify", "-f", "price>1", path] + older)
        #expect(shown.status == 0 && !shown.output.contains("currency"))
        #expect(shown.output.contains(#""$later":{"hex":"0300555344"}"#))
        #expect(shown.output.contains(#""peak":{"$version":2,"hour":8,"$later":{"hex":"0100000004000000c03f"}}"#))
        #expect(try await convert(shown.output, older).bytes == SampleRating(5).packet())
    }

    private static let handWritten = """
        {"capability":"acme-rating","type":1,"routing":{"cluster":1,"source":1,"destination":2},"fields":{\
        "id":"AB010203-0405-0607-0809-0A0B0C0D0E0F","at":"2027-01-15T08:00:00.25Z","plan":"postpaid","price":3,"share":0.1,\
        "discount":0,"blob":"","matrix":[],"tags":{"b":"","a":""},"peak":{"hour":0,"rates":[]},"bands":{"prepaid":[null]},\
        "limits":{}}}
        """

    @Test(arguments: [
        (#""2027-01-15T08:00:00.25Z""#, #""2027-03-01""#, #""20270301""#), (#""hour":0"#, #""hour":7"#, #""hour":"7""#),
    ])
    func `another spelling gives the same packet`(field: String, usual: String, other: String) async throws {
        let expected = try await convert(Self.handWritten.replacing(field, with: usual), schema).bytes
        #expect(try await convert(Self.handWritten.replacing(field, with: other), schema).bytes == expected)
        #expect(!expected.isEmpty)
    }

    @Test func `a line with more elements than any packet is refused unread`() async throws {
        let list = "[[0\(String(repeating: ",0", count: 600_000))]]"
        let errors = try await convert(Self.handWritten.replacing(#""matrix":[]"#, with: #""matrix":\#(list)"#), schema)
            .errors
        #expect(errors.contains("more elements than a packet can hold"), "\(errors)")
    }

    @Test func `send takes values as people write them`() async throws {
        let path = try await record(count: 1) {
            let sent = try await Tool.run(["send", "-", "--to", $0] + schema, input: Data(Self.handWritten.utf8))
            #expect(sent.status == 0, "\(sent.errors)")
        }
        var expected = SampleRating()
        (expected.plan, expected.price, expected.tags) = (.postpaid, 3, ["a": "", "b": ""])
        expected.bands = [.prepaid: [nil]]
        let lines = try await Tool.run(["inspect", "--json", path]).output
        #expect(try await SampleRating(packet: convert(lines, []).bytes) == expected)
    }

    @Test(arguments: [
        (#""price":3"#, #""price":1e999"#, "field price: it needs a number in its range"),
        (#""share":0.1"#, #""share":"cheap""#, "field share: it needs a number in its range"),
        ("2027-01-15T", "2027-02-30T", "field at: it needs seconds since 1970"),
        (#""2027-01-15T08:00:00.25Z""#, "1800000000250", "field at: it needs seconds since 1970 (not milliseconds)"),
        (#""2027-01-15T08:00:00.25Z""#, #""2027""#, "field at: it needs seconds since 1970"),
        (#""price":3"#, #""price":NaN"#, "NaN needs quotes"),
        ("0E0F", "0E", "field id: it needs a UUID"),
        (#""postpaid""#, #""gold""#, "field plan: it needs a whole number, or the name of a case"),
        (#""matrix":[]"#, #""matrix":[1]"#, "field matrix: it needs a list, not 1"),
        (#""limits":{}"#, #""limits":[1]"#, "field limits: it needs an object"),
        (#""blob""#, #""nte":"","blob""#, "a value for nte, which is not a field"),
    ])
    func `a wrong value is refused with its cause`(right: String, wrong: String, cause: String) async throws {
        let (bytes, errors) = try await convert(Self.handWritten.replacing(right, with: wrong), schema)
        #expect(bytes.isEmpty && errors.contains(cause), "\(errors)")
    }

    @Test(arguments: [
        (#"{"name": "a", "type": "list"}"#, "2:1: 'element' is missing"),
        (#"{"name": "a", "type": "list", "element": {"type": "rest"}}"#, "2:51: 'type' cannot be 'rest'"),
        (
            #"{"name": "a", "type": "optional", "element": \#n{"type": "optional", "element": {"type": "date"}}}"#,
            "3:1: an optional cannot"
        ),
        (#"{"name": "a", "type": "integer", "cases": {"b": 1, "c": 1}}"#, "2:57: two cases have the value 1"),
        (#"{"name": "a", "type": "integer", "cases": {"\"": 1}}"#, "2:1: the name '\"' must"),
        (#"{"name": "a", "type": "uuid", "since": 2}"#, "2:1: only the fields of a growing struct"),
        (#"{"name": "a", "type": "growing", "fields": [\#n{"name": "b", "type": "rest"}]}"#, "3:1: a field that takes"),
    ])
    func `a wrong type in a schema gets its position and cause`(fields: String, expected: String) {
        let text = #"{"messages": [{"capability": "x", "message": "m", "type": 1, "fields": ["# + "\n\(fields)]}]}"
        let error = #expect(throws: SchemaError.self) { try SchemaFile.read(Array(text.utf8), named: "f") }
        #expect(error?.description.hasPrefix("f:\(expected)") == true, "\(error?.description ?? "")")
    }
}
