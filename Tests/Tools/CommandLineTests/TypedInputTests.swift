import BINCapture
import BINFormats
import BINWire
import Foundation
import FoundationNetworking
import TestSupport
import Testing

/// JSON lines and other files as people type and save them.
@Suite struct TypedInputTests {
    private static let ping =
        #""capability":"clusterer-internal","fields":{"clusterId":1,"sourceNodeId":7,"reqNodeList":1}"#
    private static let tag = #""capability":"clusterer-extra","type":13,"fields":{"tagName":"vip"}"#

    @Test func `a line beyond the limit is refused, and the indented packet after it is converted`() async throws {
        let input = Data(repeating: 0x31, count: 17 << 20) + Data("\n{\n  \(Self.ping),\n  \"type\": 0\n}\n".utf8)
        let result = try await Tool.run(["convert", "--raw", "-", "-"], input: input)
        #expect(result.status == 3 && result.output.utf8.count == 46)
        #expect(result.errors == "opensips-bin: line 1: the JSON value is longer than 16 MB, which no packet needs\n")
    }

    @Test func `no command prints the control characters of a name`() async throws {
        let name = #"alic\u001b[31m\u009b"#
        let insert = #""capability":"usrloc-contact-repl","type":1,"version":5,"#
        let lines = [(1, 2), (2, 1)].flatMap { from, to in
            let ends =
                #""time":1800000000.00\#(from),"source":"10.0.0.\#(from):4000","destination":"10.0.0.\#(to):5555""#
            let routing = #""routing":{"cluster":1,"source":\#(from),"destination":\#(to)}"#
            return [
                #"{\#(ends),"type":0,\#(Self.ping.replacing(":7", with: ":\(from)"))}"#,
                #"{\#(ends),\#(Self.tag.replacing("vip", with: name)),\#(routing)}"#,
                #"{\#(ends),\#(insert)"fields":{"domain":"location","aor":"\#(name)","kv":{},"label":1,"nextClabel":1},\#(routing)}"#,
            ]
        }
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID().uuidString).pcap").path
        defer { try? FileManager.default.removeItem(atPath: file) }
        let conversion = try await Tool.run(
            ["convert", "--pcap", file, "-"], input: Data(lines.joined(separator: "\n").utf8))
        try #require(conversion.status == 0, "\(conversion.errors)")
        let aor = "alic\u{1B}[31m\u{9B}"
        for arguments in [["topology"], ["doctor"], ["inspect"], ["timeline", "--aor", aor + "x"]] {
            let result = try await Tool.run(arguments + [file])
            let text = result.output + result.errors
            #expect(text.contains(#"alic\x1b[31m\xc2\x9b"#), "\(arguments): \(text)")
            #expect(!text.unicodeScalars.contains { $0 != "\n" && $0.isUnsafe }, "\(arguments)")
        }
    }

    @Test func `a token counts without the mark and the spaces around it`() async throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try Data("\u{FEFF} 0123456789abcdef \r\n".utf8).writePrivately(to: file.path)
        defer { try? FileManager.default.removeItem(at: file) }
        let console = try RunningTool([
            "console", "\(Tool.captures)/4.0.1/usrloc.pcap", "--http", "127.0.0.1:0", "--token-file", file.path,
        ])
        try #require(await happens { console.errors.hasSuffix("/\n") }, "\(console.errors)")
        let address = try #require(console.errors.split(whereSeparator: \.isWhitespace).last)
        var request = URLRequest(url: try #require(URL(string: "\(address)v1/nodes")))
        request.setValue("Bearer 0123456789abcdef", forHTTPHeaderField: "Authorization")
        #expect((try await URLSession.shared.data(for: request).1 as? HTTPURLResponse)?.statusCode == 200)
    }
}
