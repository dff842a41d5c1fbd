import BINMessages
import BINWire
import Foundation
import TestSupport
import Testing

/// A message with one field of any type. The field is the element of a list, whose encoding is the same.
private struct Single<Value: Sendable>: CustomMessage {
    static var capability: String { "x" }
    static var messageName: String { "Single" }
    var values: [Value] = []

    mutating func fields(_ coder: inout FieldCoder) { coder.field("value", &values) }
}

private enum Plan: Int32 { case prepaid, postpaid }

private enum Edit: Codable, Equatable { case put(String), clear }

private struct OldBand: CustomFields, Equatable {
    static let canGrow = true
    var hour: Int32 = 0
    var later = LaterFields()

    mutating func fields(_ coder: inout FieldCoder) {
        coder.field("hour", &hour)
        coder.keepLaterFields(in: &later)
    }
}

private struct NewBand: CustomFields, Equatable {
    static let canGrow = true
    var hour: Int32 = 0
    var currency = "EUR"

    mutating func fields(_ coder: inout FieldCoder) {
        coder.field("hour", &hour)
        coder.since(version: 2)
        coder.field("currency", &currency)
    }
}

@Suite struct FieldTypeTests {
    private struct Old: CustomMessage {
        static let capability = "x"
        var bands: [OldBand] = []
        var price = 0.0
        var later = LaterFields()

        mutating func fields(_ coder: inout FieldCoder) {
            coder.field("bands", &bands)
            coder.field("price", &price)
            coder.keepLaterFields(in: &later)
        }
    }

    private struct New: CustomMessage, Equatable {
        static let capability = "x"
        var bands: [NewBand] = []
        var price = 0.0
        var currency = "EUR"

        mutating func fields(_ coder: inout FieldCoder) {
            coder.field("bands", &bands)
            coder.field("price", &price)
            coder.since(version: 2)
            coder.field("currency", &currency)
        }
    }

    private struct Misplaced: CustomMessage {
        static let capability = "x"
        var old = Old()
        var extra = 0

        mutating func fields(_ coder: inout FieldCoder) {
            old.fields(&coder)
            coder.field("extra", &extra)
        }
    }

    private struct Endless: FieldConvertible {
        init(fieldValue: [Endless]) {}
        func fieldValue() -> [Endless] { [self] }
    }

    /// Returns a packet of ``Single`` with the bytes of one value.
    private func packet(_ value: String) throws -> [UInt8] {
        var writer = PacketWriter()
        let bytes = try #require([UInt8](hexadecimal: "01000000" + value.filter { $0 != " " }))
        try writer.begin(capability: "x", type: 1)
        try writer.writeRaw(bytes.span.bytes)
        try writer.finish(routing: Routing(cluster: 1, source: 1, destination: 2))
        return writer.copyBytes()
    }

