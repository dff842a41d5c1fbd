import BINWire

/// Turns checked packets that follow each other into envelopes.
struct PacketCompressor: ~Copyable {
    private var packer: EnvelopePacker

    private static let unnamed = Routing(cluster: 0, source: 0, destination: 0)

    /// - Parameter sharedLength: the maximum size of an envelope with several packets.
    init(_ compression: PacketCompression, maximumLength: Int, sharedLength: Int = .max) {
        var policy = EnvelopePacker.Policy()
        policy.level = compression.level
        policy.maximumLength = min(policy.maximumLength, maximumLength)
        policy.sharedLength = sharedLength
        packer = EnvelopePacker(routing: Self.unnamed, policy: policy)
        packer.peerAccepts = true
    }

    /// - Parameter routing: the trailer of the envelopes; nil for that of the first packet.
    mutating func compress(_ packets: RawSpan, routing: Routing? = nil, _ send: (RawSpan) -> Void) {
        var rest = packets
        while let header = try? PacketHeader(parsing: rest, framing: .v2_3) {
            if packer.pendingPackets == 0 {
                packer.routing = routing ?? (try? Routing(trailerOf: rest, header: header)) ?? Self.unnamed
            }
            // Only a wrong header would be an error.
            try? packer.add(rest.extracting(first: header.length), send)
            rest = rest.extracting(droppingFirst: header.length)
        }
        packer.flush(send)
    }

    /// Returns whether one of the packets must not wait for others (DX-7).
    static func isUrgent(_ packets: RawSpan) -> Bool {
        var rest = packets
        while let header = try? PacketHeader(parsing: rest, framing: .v2_3) {
            if Envelope.measuresLink(header, rest) { return true }
            rest = rest.extracting(droppingFirst: header.length)
        }
        return false
    }
}
