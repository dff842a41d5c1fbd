import BINMessages
import BINWire
import TestSupport
import Testing

@Suite struct CustomMessageTests {
    private struct First: CustomMessage, Equatable {
        static let capability = "x"
        var name = ""
        var level: Int8 = 0

        mutating func fields(_ coder: inout FieldCoder) {
            coder.field("name", &name)
            coder.field("level", &level)
        }
    }

    private struct Second: CustomMessage, Equatable {
        static let capability = "x"
        var first = First()
        var ports: [UInt16] = [5060]

        mutating func fields(_ coder: inout FieldCoder) {
            first.fields(&coder)
            coder.since(version: 2)
            coder.field("ports", &ports)
        }
    }

    private struct Tree: CustomMessage {
        static let capability = "x"
        var children: [Tree] = []

        mutating func fields(_ coder: inout FieldCoder) { coder.field("children", &children) }
    }

    private struct Wrapper: CustomMessage {
        static let capability = "x"
        var inner = Second()

        mutating func fields(_ coder: inout FieldCoder) { coder.field("inner", &inner) }
    }

    private func packet(type: Int32 = 1, version: Int16 = 1, _ body: String) throws -> [UInt8] {
        var writer = PacketWriter()
        let bytes = try #require([UInt8](hexadecimal: body))
        try writer.begin(capability: "x", type: type, version: version)
        try writer.writeRaw(bytes.span.bytes)
        try writer.finish(routing: Routing(cluster: 1, source: 1, destination: 2))
        return writer.copyBytes()
    }

    @Test func `fields have the wire format of OpenSIPS`() throws {
        let message = Second(first: First(name: "ab", level: -2), ports: [7])
        #expect(try message.packet() == packet(version: 2, "02006162" + "feffffff" + "01000000" + "07000000"))
    }

    @Test(arguments: [0, 900, 60_000]) func `all kinds of fields keep their values`(size: Int) throws {
        var tariff = SampleTariff(-5)
        tariff.key = Array(repeating: 0xFF, count: size)
        #expect(try SampleTariff(packet: tariff.packet()) == tariff)
    }

    @Test func `older and newer programs read each other`() throws {
        let first = First(name: "a", level: 3)
        #expect(try Second(packet: first.packet()) == Second(first: first, ports: [5060]))
        #expect(try First(packet: Second(first: first, ports: [1, 2]).packet()) == first)
    }

    @Test func `another capability or type gives nil`() throws {
        #expect(try First(packet: SampleTariff().packet()) == nil)
        #expect(try First(packet: packet(type: 2, "")) == nil)
    }

    @Test(arguments: [
        ("0500", "name", "textPastEnd"), ("0100ff", "name", "notUTF8"), ("000080000000", "level", "valueOutOfRange"),
        ("000000000000ffffff7f", "ports", "countOutOfRange"), ("000000000000ffffffff", "ports", "countOutOfRange"),
        ("00000000000001000000ffffffff", "ports", "valueOutOfRange"), ("0000000000000000000000", nil, "trailingBytes"),
    ])
    func `a damaged packet is refused with its field`(body: String, field: String?, reason: String) {
        let failure = #expect(throws: DecodingFailure.self) { try Second(packet: packet(version: 2, body)) }
        #expect(failure?.field == field && failure?.reason.name == reason)
    }

    @Test func `a message that is too long is refused`() {
        let error = #expect(throws: MessageTooLong.self) {
            try First(name: String(repeating: "a", count: 70_000)).packet()
        }
        #expect(error?.field == "name")
    }

    @Test func `declarations that cannot work are errors`() {
        #expect(throws: SchemaError.self) { try Wrapper().packet() }
        #expect(throws: SchemaError.self) { try Schema(Tree.self) }
        #expect(throws: SchemaError.self) { try Tree(packet: packet(String(repeating: "01000000", count: 15_000))) }
        let error = #expect(throws: SchemaError.self) { try Schema(First.self, Second.self) }
        #expect(error?.description == "Second: x/First already has this packet type and version")
    }

    @Test func `a consumer reads the packets in an envelope`() throws {
        let routing = Routing(cluster: 1, source: 1, destination: 2)
        var producer = try ReplicationProducer(for: .newest, routing: routing)
        var packer = EnvelopePacker(routing: routing)
        packer.peerAccepts = true
        let counts = (0..<20).map { [ProfileCount(profile: "calls", count: $0)] }
        for count in counts {
            let packet = try producer.profileCounts(count)[0]
            try packer.add(packet.span.bytes) { _ in Issue.record("the batch is not full") }
        }
        var envelope: [UInt8] = []
        packer.flush { envelope = Array(copying: $0) }
        for release in [Release.newest, nil] {
            var consumer = ReplicationConsumer(release: release)
            #expect(
                try consumer.events(of: envelope).map(\.change) == counts.map { .profileCounts(ReceivedCounts($0)) })
            var damaged = envelope
            damaged[40] ^= 1
            #expect(throws: DecodingFailure.self) { try consumer.events(of: damaged) }
        }
    }
}
