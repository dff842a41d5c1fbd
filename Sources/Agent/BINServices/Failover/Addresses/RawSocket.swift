import BINWire
import LibC

/// A socket for the packets about a floating address. No call blocks.
///
/// The unsafe calls of the system stay in this file. Each gets a byte array with the layout of its C structure.
final class RawSocket: Sendable {
    private let descriptor: CInt

    init(_ family: CInt, _ kind: __socket_type, _ number: CInt) throws(SystemError) {
        let descriptor = socket(family, CInt(kind.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), number)
        guard descriptor >= 0 else { throw .last }
        self.descriptor = descriptor
    }

    /// Opens a socket for ICMP in the family of an address.
    convenience init(icmpBeside address: IPAddress) throws(SystemError) {
        try self.init(
            address.isIPv6 ? AF_INET6 : AF_INET, SOCK_RAW, CInt(address.isIPv6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP))
    }

    deinit { close(descriptor) }

    /// Returns a sockaddr_in, or a sockaddr_in6 with the index of an interface as its scope.
    static func address(_ address: IPAddress, on interface: UInt32) -> [UInt8] {
        address.isIPv6
            ? [UInt8(AF_INET6), 0, 0, 0, 0, 0, 0, 0] + address.networkBytes + [UInt8](littleEndian: interface)
            : [UInt8(AF_INET), 0, 0, 0] + address.networkBytes + [UInt8](repeating: 0, count: 8)
    }

    func set(_ option: CInt, at level: CInt, to value: [UInt8]) throws(SystemError) {
        guard setsockopt(descriptor, level, option, value, socklen_t(value.count)) == 0 else { throw .last }
    }

    /// Returns the address as the system has completed it.
    @discardableResult
    func bind(to address: [UInt8]) throws(SystemError) -> [UInt8] {
        try call(with: address) { Glibc.bind(descriptor, $0, $1) }
        return try call(with: address) { address, length in
            var length = length
            return getsockname(descriptor, address, &length)
        }
    }

    /// Makes the socket receive only from one host.
    func connect(to address: [UInt8]) throws(SystemError) {
        try call(with: address) { Glibc.connect(descriptor, $0, $1) }
    }

    func send(_ packet: [UInt8], to address: [UInt8]) throws(SystemError) {
        try call(with: address) { CInt(sendto(descriptor, packet, packet.count, 0, $0, $1)) }
    }

    /// Returns the beginning of the next packet; nil if none waits.
    func receive() -> [UInt8]? {
        var packet = [UInt8](repeating: 0, count: 64)
        let length = recv(descriptor, &packet, packet.count, 0)
        return length > 0 ? Array(packet.prefix(length)) : nil
    }

    @discardableResult
    private func call(with address: [UInt8], _ body: (UnsafeMutablePointer<sockaddr>, socklen_t) -> CInt)
        throws(SystemError) -> [UInt8]
    {
        var address = address
        let result = address.withUnsafeMutableBytes { bytes in
            bytes.baseAddress.map { body($0.assumingMemoryBound(to: sockaddr.self), socklen_t(bytes.count)) } ?? -1
        }
        guard result >= 0 else { throw .last }
        return address
    }
}
