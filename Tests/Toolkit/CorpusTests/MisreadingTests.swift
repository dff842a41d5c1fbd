import BINMessages
import BINWire
import Testing

@Suite struct MisreadingTests {
    private func misreadings(in capture: String) throws -> [MisreadingWatch.Misreading] {
        var interpreter = Interpreter()
        var description = PacketDescription()
        var watch = MisreadingWatch()
        var found: [MisreadingWatch.Misreading] = []
        for packet in try Corpus.contents(of: capture).packets {
            interpreter.interpret(packet.bytes.span.bytes, packet.header, from: packet.sender, into: &description)
            found += watch.observe(description, capability: packet.capability)
        }
        return found
    }

    @Test func `contacts of 4.0 that 3.4 drops are reported`() throws {
        let found = try misreadings(in: "4.0.1/mixed-3.4.18-and-4.0.1")
        #expect(found.map(\.message) == ["aor-insert", "contact-insert", "contact-update"])
        #expect(found.allSatisfy { $0.sender == 2 && $0.receiver == 1 && $0.verdict == .dropped })
    }

    @Test func `the number of reports is limited, however many nodes a peer invents`() throws {
        var interpreter = Interpreter()
        var description = PacketDescription()
        var watch = MisreadingWatch()
        var count = 0
        for node in Int32(1)...300 {
            let release = node % 2 == 0 ? Release(3, 4, 18) : Release(4, 0, 1)
            var producer = try ReplicationProducer(
                for: release, routing: Routing(cluster: 1, source: node, destination: 1000))
            let packet = try producer.insert(
                Contact(AddressOfRecord("alice"), uri: "sip:a@10.0.0.1", expires: 2_000_000_000))
            let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            interpreter.interpret(packet.span.bytes, header, from: .unspecified, into: &description)
            count += watch.observe(description, capability: "usrloc-contact-repl").count
        }
        #expect(count > 0)
        #expect(count <= MisreadingWatch.reportLimit)
    }

    @Test(arguments: Corpus.captures.filter { !$0.contains("mixed") })
    func `nodes of the same release are not reported`(capture: String) throws {
        #expect(try misreadings(in: capture).isEmpty)
    }
}
