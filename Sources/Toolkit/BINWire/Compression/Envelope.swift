/// A packet that contains other packets in compressed form: capability `ext-deflate` (Spec/extensions/deflate.md).
public enum Envelope {
    /// The capability that nodes announce if they accept envelopes.
    public static let capability = "ext-deflate"
    package static let type: Int32 = 1
    public static let version: Int16 = 1
    /// The maximum number of packets in one envelope.
    package static let maximumPackets = 65_535

    /// The size of an envelope without its payload, in bytes: header 27, fields 16, trailer 12.
    package static let overhead = 55

    static let capabilityBytes = Array(capability.utf8)

    /// Returns whether the capability of a packet is `ext-deflate`, regardless of the packet's type and version.
    public static func isEnvelope(_ header: PacketHeader, _ bytes: RawSpan) -> Bool {
        // The length of the capability name alone rules out nearly all packets that are not envelopes.
        guard header.capability.length == UInt32(capabilityBytes.count), header.framing == .v2_3 else { return false }
        return isCapability(capabilityBytes, header, bytes)
    }

    /// Returns whether a packet belongs to `clusterer-internal`. Such packets are neither delayed nor compressed (DX-7).
    package static func measuresLink(_ header: PacketHeader, _ bytes: RawSpan) -> Bool {
        (try? header.capability.bytes(in: bytes))?.isEqual("clusterer-internal") == true
    }

    /// Returns the size that an envelope states, cut to the limits, without inflating it; nil for other packets.
    package static func statedContent(_ bytes: RawSpan, _ header: PacketHeader) -> (packets: Int, bytes: Int)? {
        guard isEnvelope(header, bytes), let fields = try? EnvelopeOpener.fields(bytes, header) else { return nil }
        let size = max(header.length, min(Int(fields.inflatedSize), header.length * InflationLimits().maximumRatio))
        return (max(1, min(Int(fields.packetCount), size / Framing.v2_3.minimumLength, maximumPackets)), size)
    }

    private static func isCapability(_ name: [UInt8], _ header: PacketHeader, _ bytes: RawSpan) -> Bool {
        guard let found = try? header.capability.bytes(in: bytes) else { return false }
        return found.isEqual(name)
    }
}
