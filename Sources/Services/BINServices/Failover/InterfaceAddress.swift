import BINProvisioning
import BINWire
import LibC

/// Adds a floating address to its interface, removes it, and announces it. All calls block.
///
/// The unsafe calls of the system stay in this file. Each gets a byte array with the layout of its C structure.
struct InterfaceAddress: Sendable {
    private let floating: TagAddress

    private static let (netlinkFamily, packetFamily): (CInt, CInt) = (16, 17)
    private static let (newAddress, deleteAddress): (UInt16, UInt16) = (20, 21)

    init(_ floating: TagAddress) { self.floating = floating }

    private var bytes: [UInt8] {
        let address = floating.address
        let all = [address.high, address.low].flatMap { [UInt8](littleEndian: $0.byteSwapped) }
        return address.isIPv6 ? all : Array(all.suffix(4))
    }

    private var index: UInt32 {
        get throws(SystemError) {
            let index = if_nametoindex(floating.interface)
            guard index != 0 else { throw .last }
            return index
        }
    }

    var hasInterface: Bool { (try? index) != nil }

    /// Succeeds also if the interface has the address already.
    func add() throws(SystemError) {
        // An IPv6 address without a preferred lifetime is never chosen as the source of other connections.
        let lifetimes = [0, UInt32.max, 0, 0].flatMap { [UInt8](littleEndian: $0) }
        let further = floating.address.isIPv6 ? Self.attribute(6, lifetimes) : []
        // The flags are NLM_F_CREATE and NLM_F_REPLACE.
        try change(Self.newAddress, flags: 0x500, prefix: floating.prefixLength, further)
    }

    /// Succeeds also if the interface lacks the address. Another program may have added it with another prefix.
    func remove() throws(SystemError) {
        // For IPv4, a request removes the address with any prefix.
        for prefix in floating.address.isIPv6 ? [floating.prefixLength] + Array(1...128) : Array(1...32) {
            do {
                try change(Self.deleteAddress, flags: 0, prefix: prefix)
                if floating.address.isIPv6 { return }
            } catch {
                guard error.code == EADDRNOTAVAIL || error.code == ENODEV else { throw error }
                if !floating.address.isIPv6 { return }
            }
        }
    }

    private static func attribute(_ type: UInt16, _ value: [UInt8]) -> [UInt8] {
        [UInt8](littleEndian: UInt16(4 + value.count)) + [UInt8](littleEndian: type) + value
    }

    /// Sends one request of rtnetlink(7), and reads its acknowledgement.
    private func change(_ type: UInt16, flags: UInt16, prefix: UInt8, _ attributes: [UInt8] = []) throws(SystemError) {
        let isIPv6 = floating.address.isIPv6
        // IFA_F_NODAD makes an IPv6 address usable at once. The attribute is IFA_LOCAL.
        var body = [UInt8(isIPv6 ? AF_INET6 : AF_INET), prefix, isIPv6 ? 2 : 0, 0] + [UInt8](littleEndian: try index)
        body += Self.attribute(2, bytes) + attributes
        var request = [UInt8](littleEndian: UInt32(16 + body.count)) + [UInt8](littleEndian: type)
        request += [UInt8](littleEndian: flags | 5) + [UInt8](repeating: 0, count: 8) + body
        let socket = try Self.open(Self.netlinkFamily, SOCK_RAW, 0)
        defer { close(socket) }
        var answer = [UInt8](repeating: 0, count: 1024)
        guard send(socket, request, request.count, 0) >= 0, recv(socket, &answer, answer.count, 0) >= 20 else {
            throw .last
        }
        let code = answer[16..<20].reversed().reduce(Int32(0)) { $0 << 8 | Int32($1) }
        guard code == 0 else { throw SystemError(code: 0 &- code) }
    }

    /// Tells the neighbours on an Ethernet where the address is now: by gratuitous ARP (RFC 5227), or by an unsolicited
    /// neighbour advertisement (RFC 4861).
    func announce() throws(SystemError) {
        let interface = [UInt8](littleEndian: try index)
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
            try Self.call(with: &link) { CInt(sendto(socket, packet, packet.count, 0, $0, $1)) }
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
        try Self.call(with: &allNodes) { CInt(sendto(socket, packet, packet.count, 0, $0, $1)) }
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

extension FailoverPlan {
    /// Why this host cannot take the address of a tag, as a sentence.
    var missingInterface: String? {
        tags.compactMap(\.address).first { !InterfaceAddress($0).hasInterface }.map {
            "this host has no interface \($0.interface) for the address \($0)"
        }
    }
}
