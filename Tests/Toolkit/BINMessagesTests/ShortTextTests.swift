import BINWire
import TestSupport
import Testing

@testable import BINMessages

/// Short texts are copied and checked in overlapping words, with other code for each range of lengths.
@Suite struct ShortTextTests {
    @Test func `texts of each length are copied exactly, and not over their neighbours`() {
        var (arena, expected) = (TextArena(), [UInt8]())
        for length in 0...130 {
            let bytes = (0..<length).map { UInt8(truncatingIfNeeded: 1 + $0 * 7 + length) }
            let earlier = arena
            #expect(arena.add(bytes).range == expected.count..<(expected.count + length))
            #expect(earlier.bytes == expected)
            expected += bytes
        }
        #expect(arena.bytes == expected)
    }

    @Test(arguments: [1, 2, 3, 4, 7, 8, 9, 16, 17, 25]) func `each byte is judged at each place`(length: Int) {
        var wrong: [[UInt8]] = []
        for place in 0..<length {
            for byte in UInt8.min...UInt8.max {
                var bytes = [UInt8](repeating: place % 2 == 0 ? 0x20 : 0x7E, count: length)
                bytes[place] = byte
                let (text, isPrintable) = (bytes.span.bytes, (0x20..<0x7F).contains(byte))
                if text.isPlain != (1..<0x80).contains(byte) || text.isPrintableASCII != isPrintable
                    || text.needsNoEscapeInJSON != (isPrintable && byte != 0x22 && byte != 0x5C)
                {
                    wrong.append(bytes)
                }
            }
        }
        #expect(wrong.isEmpty)
    }

    @Test(
        arguments: [
            ([:], nil), (["_st": "vip"], "vip"), (["_st": 5], nil), (["a": -1, "_stx": "no", "_st": ""], ""),
            (["a": #"","_st":"no"#], nil), (["é": "\n", "_st": "v\"é"], "v\"é"), (["_st": "\u{10FEFF}"], "\u{10FEFF}"),
        ] as [(KeyValues, String?)])
    func `the sharing tag is found in any map`(map: KeyValues, tag: String?) {
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 0)
        contact.keyValues = map
        #expect(contact.sharingTag == tag && contact.keyValues == map)
    }
}
