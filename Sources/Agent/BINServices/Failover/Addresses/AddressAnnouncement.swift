import BINProvisioning
import BINWire
import LibC

/// The packets with which a host claims a floating address.
///
/// The unsafe calls of the system stay in this file. Each gets a byte array with the layout of its C structure.
struct AddressAnnouncement {
    private let floating: TagAddress

    private static let packetFamily: CInt = 17

    init(_ floating: TagAddress) { self.floating = floating }

    private var bytes: [UInt8] { floating.address.networkBytes }

    /// Tells the neighbours on an Ethernet where the address is now: by gratuitous ARP (RFC 5227), or by an unsolicited
    /// neighbour advertisement (RFC 4861).
    func send() throws(SystemError) {
        let interface = [UInt8](littleEndian: try floating.interfaceIndex)
        let socket = try Self.open(Self.packetFamily, SOCK_DGRAM, 0)
        defer { close(socket) }
        // A sockaddr_ll. Without a protocol, the socket receives nothing.
        var link = [UInt8(Self.packetFamily), 0, 0, 0] + interface + [UInt8](repeating: 0, count: 12)
        try Self.call(with: &link) { address, length in bind(socket, address, length) }
        try Self.call(with: &link) { address, length in
            var length = length
            return getsockname(socket, address, &length)
        }
        guard link[8] == 1, link[11] == 6 else { return }
        let hardware = Array(link[12..<18])
        guard !floating.address.isIPv6 else { return try advertise(hardware, on: interface) }
        link.replaceSubrange(2..<4, with: [0x08, 0x06])
        link.replaceSubrange(12..<18, with: repeatElement(0xFF, count: 6))
        // Some routers learn only from requests, and others only from replies.
        for (operation, target) in [(UInt8(1), [UInt8](repeating: 0, count: 6)), (2, hardware)] {
            let packet = [[0, 1, 8, 0, 6, 4, 0, operation], hardware, bytes, target, bytes].flatMap(\.self)
            try Self.call(with: &link) { CInt(sendto(socket, packet, packet.count, CInt(MSG_DONTWAIT), $0, $1)) }
        }
    }

    private func advertise(_ hardware: [UInt8], on interface: [UInt8]) throws(SystemError) {
        func socketAddress(_ address: [UInt8]) -> [UInt8] {
            [UInt8(AF_INET6), 0, 0, 0, 0, 0, 0, 0] + address + interface
        }
        let socket = try Self.open(AF_INET6, SOCK_RAW, CInt(IPPROTO_ICMPV6))
        defer { close(socket) }
        var hops: CInt = 255
        guard setsockopt(socket, CInt(IPPROTO_IPV6), IPV6_MULTICAST_HOPS, &hops, 4) == 0 else { throw .last }
        var (source, allNodes) = (socketAddress(bytes), socketAddress([0xFF, 2] + repeatElement(0, count: 13) + [1]))
        try Self.call(with: &source) { bind(socket, $0, $1) }
        // The flag is Override. The kernel computes the checksum.
        let packet = [[136, 0, 0, 0, 0x20, 0, 0, 0], bytes, [2, 1], hardware].flatMap(\.self)
        try Self.call(with: &allNodes) { CInt(sendto(socket, packet, packet.count, CInt(MSG_DONTWAIT), $0, $1)) }
    }

    private static func open(_ family: CInt, _ kind: __socket_type, _ number: CInt) throws(SystemError) -> CInt {
        let socket = socket(family, CInt(kind.rawValue | SOCK_CLOEXEC.rawValue), number)
        guard socket >= 0 else { throw .last }
        return socket
    }

    private static func call(with address: inout [UInt8], _ body: (UnsafeMutablePointer<sockaddr>, socklen_t) -> CInt)
        throws(SystemError)
    {
        let result = address.withUnsafeMutableBytes { bytes in
            bytes.baseAddress.map { body($0.assumingMemoryBound(to: sockaddr.self), socklen_t(bytes.count)) } ?? -1
        }
        guard result >= 0 else { throw .last }
    }
}
