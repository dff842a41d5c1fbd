import BINFormats
import BINWire
import TestSupport
import Testing

@Suite struct JSONParserTests {
    @Test func `integers are exact and members keep their order`() throws {
        let value = try JSONParser.parse(
            Array(#" {"b":18446744073709551615,"a":[-9223372036854775808,1.50,true,null,"\ud83d\ude00\u00e9/"]} "#.utf8)
        )
        #expect(value["b"]?.bits64 == -1)
        #expect(value["b"]?.integer == nil)
        #expect(
            value["a"]
                == .array([.number("-9223372036854775808"), .number("1.50"), .bool(true), .null, .string("😀é/")]))
        let output = OutputBuffer(descriptor: -1)
        value.writeCompact(to: JSONWriter(output: output))
        #expect(
            output.string
                == #"{"b":18446744073709551615,"a":[-9223372036854775808,1.50,true,null,"😀é/"]}"#)
    }

    @Test(arguments: [
        "", "{", "[1,]", "{\"a\"}", "nul", "+1", "01x", "\"", "\"\\x\"", "\"\\ud800\"", "1 2", "{\"a\":1,}",
        "\"\u{1}\"", "-", ".",
    ])
    func `invalid JSON is refused`(text: String) {
        #expect(throws: JSONError.self) { try JSONParser.parse(Array(text.utf8)) }
    }

    @Test func `the nesting depth is limited`() {
        let deep = String(repeating: "[", count: 100_000)
        #expect(throws: JSONError.self) { try JSONParser.parse(Array(deep.utf8)) }
    }

    @Test func `random text never crashes the parser`() {
        var random = SeededRandom.printed()
        for _ in 0..<5000 {
            let text = (0..<Int.random(in: 0...30, using: &random)).map { _ in
                Array("{}[]\",:\\u0eE-1.9tfn ".utf8).randomElement() ?? 0
            }
            _ = try? JSONParser.parse(text)
        }
    }
}
