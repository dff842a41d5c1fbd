import BINWire

/// Finds the IP packet inside a tunnel: IP in IP, GRE, ERSPAN, VXLAN or Geneve.
enum Tunnel {
    /// The maximum number of tunnels around a packet. The mirror of an overlay network has two.
    static let deepest = 4

    /// The EtherType of a whole Ethernet frame.
    private static let bridged: UInt16 = 0x6558

    /// Returns the packet that `outer` carries; nil if it is not a tunnel, or carries something else than IP.
    static func packet(inside outer: InternetPacket, in frame: RawSpan) -> InternetPacket? {
        let frame = frame.extracting(first: outer.payload.upperBound)
        let start = outer.payload.lowerBound
        switch outer.transport {
        case 4, 41: return InternetPacket(frame, at: start)
        case 47: return gre(frame, at: start)
        case 17: return overlay(frame, at: start + 8)
        default: return nil
        }
    }

    /// Reads GRE (RFC 2784, RFC 2890) and the three types of ERSPAN.
    private static func gre(_ frame: RawSpan, at start: Int) -> InternetPacket? {
        guard frame.byteCount >= start + 4 else { return nil }
        let flags = frame.uint16(bigEndianAt: start)
        // Source routing and later versions have other headers.
        guard flags & 0x4007 == 0 else { return nil }
        // Checksum, key and sequence number have four bytes each.
        let end = start + 4 + 4 * (flags & 0xB000).nonzeroBitCount
        switch frame.uint16(bigEndianAt: start + 2) {
        case 0x88BE:
            // Type I has neither a sequence number nor a header.
            return packet(bridged, frame, at: flags & 0x1000 == 0 ? end : end + 8)
        case 0x22EB:
            guard frame.byteCount >= end + 12 else { return nil }
            let last = frame.uint16(bigEndianAt: end + 10)
            let inner = end + (last & 1 == 0 ? 12 : 20)
            let isBareIP = (last >> 10) & 0x1F == 2
            return isBareIP ? InternetPacket(frame, at: inner) : packet(bridged, frame, at: inner)
        case let type:
            return packet(type, frame, at: end)
        }
    }

    /// Reads VXLAN (RFC 7348, also with a protocol field) and Geneve (RFC 8926). Their ports vary, so the content decides.
    private static func overlay(_ frame: RawSpan, at start: Int) -> InternetPacket? {
        guard frame.byteCount >= start + 8 else { return nil }
        let first = frame.uint8(uncheckedAt: start)
        let type = frame.uint16(bigEndianAt: start + 2)
        if first >> 6 == 0, let inner = packet(type, frame, at: start + 8 + 4 * Int(first)) { return inner }
        guard first & 0x78 == 0x08 else { return nil }
        let isBareIP = first & 0x04 != 0 && (type == 1 || type == 2)
        return isBareIP ? InternetPacket(frame, at: start + 8) : packet(bridged, frame, at: start + 8)
    }

    private static func packet(_ type: UInt16, _ frame: RawSpan, at start: Int) -> InternetPacket? {
        if type == LinkLayer.ipv4 || type == LinkLayer.ipv6 { return InternetPacket(frame, at: start) }
        guard type == bridged, case .internetProtocol(let offset) = LinkLayer.etherType(frame, at: start + 12) else {
            return nil
        }
        return InternetPacket(frame, at: offset)
    }
}
