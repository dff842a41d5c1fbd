import BINCapture
import BINMessages
import BINWire
import Foundation
import Testing

/// A command reads all that its input has, or says what it lacks.
@Suite struct WholeAnswerTests {
    private let origin = PacketOrigin(
        time: CaptureTime(nanosecondsSinceEpoch: 1_800_000_000_000_000_000), transport: .tcp,
        source: IPEndpoint(IPAddress(127, 0, 0, 3), port: 40_000),
        destination: IPEndpoint(IPAddress(127, 0, 0, 2), port: 5555))
    private let routing = Routing(cluster: 1, source: 3, destination: 2)

    private func inserts() throws -> [[UInt8]] {
        var producer = try ReplicationProducer(for: Release(4, 0, 1), routing: routing)
        return try (1...20).map {
            try producer.insert(
                Contact(AddressOfRecord("user\($0)"), uri: "sip:\($0)@192.0.2.1", expires: Contact.permanent))
        }
    }

    @Test func `watch shows the changes in envelopes`() async throws {
        var packer = EnvelopePacker(routing: routing)
        packer.peerAccepts = true
        var packets: [[UInt8]] = []
        for packet in try inserts() { try packer.add(packet.span.bytes) { packets.append($0.array) } }
        packer.flush { packets.append($0.array) }
        var file = CaptureFileWriter()
        for packet in packets { try file.append(packet.span.bytes, from: origin) }
        let result = try await Tool.run(["watch", "-"], input: Data(file.takeBytes()))
        #expect(packets.count < 20)
        #expect(result.lines.count { $0.contains("@192.0.2.1") } == 20, "\(result.errors)")
    }

    /// Returns the packets that `convert` makes of JSON lines.
    private func converted(_ lines: String) async throws -> (bytes: [UInt8], errors: String) {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: file) }
        let result = try await Tool.run(["convert", "--raw", file.path, "-"], input: Data(lines.utf8))
        return (Array((try? Data(contentsOf: file)) ?? Data()), result.errors)
    }

    private func lines(of packet: [UInt8]) async throws -> String {
        try await Tool.run(["inspect", "--json", "-"], input: Data(packet)).output
    }

    @Test(arguments: ["4611686018427387904", "4.611686018427388e+18", "4611686018427388000"])
    func `an id outlasts a tool that rounds it, and can be edited`(rounded: String) async throws {
        let number = #""contactId":4611686018427387907"#
        let typed = try await lines(of: inserts()[0]).replacing(
            /"contactId":\d+(,"contactIdText":"\d+")?/, with: number)
        let packet = try await converted(typed).bytes
        let line = try await lines(of: packet)
        try #require(line.contains(number + #","contactIdText":"4611686018427387907""#), "\(line)")
        #expect(try await converted(line.replacing(number, with: #""contactId":\#(rounded)"#)).bytes == packet)
        #expect(try await converted(line.replacing(/,"contactIdText":"\d+"/, with: "")).bytes == packet)
        let edited = try await converted(line.replacing(number, with: #""contactId":7"#)).bytes
        #expect(try await lines(of: edited).contains(#""contactId":7,"callid""#))
        let next = #""contactId":4611686018427387908"#
        #expect(try await lines(of: converted(line.replacing(number, with: next)).bytes).contains(next))
    }

    @Test(arguments: [Array("usrloc-contact-repl".utf8), [0x61, 0xFF]])
    func `a packet that cannot be read converts to its bytes`(capability: [UInt8]) async throws {
        var writer = PacketWriter()
        try writer.begin(capability: capability.span.bytes, type: 3, version: 5, framing: .v2_3)
        try writer.write("cut off")
        try writer.finish(routing: routing)
        let result = try await converted(lines(of: writer.copyBytes()))
        #expect(result.bytes == writer.copyBytes(), "\(result.errors)")
    }

    @Test func `an edit of a packet that cannot be read is refused`() async throws {
        var writer = PacketWriter()
        try writer.begin(capability: Array("usrloc-contact-repl".utf8).span.bytes, type: 3, version: 5, framing: .v2_3)
        try writer.write("cut off")
        try writer.finish(routing: routing)
        let result = try await converted(lines(of: writer.copyBytes()).replacing("cut off", with: "edited"))
        #expect(result.bytes.isEmpty && result.errors.contains("was edited"), "\(result.errors)")
    }

    @Test func `a missing version is taken only if no other fits`() async throws {
        var producer = try ReplicationProducer(for: Release(4, 0, 1), routing: routing)
        let counters = try #require(
            try producer.profileCounts([ProfileCount(profile: "calls", value: nil, count: 3)]).first)
        let line = try await lines(of: counters).replacing(/"version":\d+,/, with: "")
        #expect(try await converted(line).bytes == counters, "the layout tells the version")
        let vague = try await converted(line.replacing(/"layout":"[^"]*",/, with: ""))
        #expect(vague.bytes.isEmpty && vague.errors.contains("has no version"), "\(vague.errors)")
    }

    @Test(arguments: ["cseq=abc", "length!=long", "contact>5", "capability<3", "node=abc"])
    func `a filter that cannot compare its field says so`(filter: String) async throws {
        let result = try await Tool.run(["inspect", "--filter", filter, "-"], input: Data(try inserts().joined()))
        #expect(result.status == 2 && result.errors.contains("in the filter"), "\(result.errors)")
    }

    @Test func `a filter that meets only texts says that it cannot order them`() async throws {
        let result = try await Tool.run(["inspect", "--filter", "aor>5", "-"], input: Data(try inserts().joined()))
        #expect(result.status == 1 && result.errors.contains("cannot compare 'aor'"), "\(result.errors)")
    }

    @Test(arguments: [("time>20270301", 0), ("time<2027-03-01", 1), ("time>20261231", 1)])
    func `a date in a filter is that day`(filter: String, count: Int) async throws {
        var file = CaptureFileWriter()
        let packet = try inserts()[0]
        try file.append(packet.span.bytes, from: origin)
        let result = try await Tool.run(["inspect", "--json", "--filter", filter, "-"], input: Data(file.takeBytes()))
        #expect(result.status == 0 && result.lines.count == count, "\(result.errors)")
    }

    @Test(arguments: ["inspect", "contacts"]) func `bare packets are read`(command: String) async throws {
        let result = try await Tool.run([command, "--json", "-"], input: Data(try inserts().joined()))
        #expect(result.status == 0 && result.lines.count == 20, "\(result.errors)")
    }

    @Test(arguments: ["inspect", "contacts", "doctor", "watch"])
    func `packets behind an unknown header are named, with status 1`(command: String) async throws {
        var file = CaptureFileWriter()
        let packet = try #require(try inserts().first)
        try file.append(packet.span.bytes, from: origin)
        let frame = [UInt8](repeating: 1, count: 12) + [0x88, 0xB5] + packet
        file.append(frame: frame.span.bytes, originalLength: frame.count, at: origin.time)
        let result = try await Tool.run([command, "-"], input: Data(file.takeBytes()))
        #expect(result.status == 1)
        #expect(result.errors.contains("1 frame of") && result.errors.contains("EtherType 0x88b5"), "\(result.errors)")
    }
}
