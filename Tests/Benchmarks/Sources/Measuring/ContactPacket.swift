import BINMessages
import BINWire

/// A contact insert of 20 fields and about 290 bytes, as OpenSIPS 3.6 and later send it.
package struct ContactPacket {
    package let bytes: [UInt8]

    package init() throws {
        var arena: [UInt8] = []
        func text(_ string: String) -> Text {
            let start = arena.count
            arena.append(contentsOf: string.utf8)
            return Text(offset: UInt32(start), length: UInt32(string.utf8.count))
        }
        var message = ContactInsert()
        message.record.domain = text("location")
        message.record.aor = text("alice.wonderland")
        message.record.contact = text("sip:alice@192.168.17.23:50610;transport=udp")
        message.record.contactID = 4_465_107_924_305_329_230
        message.record.callID = text("7f3a9c52d1e84b06@host")
        message.record.userAgent = text("Softphone/5.2.1 (Linux)")
        message.record.path = text("")
        message.record.attributes = text("")
        message.record.received = text("sip:203.0.113.9:50610")
        message.record.instance = text("")
        message.record.expires = 1_800_000_000
        message.record.q = 700
        message.record.socket = text("udp:10.0.0.1:5060")
        message.record.cseq = 17
        message.record.branchFlagNames = text("NAT")
        message.record.lastModified = 1_799_996_400
        message.record.keyValues = text("{\"_st\":\"vip1\"}")
        var writer = PacketWriter()
        try writer.begin(
            capability: Array("usrloc-contact-repl".utf8).span.bytes, type: 3, version: 5, framing: .v2_3)
        try message.encode(from: arena.span.bytes, in: .k, into: &writer)
        try writer.finish(routing: Routing(cluster: 1, source: 1, destination: 2))
        bytes = writer.copyBytes()
    }
}
