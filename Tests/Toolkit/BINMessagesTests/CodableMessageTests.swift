import BINMessages
import BINWire
import Foundation
import TestSupport
import Testing

/// A `Codable` message with one property of any type.
private struct Holder<Value: Codable & Equatable & Sendable>: Codable, CustomMessage, Equatable {
    static var capability: String { "x" }
    static var messageName: String { "Holder" }
    let held: Value
}

@Suite struct CodableMessageTests {
    private struct Coded: Codable, CustomMessage, Equatable {
        static let capability = "x"
        let prefix: String
        let price: Decimal
        let ends: Date?
        let zones: [String: [Int16]]
    }

    private struct Declared: CustomMessage, Equatable {
        static let capability = "x"
        var prefix = ""
        var price = Decimal()
        var ends: Date?
        var zones: [String: [Int16]] = [:]
        var currency = "EUR"

        mutating func fields(_ coder: inout FieldCoder) {
            coder.field("prefix", &prefix)
            coder.field("price", &price)
            coder.field("ends", &ends)
            coder.field("zones", &zones)
            coder.since(version: 2)
            coder.field("currency", &currency)
        }
    }

    private func mistake(_ use: () throws -> Any) -> String {
        #expect(throws: SchemaError.self) { _ = try use() }?.description ?? ""
    }

    @Test func `a struct with each kind of property keeps its values`() throws {
        #expect(try SampleOrder(packet: SampleOrder.filled.packet()) == .filled)
        var order = SampleOrder.filled
        (order.step, order.history, order.limits, order.carriers) = (.route(carrier: "", after: nil), [], nil, [])
        #expect(try SampleOrder(packet: order.packet()) == order)
    }

    @Test func `a declaration with fields is the next version of a Codable struct`() throws {
        let coded = Coded(prefix: "49", price: 3, ends: .distantFuture, zones: ["b": [1], "a": []])
        var declared = try #require(try Declared(packet: coded.packet()))
        #expect(declared == Declared(prefix: "49", price: 3, ends: .distantFuture, zones: coded.zones))
        declared.currency = "USD"
        #expect(try Coded(packet: declared.packet()) == coded)
    }

    @Test func `each prefix of a body is refused`() throws {
        let whole = try SampleOrder.filled.packet()
        let start = try PacketHeader(datagram: whole.span.bytes, framing: .v2_3).bodyOffset
        for end in start..<(whole.count - 12) {
            var writer = PacketWriter()
            let body = Array(whole[start..<end])
            try writer.begin(capability: SampleOrder.capability, type: 1)
            try writer.writeRaw(body.span.bytes)
            try writer.finish(routing: Routing(cluster: 1, source: 1, destination: 2))
            let packet = writer.copyBytes()
            #expect(throws: DecodingFailure.self) { try SampleOrder(packet: packet) }
        }
    }

    @Test func `an unknown case is refused with its name`() {
        let failure = #expect(throws: DecodingFailure.self) {
            try Holder<SampleOrder.Step>(packet: Holder(held: "refund").packet())
        }
        #expect(failure?.description.contains("has no case 'refund'") == true)
    }

    private struct Cents: Codable, Equatable, FieldConvertible {
        let text: String

        init(fieldValue: Int32) { text = "\(fieldValue)" }
        func fieldValue() -> Int32 { Int32(text) ?? 0 }
    }

    @Test func `a conversion takes the place of the Codable form`() throws {
        #expect(try Holder(held: Cents(fieldValue: 7)).packet() == Holder(held: Int32(7)).packet())
    }

    private struct Narrow: Codable, CustomMessage {
        static let capability = "x"
        static let packetType: Int32 = 2
        var number = 0
    }

    private struct Forgetful: CustomMessage {
        static let capability = "x"
        var sent = 0
        var forgotten = 0
        var cache = 0

        mutating func fields(_ coder: inout FieldCoder) {
            coder.field("sent", &sent)
            coder.omit("cache")
        }
    }

    private struct Unsupported: CustomMessage {
        static let capability = "x"
        var letter: Character?

        mutating func fields(_ coder: inout FieldCoder) { coder.field("letter", &letter) }
    }

    @Test func `a mistake fails at the first use, with the name of the field`() throws {
        #expect(mistake { try Narrow().packet() }.contains("packetType must be an Int"))
        #expect(mistake { try Forgetful().packet() }.contains("lacks the property 'forgotten';"))
        #expect(mistake { try Unsupported().packet() }.contains("'letter'"))
        #expect(mistake { try Holder<Range<Int>?>(held: nil).packet() }.contains("'held'"))
        let packet = try Holder(held: 1).packet()
        #expect(mistake { try Forgetful(packet: packet) as Any }.contains("'forgotten'"))
    }

    @Test func `a message that is too long names its field`() {
        let error = #expect(throws: MessageTooLong.self) {
            try Holder(held: String(repeating: "a", count: 70_000)).packet()
        }
        #expect(error?.description == "Holder exceeds the limit of 65515 bytes in its field 'held'")
    }
}
