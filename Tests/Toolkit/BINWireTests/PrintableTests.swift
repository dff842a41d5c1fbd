import BINWire
import Testing

@Suite struct PrintableTests {
    @Test(arguments: [
        ("Zoë 電話", "Zoë 電話"), ("é\u{1B}[2J", #"é\x1b[2J"#), ("a\r\n\tb", #"a\r\n\tb"#),
        ("\u{9B}\u{202E}\u{7F}", #"\xc2\x9b\xe2\x80\xae\x7f"#),
    ])
    func `only unsafe characters are escaped, and only once`(text: String, expected: String) {
        #expect(text.printable == expected)
        #expect(expected.printable == expected)
    }

    @Test func `bytes that are not UTF-8 are escaped, and long texts are cut`() {
        let bytes: [UInt8] = [0x61, 0xFF, 0xC3, 0xA9]
        #expect(String(printing: bytes.span.bytes, limit: 4) == #"a\xffé"#)
        #expect(String(printing: bytes.span.bytes, limit: 3) == #"a\xff\xc3… (4 bytes)"#)
    }

    @Test func `lines keep their breaks, but no carriage return`() {
        #expect("a\r\n\nb\n".printableLines == "a\\r\n\nb\n")
    }
}
