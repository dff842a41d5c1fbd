import BINMessages
import BINWire
import ClusterProtocol
import Testing

@Suite struct CrashGuardTests {
    private var crashGuard = CrashGuard()
    private let routing = Routing(cluster: 1, source: 2, destination: 1)

    private func count(_ profile: String, _ value: String? = nil) throws -> [UInt8] {
        var producer = try ReplicationProducer(for: Release(3, 6, 8), routing: routing)
        return try producer.profileCounts([ProfileCount(profile: profile, value: value, count: 1)])[0]
    }

    private mutating func verdict(_ packet: [UInt8]) throws -> CrashGuard.Verdict {
        crashGuard.verdict(on: packet.span.bytes, try PacketHeader(datagram: packet.span.bytes, framing: .v2_3))
    }

    @Test mutating func `a count must have the form that servers broadcast`() throws {
        #expect(try verdict(count("tenant/b")) == .unknown(profile: "tenant"))
        for packet in try [count("calls"), count("tenant", "a")] {
            crashGuard.learn(from: packet.span.bytes, try PacketHeader(datagram: packet.span.bytes, framing: .v2_3))
        }
        for packet in try [count("calls/b"), count("tenant", "b"), count("idle", "b")] {
            #expect(try verdict(packet) == .harmless)
        }
        for packet in try [count("calls", "a"), count("tenant"), count("idle")] {
            #expect(try "\(verdict(packet))".hasPrefix("refused"))
        }
    }

    @Test func `a producer refuses an empty value`() {
        #expect(throws: ProductionFailure.empty(field: "value")) { try count("tenant", "") }
    }

    @Test mutating func `a dialog without a Call-ID is refused`() throws {
        var writer = PacketWriter()
        let (name, empty) = (Array("dialog-dlg-repl".utf8), [UInt8]())
        var message = DialogDeleted()
        try writer.begin(
            capability: name.span.bytes, type: 3, version: DialogDeleted.identity(in: .m)?.version ?? 0, framing: .v2_3)
        try message.encode(from: empty.span.bytes, in: .m, into: &writer)
        try writer.finish(routing: routing)
        #expect(try verdict(writer.copyBytes()) == .refused(reason: "an empty callid crashes servers"))
    }
}
