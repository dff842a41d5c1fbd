import BINMessages
import BINWire
import TestSupport
import Testing

@Suite struct LargeMessageTests {
    private struct Bulk: CustomMessage, Equatable {
        static let capability = "x"
        var text = ""
        var small: [Int32] = []
        var reals: [Double] = []
        var counts: [String: Int32] = [:]

        mutating func fields(_ coder: inout FieldCoder) {
            coder.field("text", &text)
            coder.field("small", &small)
            coder.field("reals", &reals)
            coder.field("counts", &counts)
        }
    }

    @Test func `a message is the same at each size at which its memory grows`() throws {
        for size in Array(0..<1100) + stride(from: 1100, to: 64_000, by: 997) {
            let message = Bulk(
                text: String(repeating: "x", count: size), small: [1, -2], reals: [0.5], counts: ["a": 1])
            #expect(try Bulk(packet: message.packet()) == message)
        }
        #expect(throws: (any Error).self) { try Bulk(small: Array(0..<17_000)).packet() }
    }

    @Test func `an array of numbers that is cut short is refused`() throws {
        let whole = try Bulk(small: Array(0..<1000)).packet()
        var short = try Bulk(small: Array(0..<999)).packet()
        // The first byte that differs after the header's length is the count.
        let count = try #require((8..<short.count).first { whole[$0] != short[$0] })
        short[count + 1] += 1
        #expect(throws: (any Error).self) { try Bulk(packet: short) }
    }

    @Test(arguments: [2, 17, 300, 1500]) func `a dictionary is written in the order of its bytes`(count: Int) throws {
        var random = SeededRandom.printed()
        // The keys have one length, and share more than the eight bytes by which most are sorted.
        let keys = Set((0..<count).map { _ in "a-common-start-\(Int.random(in: 10_000...99_999, using: &random))" })
        let message = Bulk(counts: Dictionary(uniqueKeysWithValues: keys.map { ($0, 0) }))
        let packet = try message.packet()
        #expect(try Bulk(packet: packet) == message)
        let written = packet.indices.dropLast(20).filter { packet[$0...].starts(with: "a-common".utf8) }
        #expect(written.map { String(decoding: packet[$0..<$0 + 20], as: UTF8.self) } == keys.sorted())
    }
}
