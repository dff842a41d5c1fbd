import BINMessages
import BINWire
import TestSupport
import Testing

@Suite struct OpenedPacketTests {
    /// Opens a packet and returns its kind in several releases.
    private static func kinds(_ packet: [UInt8], _ releases: [Release]) throws -> [MessageKind?] {
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        let opened = try OpenedPacket(packet.span.bytes, header)
        return releases.map { ReleaseMessages($0).kind(of: opened) }
    }

    @Test func `the kind of a packet depends on the release of its sender`() throws {
        let releases = [Release(2, 2, 8), Release(2, 3, 6), Release(3, 1, 17), Release(3, 2, 0), Release(4, 0, 1)]
        let request = try packet(SyncRequest(), in: .cSync2, from: [])
        #expect(try Self.kinds(request, releases) == [nil, nil, .syncPacket, .syncRequest, .syncRequest])
        let insert = try packet(ContactInsert(), in: .k, from: [])
        #expect(try Self.kinds(insert, releases) == [nil, nil, .contactInsert, .contactInsert, .contactInsert])
    }

    @Test func `cluster and node come from the trailer or from the first fields`() throws {
        var ping = Ping()
        ping.origin.cluster = 5
        ping.origin.source = 6
        let direct = try packet(ping, in: .cSync3, from: [])
        var header = try PacketHeader(datagram: direct.span.bytes, framing: .v2_3)
        var opened = try OpenedPacket(direct.span.bytes, header)
        #expect(opened.cluster == 5 && opened.node == 6 && opened.routing == nil)
        #expect(opened.body == header.bodyOffset..<direct.count)

        let routing = Routing(cluster: 7, source: 8, destination: 9)
        let routed = try packet(SharingTagActive(), in: .cSync3, from: [], routing: routing)
        header = try PacketHeader(datagram: routed.span.bytes, framing: .v2_3)
        opened = try OpenedPacket(routed.span.bytes, header)
        #expect(opened.cluster == 7 && opened.node == 8 && opened.routing == routing)
        #expect(opened.body == header.bodyOffset..<(routed.count - 12))
    }

    @Test func `a packet without room for its trailer is refused`() throws {
        var writer = PacketWriter()
        try writer.begin(capability: Array("third-party".utf8).span.bytes, type: 1, version: 1, framing: .v2_3)
        try writer.write(Int32(0))
        try writer.finish()
        let packet = writer.copyBytes()
        let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
        #expect(throws: WireError(.trailerMissing, at: header.bodyOffset)) {
            _ = try OpenedPacket(packet.span.bytes, header)
        }
    }
}
