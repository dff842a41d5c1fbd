package import BINWire

/// Replaces the node and cluster ids in existing packets. Depending on the release and the capability, these are in the
/// trailer or in the first fields.
package struct NodeRewrite: Sendable {
    private let cluster: Int32?
    private let source: Int32?
    private let destination: Int32?

    /// Creates a rewrite to the given ids. If a parameter is nil, packets keep that id.
    package init(cluster: Int32? = nil, source: Int32? = nil, destination: Int32? = nil) {
        self.cluster = cluster
        self.source = source
        self.destination = destination
    }

    /// Whether the rewrite changes nothing.
    package var isIdentity: Bool { cluster == nil && source == nil && destination == nil }

    /// Returns `packet` with the new ids. Packets that name no node, such as those of 2.1, stay unchanged.
    package func applied(to packet: [UInt8], _ header: PacketHeader) -> [UInt8] {
        guard !isIdentity, let opened = unsafe try? OpenedPacket(packet.span.bytes, header) else { return packet }
        let (routing, body) = (opened.routing, opened.body)
        var packet = packet
        if let routing {
            write(cluster, at: body.upperBound, &packet)
            write(source, at: header.length - 8, &packet)
            if routing.destinationCluster == nil { write(destination, at: header.length - 4, &packet) }
        } else if opened.cluster != nil, opened.node != nil {
            write(cluster, at: body.lowerBound, &packet)
            write(source, at: body.lowerBound + 4, &packet)
        } else if opened.node != nil {
            write(source, at: body.lowerBound, &packet)
        }
        return packet
    }

    private func write(_ value: Int32?, at offset: Int, _ packet: inout [UInt8]) {
        if let value { packet.store(littleEndian: value, at: offset) }
    }
}
