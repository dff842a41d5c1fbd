import BINWire

/// The chunks of one sync packet of OpenSIPS 3.2 or later, in which each chunk states its size.
package struct SyncContent: Sendable {
    package let capability: String
    package let dataVersion: Int32
    /// The places of the chunks in the packet, without the empty ones.
    package let chunks: [Range<Int>]

    /// Returns nil for a damaged packet, and for one that is not a sync packet of the release.
    package init?(_ packet: [UInt8], sentWith messages: ReleaseMessages) {
        let bytes = unsafe packet.span.bytes
        guard let layout = messages.layouts.sync,
            let header = try? PacketHeader(datagram: bytes, framing: .v2_3), header.length == packet.count,
            let opened = try? OpenedPacket(bytes, header), messages.kind(of: opened) == .syncPacket,
            let content = try? SyncPacket(decoding: bytes, range: opened.body, in: layout),
            case let found = SyncChunks(bytes, range: content.chunks.range, isSized: true), found.failure == nil
        else { return nil }
        capability = String(wire: Array(packet[content.capability.range]))
        dataVersion = content.dataVersion
        chunks = found.contents.filter { !$0.isEmpty }
    }
}
