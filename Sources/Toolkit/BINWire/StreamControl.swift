/// A packet of the capability `ext-ack`, with which a receiver acknowledges a stream (Spec/extensions/ack.md).
package enum StreamControl: Hashable, Sendable {
    /// OPEN, the first packet on each connection of a stream.
    case open(stream: [UInt8], confirmed: UInt64)
    /// ACK: the consumer has handled all packets up to this number.
    case ack(delivered: UInt64)
    /// STOP: the receiver is closing or, if there is a reason, refuses the connection.
    case stop(reason: String)

    package static let capability = "ext-ack"
    package static let version: Int16 = 1
    package static let openType: Int32 = 1
    package static let ackType: Int32 = 2
    package static let stopType: Int32 = 3
    /// The size of a stream's id in bytes.
    package static let streamSize = 16
    /// The highest number of a packet. It leaves so much room that counting cannot overflow.
    package static let highestNumber = UInt64(Int64.max)

    /// Returns whether the capability of a packet is `ext-ack`, regardless of the packet's type and version.
    package static func isControl(_ header: PacketHeader, _ bytes: RawSpan) -> Bool {
        header.framing == .v2_3 && (try? header.capability.bytes(in: bytes))?.isEqual("ext-ack") == true
    }

    /// Reads a packet of this capability. Returns nil unless it is a valid OPEN, ACK or STOP (AK-3).
    package init?(_ bytes: RawSpan, _ header: PacketHeader) {
        guard Self.isControl(header, bytes), header.version == Self.version,
            let trailer = try? Routing(trailerOf: bytes, header: header)
        else { return nil }
        var cursor = FieldCursor(bytes, range: header.bodyOffset..<(header.length - trailer.size), framing: .v2_3)
        if header.type == Self.stopType {
            guard let reason = try? cursor.readText().string(in: bytes) else { return nil }
            self = .stop(reason: reason)
            return
        }
        var stream: [UInt8]?
        if header.type != Self.ackType {
            guard header.type == Self.openType, let id = try? cursor.readText(), id.length == Self.streamSize
            else { return nil }
            stream = try? id.bytes(in: bytes).array
        }
        guard let number = try? cursor.readValue64(), number <= Self.highestNumber else { return nil }
        self = stream.map { .open(stream: $0, confirmed: number) } ?? .ack(delivered: number)
    }

    package var packet: [UInt8] {
        var writer = PacketWriter(maximumLength: 512)
        do throws(WireError) {
            switch self {
            case .open(let stream, let confirmed):
                try writer.begin(capability: Self.capability, type: Self.openType, version: Self.version)
                try writer.write(stream)
                try writer.writeValue(confirmed)
            case .ack(let delivered):
                try writer.begin(capability: Self.capability, type: Self.ackType, version: Self.version)
                try writer.writeValue(delivered)
            case .stop(let reason):
                try writer.begin(capability: Self.capability, type: Self.stopType, version: Self.version)
                try writer.write(reason)
            }
            try writer.finish(routing: Routing(cluster: 0, source: 0, destination: 0))
        } catch {
            preconditionFailure("the id of a stream or a reason is too long: \(error)")
        }
        return writer.copyBytes()
    }
}
