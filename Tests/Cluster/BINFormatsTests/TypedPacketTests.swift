import BINCapture
import BINFormats
import BINWire
import Foundation
import FoundationNetworking
import TestSupport
import Testing

@Suite struct TypedPacketTests {
    private static let ping =
        #""capability":"clusterer-internal","fields":{"clusterId":1,"sourceNodeId":7,"reqNodeList":1}"#
    private static let tag = #""capability":"clusterer-extra","type":13,"fields":{"tagName":"vip"}"#

    private func compose(_ members: String) throws -> PacketComposer.Composed {
        try PacketComposer().composeWhole(try JSONParser.parse(Array("{\(members)}".utf8)))
    }

    @Test(
        arguments: [
            (tag, "SHTAG_ACTIVE needs routing"),
            (#"\#(tag),"rooting":{}"#, "unknown member 'rooting': did you mean 'routing'?"),
            (#"\#(tag),"routing":{"cluster":"1"}"#, "cluster must be a number without quotes"),
            (#"\#(ping),"type":0,"routing":{"cluster":1,"source":1,"destination":2}"#, "PING has no routing"),
            (#"\#(ping),"type":0,"message":"PONG""#, "message and type disagree: type 0 is PING, not PONG"),
            (#"\#(ping),"type":"0""#, #"type must be a number without quotes, not "0""#),
            (#"\#(ping),"type":0,"version":"2""#, "version must be a number"),
            (#"\#(ping),"type":0,"version":70000"#, "from -32768 to 32767"),
            (#"\#(ping),"type":0,"transport":"sctp""#, "there is no transport 'sctp'"),
            (#"\#(ping),"type":0,"source":5555"#, "source must be a string"),
            (#"\#(ping),"type":0,"Time":5"#, "did you mean 'time'?"),
        ] as [(String, String)])
    func `an object that would become another packet is refused`(members: String, words: String) {
        let failure = #expect(throws: PacketComposer.Failure.self) { try compose(members) }
        #expect(failure?.description.contains(words) == true, "\(failure?.description ?? "")")
    }

    @Test func `case, nulls, a framing without quotes and foreign members do not matter`() throws {
        let typed = try compose(
            Self.ping + #","type":0,"transport":"UDP","message":"ping","framing":2.3,"routing":null,"name":"x""#)
        #expect(typed.origin.transport == .udp)
        #expect(typed.bytes == (try compose(Self.ping + #","type":0"#)).bytes)
    }

    @Test func `numbers may have the forms that other programs print, if they are exact`() throws {
        let typed = try compose(Self.ping + #","type":0.0,"time":1.795345922050984001E+09"#)
        #expect(typed.origin.time.nanosecondsSinceEpoch == 1_795_345_922_050_984_001)
        #expect(JSONValue.number("0.5").integer == nil && JSONValue.number("4465107924305329152.0").bits64 == nil)
    }

    /// Returns each value with its line. The input arrives in pieces of three bytes.
    private func values(_ bytes: [UInt8]) throws -> [String] {
        var lines = JSONLines(ByteInput(bytes: bytes, largestRead: 3), limit: 20)
        var values: [String] = []
        while let item = try lines.next() {
            let text = if case .text(let bytes) = item { String(decoding: bytes, as: UTF8.self) } else { "\(item)" }
            values.append("\(lines.line) \(text)")
        }
        return values
    }

    @Test(
        arguments: [
            ("\u{FEFF}{}\r\n\r\n{}", ["1 {}\r", "3 {}"]),
            ("{\n \"a\": \"}\\\"\"\n}\n{}\n", ["1 {\n \"a\": \"}\\\"\"\n}", "4 {}"]),
            ("{\"a\":\n{}\n", ["1 {\"a\":", "2 {}"]), ("{\"a\n {}\n", ["1 {\"a", "2  {}"]),
            ("[\n{},\n{}\n]\n{}", ["1 [\n{},\n{}\n]", "5 {}"]),
            ("\(String(repeating: "x", count: 100))\n{}", ["1 tooLong", "2 {}"]),
            ("{}\n\(String(repeating: "x", count: 21))", ["1 {}", "2 tooLong"]),
            ("[\(String(repeating: "\n1,", count: 20))]\n{}", ["1 tooLong", "22 {}"]),
            ("{\0}\0\n\0{\0}\0", ["1 notText"]),
        ] as [(String, [String])])
    func `values are found in lines, and a bad one costs only itself`(text: String, expected: [String]) throws {
        #expect(try values(Array(text.utf8)) == expected)
    }

    @Test(arguments: [3, 40]) func `a duplicate name is found anywhere in a large object`(number: Int) throws {
        let members = (0..<50).map { "\"\($0)\":0" }.joined(separator: ",")
        #expect(try JSONParser.parse(Array("{\(members)}".utf8))["49"] == 0)
        #expect(throws: JSONError.self) { try JSONParser.parse(Array("{\(members),\"\(number)\":1}".utf8)) }
    }
}
