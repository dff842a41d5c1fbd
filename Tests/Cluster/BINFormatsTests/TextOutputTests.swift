import BINCapture
import BINFormats
import BINMessages
import BINWire
import Testing

@Suite struct TextOutputTests {
    @Test(arguments: [
        (0, "1970-01-01 00:00:00"), (1_795_345_922, "2026-11-22 11:12:02"), (951_782_400, "2000-02-29 00:00:00"),
        (-1, "1969-12-31 23:59:59"), (4_107_542_399, "2100-02-28 23:59:59"), (-62_135_596_800, "0001-01-01 00:00:00"),
    ])
    func `seconds are shown as a date`(seconds: Int64, expected: String) {
        #expect(CalendarTime.text(seconds) == expected)
    }

    @Test func `any number of seconds has a date`() {
        for seconds in [Int64.min, .max, .min + 1, .max - 1] {
            #expect(!CalendarTime.text(seconds).isEmpty)
        }
    }

    @Test(arguments: [
        0, 7, 10, 99, 100, UInt64.max, UInt64.max - 1, 9_999_999_999_999_999_999, 10_000_000_000_000_000_000,
    ])
    func `numbers are written in decimal`(number: UInt64) {
        let output = OutputBuffer(descriptor: -1)
        output.append(number)
        output.append(" ")
        output.append(Int64(truncatingIfNeeded: number))
        #expect(output.string == "\(number) \(Int64(truncatingIfNeeded: number))")
    }

    @Test func `numbers are padded with zeros`() {
        let output = OutputBuffer(descriptor: -1)
        output.append(52, digits: 6)
        #expect(output.string == "000052")
    }

    @Test func `text that is not UTF-8 is shown in hexadecimal digits`() {
        let output = OutputBuffer(descriptor: -1)
        let json = JSONWriter(output: output)
        json.text(([0x61, 0xFF] as [UInt8]).span.bytes)
        json.text(Array("ü\"\\\u{1}\u{7F}\n".utf8).span.bytes)
        #expect(output.string == "{\"hex\":\"61ff\"}\"ü\\\"\\\\\\u0001\\u007f\\n\"")
    }

    @Test(arguments: [
        ("a\u{9B}2J", #""a\u009b2J""#), ("\u{202E}\u{2066}\u{2028}", #""\u202e\u2066\u2028""#),
        ("\u{E0041}", #""\udb40\udc41""#), ("é語🚨", #""é語🚨""#),
    ])
    func `JSON escapes the characters that tables escape, and keeps their value`(text: String, json: String) throws {
        #expect(JSONValue.string(text).text == json)
        #expect(try JSONParser.parse(Array(json.utf8)) == .string(text))
    }

    @Test func `control characters in text output are escaped`() {
        let output = OutputBuffer(descriptor: -1)
        FieldText(output: output).plain(Array("a\u{1B}[31m\u{202E}b\r\n".utf8).span.bytes)
        #expect(output.string == "a\\x1b[31m\\xe2\\x80\\xaeb\\r\\n")
    }

    @Test func `the columns of a table stay aligned after wide and escaped characters`() {
        var table = TextTable(["name", "x"])
        for name in ["日本", "é😀", "a\u{1B}"] { table.append([name, "1"]) }
        let output = OutputBuffer(descriptor: -1)
        table.write(to: output)
        #expect(output.string == "name   x\n日本   1\né😀    1\na\\x1b  1\n")
    }

    @Test func `narrow terminals show fewer columns, the least important last`() {
        var table = TextTable(["name", "detail", "more"])
        table.append(["alice", "12345678", "x"])
        func lines(_ width: Int) -> String {
            var table = table
            table.fit(width, leavingOut: ["more", "detail", "unknown"])
            let output = OutputBuffer(descriptor: -1)
            table.write(to: output)
            return output.string
        }
        #expect(lines(21) == "name   detail    more\nalice  12345678  x\n")
        #expect(lines(20) == "name   detail\nalice  12345678\n")
        #expect(lines(14) == "name\nalice\n" && lines(1) == lines(14))
    }

    @Test func `a record gives a table the same row as its cells`() {
        var contact = Contact(AddressOfRecord("älice"), uri: "sip:\u{1B}[2J@192.0.2.1", expires: 1_800_000_000)
        contact.userAgent = String(repeating: "x", count: 70_000)
        contact.callID = "not UTF-8: \u{10FEFF}"
        var record = ListedRecord(contact, node: "2")
        (record.holders, record.unknown) = (["1", "2"], ["cseq"])
        let names = ["aor", "contact", "callid", "userAgent", "path", "expires", "cseq", "q", "node", "on", "other"]
        var (direct, ofCells) = (TextTable(names), TextTable(names))
        record.appendRow(names, to: &direct)
        ofCells.append(names.map(record.cell))
        let outputs = [direct, ofCells].map { table in
            let output = OutputBuffer(descriptor: -1)
            table.write(to: output)
            return output.string
        }
        #expect(outputs[0] == outputs[1] && outputs[0].contains("älice") && !outputs[0].contains("\u{1B}"))
    }
}
