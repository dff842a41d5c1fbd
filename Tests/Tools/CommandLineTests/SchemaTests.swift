import BINFormats
import BINMessages
import BINTransport
import BINWire
import Foundation
import NIOCore
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) final class SchemaTests {
    private let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
    private let packets: [[UInt8]]
    private var schema: [String] { ["--schema", "\(folder)/schema.json"] }

    init() throws {
        packets = try (1...40).map { try SampleTariff($0).packet() }
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try Schema(SampleTariff.self).json.write(toFile: schema[1], atomically: true, encoding: .utf8)
    }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func record(_ name: String, over transport: String = "tcp", _ send: (String) async throws -> Void)
        async throws -> String
    {
        let path = "\(folder)/\(name).pcap"
        let listener = try RunningTool(["listen", "--\(transport)", "127.0.0.1:0", "--count", "40", "--write", path])
        try await send(try #require(try await listener.addresses().first))
        #expect(try await listener.end() == 0)
        return path
    }

    private func capture() async throws -> String {
        try await record("plain") { try await PacketSender(to: $0).withConnection { try await $0.send(packets) } }
    }

    @Test(arguments: [(true, true), (false, false), (false, true)])
    func `inspect and convert reproduce a user's packets`(inspectKnows: Bool, convertKnows: Bool) async throws {
        let shown = try await Tool.run(["inspect", "--json", "--verify", capture()] + (inspectKnows ? schema : []))
        #expect(shown.status == 0 && !shown.output.contains("\"error\""), "\(shown.errors)")
        #expect(
            shown.output.contains(#""cents":7,"id":18446744073709551615,"idText":"18446744073709551615","#)
                == inspectKnows)
        let words = ["convert", "-", "--raw", "\(folder)/raw"] + (convertKnows ? schema : [])
        #expect(try await Tool.run(words, input: Data(shown.output.utf8)).errors == "")
        #expect(FileManager.default.contents(atPath: "\(folder)/raw") == Data(packets.joined()))
    }

    @Test func `lines, filters and describe know the fields`() async throws {
        let filter = "destination=Köln* && cents>39 && days=mon && id=18446744073709551615 && isOpen=true && key=00ff"
        let shown = try await Tool.run(["inspect", "-f", filter, capture()] + schema)
        #expect(shown.lines.count == 1)
        for phrase in ["SampleTariff", "cents=40", "peak={hour=8, days=[mon, ]}", "gateways=[1, 2, 3, …]"] {
            #expect(shown.output.contains(phrase))
        }
        let described = try await Tool.run(["describe", "--json", "acme-tariff"] + schema)
        #expect(described.lines.map { $0.contains("currency") } == [false, true])
    }

    @Test(arguments: ["tcp", "udp"], ["send", "replay"])
    func `commands compress, and filters look inside`(transport: String, command: String) async throws {
        let plain = try await capture()
        let lines = try await Tool.run(["inspect", "--json", plain] + schema).output
        let packed = try await record("packed", over: transport) { address in
            let words = [command, command == "send" ? "-" : plain, "--compress", "--to", address] + schema
            let sent = try await Tool.run(words, input: Data(lines.utf8))
            // The listener may end before the sender, which then mentions that.
            #expect(sent.status == 0 && sent.errors.hasSuffix("opensips-bin: 40 packets sent\n"), "\(sent.errors)")
        }
        let bare = try await Tool.run(["inspect", packed])
        #expect(bare.status == 0 && bare.output.contains("ENVELOPE"))
        let found = try await Tool.run(["inspect", "-f", "cents=7", packed] + schema)
        #expect(found.lines.count { $0.contains("cents=") } == 1)
    }

    @Test func `convert keeps an envelope, unless its packets were filtered or edited`() async throws {
        var envelope = ByteBuffer()
        try PacketFrameEncoder(compression: .deflate).encode(data: Array(packets.joined()), out: &envelope)
        let path = try await record("packed") { address in
            try await PacketSender(to: address).withConnection { try await $0.send(Array(buffer: envelope)) }
        }
        func converted(_ filter: String, replacing edit: (String, String) = ("CHF", "CHF")) async throws -> Data? {
            let lines = try await Tool.run(["inspect", "--json", "-f", filter, path] + schema).output
            try? FileManager.default.removeItem(atPath: "\(folder)/raw")
            let words = ["convert", "-", "--raw", "\(folder)/raw"] + schema
            #expect(try await Tool.run(words, input: Data(lines.replacing(edit.0, with: edit.1).utf8)).errors == "")
            return FileManager.default.contents(atPath: "\(folder)/raw")
        }
        #expect(try await converted("cents>0") == Data(Array(buffer: envelope)))
        #expect(try await converted("cents>38") == Data(packets[38...].joined()))
        var edited = SampleTariff(40)
        edited.isOpen = false
        let edit = (
            #""cents":40,"id":\#(UInt64.max),"idText":"\#(UInt64.max)","isOpen":1"#,
            #""cents":40,"id":18446744073709552000,"idText":"\#(UInt64.max)","isOpen":false"#
        )
        #expect(try await converted("cents>0", replacing: edit) == Data(packets[..<39].joined() + edited.packet()))
    }

    @Test func `the built-in layouts are a valid schema that adds nothing`() throws {
        let file = try #require(FileManager.default.contents(atPath: Repository.path("Spec/layouts.json")))
        #expect(try SchemaFile.read(Array(file), named: "f").candidates.count == Catalogue.declared.candidates.count)
    }

    @Test func `a schema reads and writes like the declaration from which it came`() throws {
        var (compared, refused) = (0, [String]())
        for original in Catalogue.declared.candidates where original.kind != .syncPacket {
            var identity = original.identity
            identity.capability = "copy"
            let message = MessageSchema(
                name: "m", identity: identity, framing: original.framing, layouts: [], fields: original.fields)
            do {
                let catalogue = try SchemaFile.read(Array(SchemaJSON.file([message]).utf8), named: "\(original.name)")
                let copy = try #require(catalogue.candidates.last)
                var (filler, nodes) = (Filler(.random, seed: 7, fields: original.fields), [[FieldNode](), []])
                var writer = PacketWriter()
                try writer.begin(capability: "copy", type: 1, framing: original.framing)
                let start = writer.offset
                try original.fill(&filler, &writer)
                try writer.finish()
                let packet = writer.copyBytes()
                _ = original.describe(packet.span.bytes, start..<packet.count, &nodes[0])
                _ = copy.describe(packet.span.bytes, start..<packet.count, &nodes[1])
                try writer.begin(capability: "copy", type: 1, framing: original.framing)
                try copy.reencode(packet.span.bytes, start..<packet.count, &writer)
                try writer.finish()
                let again = writer.copyBytes()
                #expect(nodes[0] == nodes[1] && again == packet, "\(original.name)")
                compared += 1
            } catch let error as SchemaError {
                refused.append("\(error)")
            }
        }
        #expect(compared > 200)
        // One context of rtp_relay has a list inside a condition, and its count outside.
        #expect(refused.map { $0.hasSuffix("the list 'copies' needs a count of its own before it") } == [true])
    }

    @Test(arguments: [
        (#"{"name": "a", "type": "integr"}"#, "2:23: 'type' cannot be 'integr': did you mean 'integer'?"),
        (#"{"name": "a" "type": "text"}"#, "2:14: expected ',' or '}'"),
        (#"{"type": "text"}"#, "2:1: 'name' is missing"),
        (#"{"name": "a", "type": "text"}, {"name": "a", "type": "text"}"#, "2:32: two fields have the name 'a'"),
        (
            #"{"name": "a", "type": "integer"},"#
                + #"{"type": "condition", "field": "a", "equals": 1, "fields": [{"name": "b", "type": "text"}]},"#
                + #"{"type": "condition", "field": "a", "differs": 2, "fields": [\#n{"name": "b", "type": "text"}]}"#,
            "3:1: two fields have the name 'b'"
        ),
        (#"{"name": "\u001b", "type": "text"}"#, #"2:1: the name '\x1b' must"#),
        (#"{"name": "a", "type": "texts", "count": "n"}"#, "2:41: 'count' must name"),
        (#"{"name": "a", "type": "records", "count": null, "fields": []}"#, "2:1: a list"),
        (#"{"type": "condition", "field": "a", "equals": 1, "fields": []}"#, "2:1: the condition needs"),
        (
            (0...256).map { #"{"name": "a\#($0)", "type": "text"}"# }.joined(separator: ",\r\n"),
            "258:1: a message may have"
        ),
    ])
    func `a wrong schema gets its position and cause`(fields: String, expected: String) {
        let text = #"{"messages": [{"capability": "x", "message": "m", "type": 1, "fields": ["# + "\n\(fields)]}]}"
        let error = #expect(throws: SchemaError.self) { try SchemaFile.read(Array(text.utf8), named: "f") }
        #expect(error?.description.hasPrefix("f:\(expected)") == true, "\(error?.description ?? "")")
    }
}
