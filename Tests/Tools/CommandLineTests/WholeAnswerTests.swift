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
