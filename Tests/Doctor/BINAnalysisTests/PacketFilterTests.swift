import BINCapture
import BINMessages
import BINWire
import Testing

@testable import BINAnalysis

@Suite struct PacketFilterTests {
    @Test(arguments: [
        ("alice", "alice", true), ("al*", "alice", true), ("*ce", "alice", true), ("a*i*e", "alice", true),
        ("a*x*e", "alice", false),
        ("*", "", true), ("", "", true), ("", "a", false), ("**", "abc", true), ("alic", "alice", false),
        ("alicex", "alice", false),
    ])
    func `an asterisk matches any text`(pattern: String, text: String, expected: Bool) {
        let matches = PacketFilter.glob(Array(pattern.utf8), Array(text.utf8).span.bytes)
        #expect(matches == expected)
    }

    @Test(arguments: [
        "", "aor", "=x", "aor>x", "aor=1 &&", "&&", "unheard-of=1", "(aor=x", "(aor=x) y", "!", "aor=x || ",
        "time>noon", "matchMode=taildrop",
    ])
    func `invalid filters are refused`(expression: String) {
        #expect(throws: PacketFilter.SyntaxError.self) { try PacketFilter([expression]) }
    }

    @Test func `a misspelt key is corrected`() {
        let error = #expect(throws: PacketFilter.SyntaxError.self) { try PacketFilter(["mesage=SYNC"]) }
        #expect(error?.description == "filters have no key 'mesage': did you mean 'message'?")
    }

    /// A contact insert from node 3 to node 4 of cluster 2.
    private func matches(_ expression: String) throws -> Bool {
        var bytes: [UInt8] = []
        func text(_ string: String) -> Text {
            defer { bytes.append(contentsOf: string.utf8) }
            return Text(offset: UInt32(bytes.count), length: UInt32(string.utf8.count))
        }
        var message = ContactInsert()
        message.record.aor = text("alice")
        message.record.callID = text("c-1@host")
        message.record.cseq = 42
        message.record.methods = 3
        message.record.userAgent = text("a=b && c")
        var writer = PacketWriter()
        let name = Array("usrloc-contact-repl".utf8)
        try writer.begin(capability: name.span.bytes, type: 3, version: 5, framing: .v2_3)
        try message.encode(from: bytes.span.bytes, in: .k, into: &writer)
        try writer.finish(routing: Routing(cluster: 2, source: 3, destination: 4))
        let packet = writer.copyBytes()
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        var interpreter = Interpreter()
        var description = PacketDescription()
        interpreter.interpret(packet.span.bytes, header, from: .unspecified, into: &description)
        return try PacketFilter([expression]).matches(
            packet.span.bytes, header, description, at: CaptureTime(nanosecondsSinceEpoch: 1_795_349_516_500_000_000))
    }

    @Test(arguments: [
        "time>=12:11:56Z", "time>=13:11:56+01", "aor=alice", "AoR=alice", "aor==alice", "aor = alice", "aor=\"alice\"",
        "aor=bob|alice", "aor~lic", "aor!=bob",
        "call-id=c-1@host", "callid=c-1*", "call_id~host", "cseq=42", "cseq>41", "cseq>=42", "cseq<43", "cseq<=42",
        "cseq!=41",
        "capability=usrloc*", "message=contact-insert", "message=contact*", "message=ContactInsert", "type=3",
        "version=5",
        "layout=U-K", "node=3", "node=4", "cluster=2", "source=3", "destination=4", "methods=CANCEL",
        "user-agent=\"a=b && c\"", "aor=alice && cseq=42", "aor=alice and node=3",
        "aor=bob || cseq=42", "aor=alice && (node=7 || node=3)", "!aor=bob", "!(aor=bob || aor=carol)",
        "(aor=bob or aor=alice) and cseq=42", "time>2026-11-22 12:11:56Z", "time<2026-11-22 12:11:57Z",
        "time>1795349516.4", "matchMode=Default", "matchMode=default|contact",
    ])
    func `matches the packet`(expression: String) throws {
        #expect(try matches(expression))
    }

    @Test(arguments: [
        "aor=Alice", "aor!=alice", "aor~bob", "cseq=4", "cseq>42", "cseq<42", "node=2", "cluster=1", "source=4",
        "methods=BYE", "matchMode=contact",
        "aor=alice && cseq=41", "message=contact", "type=4", "version!=5", "!aor=alice", "aor=bob || aor=carol",
        "time>2026-11-22 12:11:57Z",
    ])
    func `does not match the packet`(expression: String) throws {
        #expect(try !matches(expression))
    }
}