    @Test func `the examples of the specification are written and read`() throws {
        let text = try String(contentsOfFile: Repository.path("Spec/extensions/messages.md"), encoding: .utf8)
        var examples = text.split(separator: "## Examples")[1].matches(of: /\| `([0-9a-f ]+)` \|\n/).map { "\($0.1)" }[
            ...]
        func next<Value: Equatable & Sendable>(_ value: Value) throws {
            let example = examples.popFirst()
            let expected = try packet(#require(example))
            #expect(try Single(values: [value]).packet() == expected, "\(value)")
            #expect(try Single<Value>(packet: expected)?.values == [value])
        }
        try next(true)
        try next(Int16(-2))
        try next(5)
        try next("ab")
        try next(Data([0, 255]))
        try next(0.25)
        try next(Float(-1.5))
        try next(Date(timeIntervalSince1970: 978_307_201.5))
        try next(try #require(UUID(uuidString: "00112233-4455-6677-8899-aabbccddeeff")))
        try next(try #require(Decimal(string: "-0.25")))
        try next(Duration.milliseconds(1500))
        try next(Edit.put("a"))
        try next(Plan.postpaid)
        try next(String?.none)
        try next(String?.some("a"))
        try next([[7], []] as [[Int32]])
        try next(["b": 1, "aa": 2, "a": 3] as [String: Int32])
        try next(NewBand(hour: 8, currency: "USD"))
        #expect(examples.isEmpty)
    }

    @Test(arguments: [SampleRating(), SampleRating(3)])
    func `all types keep their values, also inside each other`(rating: SampleRating) throws {
        #expect(try SampleRating(packet: rating.packet()) == rating)
    }

    @Test func `containers nest without further conformances`() throws {
        let value: [Plan: [[UInt8]: [Plan?]?]?] = [.prepaid: nil, .postpaid: [[1]: [nil, .postpaid], []: nil]]
        #expect(try Single(packet: Single(values: [value]).packet())?.values == [value])
        let optionals: [Int??] = [.none, .some(.none), 1]
        #expect(try Single(packet: Single(values: optionals).packet())?.values == optionals)
    }

    @Test func `numbers and dates keep all their bits`() throws {
        var random = SeededRandom(seed: 1)
        let special: [Double] = [-0.0, .nan, .signalingNaN, .infinity, Date.distantPast.timeIntervalSinceReferenceDate]
        for bits in special.map(\.bitPattern) + (0..<200).map({ _ in random.next() }) {
            var rating = SampleRating()
            (rating.price, rating.share) = (Double(bitPattern: bits), Float(bitPattern: UInt32(bits >> 32)))
            rating.at = Date(timeIntervalSinceReferenceDate: rating.price)
            let read = try #require(try SampleRating(packet: rating.packet()))
            #expect(read.price.bitPattern == bits && read.share.bitPattern == bits >> 32)
            #expect(read.at.timeIntervalSinceReferenceDate.bitPattern == bits)
        }
    }

    @Test func `equal dictionaries give the same bytes`() throws {
        var (first, second) = ([Int: String](), [Int: String](minimumCapacity: 5000))
        for key in 0..<300 { (first[key], second[299 - key]) = ("\(key)", "\(299 - key)") }
        #expect(Array(first.keys) != Array(second.keys))
        #expect(try Single(values: [first]).packet() == Single(values: [second]).packet())
    }

    @Test func `an unknown case is refused with its value`() {
        let failure = #expect(throws: DecodingFailure.self) { try Single<Plan?>(packet: packet("01000000 07000000")) }
        #expect(failure?.description == "x Single: value at offset 25: Plan has no case with the raw value 7")
    }

    @Test func `damaged values are refused`() {
        func reason<Value: Sendable>(_: Value.Type, _ bytes: String) -> String? {
            #expect(throws: DecodingFailure.self) { try Single<Value>(packet: packet(bytes)) }?.reason.name
        }
        #expect(reason(Float.self, "0300 000000") == "wrongValueSize")
        #expect(reason(UUID.self, "0100 00") == "wrongValueSize")
        #expect(reason(Data.self, "ffff 00") == "textPastEnd")
        #expect(reason(String?.self, "02000000 0000") == "valueOutOfRange")
        #expect(reason([[Date]].self, "01000000 ffffff7f") == "countOutOfRange")
        #expect(reason([String: Date].self, "ffffffff") == "countOutOfRange")
        #expect(reason([String: String].self, "02000000 0000 0000 0000 0000") == "valueOutOfRange")
        #expect(reason(NewBand.self, "ffffffff 01000000 08000000") == "countOutOfRange")
        #expect(reason(NewBand.self, "09000000 01000000 08000000") == "countOutOfRange")
        #expect(reason(NewBand.self, "04000000 01000000 08000000") == "integerPastEnd")
        #expect(reason(NewBand.self, "0a000000 01000000 08000000 0000") == "trailingBytes")
    }

    @Test func `decimals and durations are exact, or refused`() throws {
        let texts = ["0", "-1", "0.00001", "123456789012345678901234567890.12345678", "1e127", "1e-128"]
        let decimals = texts.compactMap { Decimal(string: $0) } + [.greatestFiniteMagnitude, .leastFiniteMagnitude]
        #expect(try Single(packet: Single(values: decimals).packet())?.values == decimals)
        #expect(try Single<Decimal>(packet: Single(values: [Decimal.nan]).packet())?.values.first?.isNaN == true)
        let durations: [Duration] = [.zero, .seconds(Int64.max), .seconds(Int64.min), Duration(attoseconds: -1)]
        #expect(try Single(packet: Single(values: durations).packet())?.values == durations)
        for text in ["", "-", "1.", ".5", "1,5", "1e3", " 1", String(repeating: "7", count: 40)] {
            #expect(throws: DecodingFailure.self) { try Single<Decimal>(packet: Single(values: [text]).packet()) }
        }
        for text in ["NaN", "0.0000000000000000001", "9223372036854775808"] {
            #expect(throws: DecodingFailure.self) { try Single<Duration>(packet: Single(values: [text]).packet()) }
        }
    }

    @Test func `a set is a sorted list without equal elements`() throws {
        #expect(try Single(values: [Set(["c", "a", "b"])]).packet() == Single(values: [["a", "b", "c"]]).packet())
        #expect(throws: DecodingFailure.self) { try Single<Set<Int>>(packet: Single(values: [[1, 1]]).packet()) }
    }

    @Test func `a conversion can refuse in both directions`() {
        typealias Percent = SampleRating.Percent
        let failures = [
            #expect(throws: ConversionFailure.self) { try Single(values: [Percent(101)]).packet() },
            #expect(throws: ConversionFailure.self) { try Single<Percent>(packet: packet("65000000")) },
        ]
        #expect(failures.allSatisfy { $0?.field == "value" && $0?.cause is Percent.OutOfRange })
    }

    @Test func `an older program forwards the fields that it does not know`() throws {
        var new = New(bands: [NewBand(hour: 8, currency: "CHF"), NewBand()], price: 1, currency: "USD")
        var old = try #require(try Old(packet: new.packet()))
        #expect(try old.packet() == new.packet() && !old.later.isEmpty)
        (old.price, old.bands[0].hour, new.price, new.bands[0].hour) = (2, 9, 2, 9)
        #expect(try New(packet: old.packet()) == new)
    }

    @Test func `a newer program keeps its defaults in an older struct`() throws {
        let old = Old(bands: [OldBand(hour: 1), OldBand(hour: 2)], price: 3)
        #expect(try New(packet: old.packet()) == New(bands: [NewBand(hour: 1), NewBand(hour: 2)], price: 3))
    }

    @Test func `declarations that cannot work are errors`() {
        #expect(throws: SchemaError.self) { try Single<[String: Character?]>().packet() }
        #expect(throws: SchemaError.self) { try Misplaced().packet() }
        #expect(throws: SchemaError.self) { try Schema(Misplaced.self) }
        #expect(throws: SchemaError.self) { try Single(values: [Old()]).packet() }
        #expect(throws: SchemaError.self) { try Schema(Single<Int??>.self) }
        #expect(throws: SchemaError.self) { try Single(values: [Endless(fieldValue: [])]).packet() }
        #expect(throws: SchemaError.self) {
            try Single<Endless>(packet: packet(String(repeating: "01000000", count: 15_000)))
        }
    }
}
