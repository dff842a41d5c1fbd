import BINProvisioning
import BINWire
import LibC

/// The packets with which a host claims a floating address.
struct AddressAnnouncement {
    private let floating: TagAddress

    private static let packetFamily: CInt = 17

    init(_ floating: TagAddress) { self.floating = floating }

    private var bytes: [UInt8] { floating.address.networkBytes }

    /// Tells the neighbours on an Ethernet where the address is now: by gratuitous ARP (RFC 5227), or by an unsolicited
    /// neighbour advertisement (RFC 4861).
    func send() throws(SystemError) {
        let interface = try floating.interfaceIndex
        let socket = try RawSocket(Self.packetFamily, SOCK_DGRAM, 0)
        // A sockaddr_ll. Without a protocol, the socket receives nothing.
        var link = try socket.bind(
            to: [UInt8(Self.packetFamily), 0, 0, 0] + [UInt8](littleEndian: interface) + repeatElement(0, count: 12))
        guard link[8] == 1, link[11] == 6 else { return }
        let hardware = Array(link[12..<18])
        guard !floating.address.isIPv6 else { return try advertise(hardware, on: interface) }
        link.replaceSubrange(2..<4, with: [0x08, 0x06])
        link.replaceSubrange(12..<18, with: repeatElement(0xFF, count: 6))
        // Some routers learn only from requests, and others only from replies.
        for (operation, target) in [(UInt8(1), [UInt8](repeating: 0, count: 6)), (2, hardware)] {
            let packet = [[0, 1, 8, 0, 6, 4, 0, operation], hardware, bytes, target, bytes].flatMap(\.self)
            try socket.send(packet, to: link)
        }
    }

    private func advertise(_ hardware: [UInt8], on interface: UInt32) throws(SystemError) {
        let socket = try RawSocket(icmpBeside: floating.address)
        try socket.set(IPV6_MULTICAST_HOPS, at: CInt(IPPROTO_IPV6), to: [UInt8](littleEndian: CInt(255)))
        try socket.bind(to: RawSocket.address(floating.address, on: interface))
        let allNodes = IPAddress(ipv6High: 0xFF02 << 48, low: 1)
        // The flag is Override. The kernel computes the checksum.
        let packet = [[136, 0, 0, 0, 0x20, 0, 0, 0], bytes, [2, 1], hardware].flatMap(\.self)
        try socket.send(packet, to: RawSocket.address(allNodes, on: interface))
    }
}
