import BINCluster
import BINMessages
import BINWire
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

    @Test(arguments: [
        (#"{"_st":"vip","n":3}"#, true), (#"{"F":1,"T":2}"#, true), (#"{"_urec_kvs":"{\"_st\":1}"}"#, true),
        (#"{"_st":3}"#, false), (#"{"a":"b", "\u005furec_kvs" : 1.5}"#, false),
        (#"{"_urec_kvs":"{\"F\":1,\"T\":\"\",\"ru\":\"\",\"CID\":\"\",\"Con\":\"\"}"}"#, false),
        (String(repeating: "[", count: 2000), false),
    ])
    mutating func `the key/values of a contact are checked in packets`(map: String, isHarmless: Bool) throws {
        var producer = try ReplicationProducer(for: Release(3, 6, 8), routing: routing)
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 0)
        contact.keyValues = ["": .string(String(repeating: "x", count: map.utf8.count - 7))]
        var packet = try producer.insert(contact)
        packet.replaceSubrange(try #require(packet.firstRange(of: Array(contact.keyValues.text.utf8))), with: map.utf8)
        #expect(try (verdict(packet) == .harmless) == isHarmless)
    }

    @Test(
        arguments: [
            ["_st": 3], ["a": "b", "_urec_kvs": 0], ["_urec_kvs": .string(String(repeating: "[", count: 2000))],
        ] as [KeyValues])
    func `producers refuse key/values that crash servers`(map: KeyValues) throws {
        var producer = try ReplicationProducer(for: Release(3, 6, 8), routing: routing)
        var sync = try ContactSyncProducer(for: Release(3, 6, 8), routing: routing)
        var contact = Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 0)
        contact.keyValues = map
        let packets = [try? producer.insert(contact), try? producer.update(contact)]
        let isSynced = (try? sync.add(contact) { _ in }) != nil
        #expect(packets == [nil, nil] && !isSynced)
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
