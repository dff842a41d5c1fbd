import BINWire

extension LinkType {
    /// Whether this is a type of Linux's interface `any`.
    var isOfAllInterfaces: Bool { self == .linuxCooked || self == .linuxCooked2 }

    /// Returns whether Linux has marked a frame as addressed to another host. Only frames of the interface `any` tell that.
    package func isForOtherHost(_ frame: RawSpan) -> Bool {
        let otherHost: UInt8 = 3
        guard isOfAllInterfaces, frame.byteCount >= 16 else { return false }
        return frame.uint8(uncheckedAt: self == .linuxCooked ? 1 : 10) == otherHost
    }
}

/// Finds the IP packet in a captured frame.
enum LinkLayer {
    enum Content {
        /// An IP packet that begins at `offset`.
        case internetProtocol(offset: Int)
        /// Another protocol, such as ARP.
        case other(etherType: UInt16? = nil)
        /// The frame is too short for its headers.
        case tooShort
        case unknownLinkType
    }

    static let ipv4: UInt16 = 0x0800
    static let ipv6: UInt16 = 0x86DD
    /// The maximum number of tags and labels. Real frames have one or two.
    private static let mostTags = 8

    static func content(of frame: RawSpan, linkType: LinkType) -> Content {
        switch linkType {
        case .ethernet: etherType(frame, at: 12)
        // On some systems, raw IP has the link type 12 or 14.
        case .rawIP, .ipv4, .ipv6, LinkType(rawValue: 12), LinkType(rawValue: 14):
            frame.byteCount > 0 ? .internetProtocol(offset: 0) : .tooShort
        case .null, .loop: loopback(frame)
        case .linuxCooked: etherType(frame, at: 14)
        case .linuxCooked2: frame.byteCount >= 20 ? etherType(frame, at: 0, then: 20) : .tooShort
        case .netfilterLog: netfilterLog(frame)
        default: .unknownLinkType
        }
    }

    /// Reads the EtherType at `offset`, and skips the tags of VLANs and of port extenders, PPPoE and MPLS.
    /// - Parameter start: the end of the link-layer header; nil if the header ends with the EtherType.
    static func etherType(_ frame: RawSpan, at offset: Int, then start: Int? = nil) -> Content {
        guard frame.byteCount >= offset + 2 else { return .tooShort }
        var type = frame.uint16(bigEndianAt: offset)
        var position = start ?? offset + 2
        for _ in 0...mostTags {
            switch type {
            case ipv4, ipv6:
                return .internetProtocol(offset: position)
            case 0x8100, 0x88A8, 0x9100, 0x9200:
                guard frame.byteCount >= position + 4 else { return .tooShort }
                type = frame.uint16(bigEndianAt: position + 2)
                position += 4
            // VN-Tag, and the E-Tag of 802.1BR.
            case 0x8926, 0x893F:
                position += type == 0x8926 ? 6 : 8
                guard frame.byteCount >= position else { return .tooShort }
                type = frame.uint16(bigEndianAt: position - 2)
            // A session of PPPoE.
            case 0x8864:
                guard frame.byteCount >= position + 8 else { return .tooShort }
                let hasIP = [0x21, 0x57].contains(frame.uint16(bigEndianAt: position + 6))
                return hasIP ? .internetProtocol(offset: position + 8) : .other(etherType: type)
            // A label of MPLS. Only the first byte after the last one tells what follows.
            case 0x8847:
                position += 4
                guard frame.byteCount > position else { return .tooShort }
                guard frame.uint8(uncheckedAt: position - 2) & 1 == 1 else { continue }
                let hasIP = [4, 6].contains(frame.uint8(uncheckedAt: position) >> 4)
                return hasIP ? .internetProtocol(offset: position) : .other(etherType: type)
            default:
                return .other(etherType: type)
            }
        }
        return .other(etherType: type)
    }

    /// Finds the payload among the attributes of an NFLOG frame. They have the byte order of the capturing machine.
    private static func netfilterLog(_ frame: RawSpan) -> Content {
        guard frame.byteCount >= 8 else { return .tooShort }
        // Attribute types are below 256, which shows the byte order.
        let isBigEndian = frame.uint8(uncheckedAt: 6) == 0
        var position = 4
        while position + 4 <= frame.byteCount {
            if frame.uint16(at: position + 2, bigEndian: isBigEndian) == 9 {
                return .internetProtocol(offset: position + 4)
            }
            let length = Int(frame.uint16(at: position, bigEndian: isBigEndian))
            guard length >= 4 else { return .tooShort }
            position += (length + 3) & ~3
        }
        return .other()
    }

    /// Reads the address family of a loopback frame, in either byte order. Each BSD has its own number for IPv6.
    private static func loopback(_ frame: RawSpan) -> Content {
        guard frame.byteCount >= 4 else { return .tooShort }
        let family = frame.uint32(uncheckedAt: 0)
        switch family > 0xFFFF ? family.byteSwapped : family {
        case 2, 10, 24, 28, 30: return .internetProtocol(offset: 4)
        default: return .other()
        }
    }
}
