import BINTransport
import BINWire
import LibC
import ManagementProtocol
import NIOCore
import Scheduling

// The transport of `mi_datagram` (MI-6). Each call of the system gets a buffer with its own length.

extension Exchange {
    func perform(overUDP server: HostAndPort, _ work: BlockingWork) throws(ManagementError) {
        guard let address = try? SocketAddress.resolving(server.host, port: server.port) else {
            throw .silent("cannot resolve the name '\(server.host)'")
        }
        try perform(withDatagramsTo: address, work)
    }

    func perform(overSocket path: String, _ work: BlockingWork) throws(ManagementError) {
        guard let address = try? SocketAddress(unixDomainSocketPath: path) else {
            throw .refused("the path is too long for a socket")
        }
        try perform(withDatagramsTo: address, work)
    }

    private func perform(withDatagramsTo address: SocketAddress, _ work: BlockingWork) throws(ManagementError) {
        #if canImport(Glibc)
            let type = CInt(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue)
        #else
            let type = SOCK_DGRAM
        #endif
        let descriptor = socket(address.protocol.rawValue, type, 0)
        guard descriptor >= 0 else { throw .unreached }
        defer { close(descriptor) }
        let isSent = address.withSockAddr { server, length in
            // Given only the family, Linux chooses a name without a file, to which every user can answer.
            let status =
                address.protocol == .unix
                ? bind(descriptor, server, socklen_t(MemoryLayout<sa_family_t>.size))
                : Self.reportErrors(of: descriptor, towards: server, socklen_t(length))
            return status == 0
                && sendto(descriptor, request, request.count, CInt(MSG_DONTWAIT), server, socklen_t(length)) >= 0
        }
        guard isSent else { throw .unreached }
        let hint = isLong ? "; a server drops an answer that fits its socket_buf_size, but not a datagram" : ""
        while true {
            let (bytes, port) = try Self.receive(from: wait(for: [descriptor], work, hint: hint))
            // A server that listens on all addresses can answer from any of them. The id in the answer proves its sender.
            guard address.port ?? port == port else { continue }
            guard !bytes.starts(with: "500 ".utf8) else {
                throw .refused("error \(ManagementError.overflow) does not fit into a datagram; use the FIFO or HTTP")
            }
            return try answer.append(bytes)
        }
    }

    /// Lets a UDP socket learn of a closed port. Only Linux can do that while it accepts answers from other addresses.
    private static func reportErrors(
        of descriptor: CInt, towards server: UnsafePointer<sockaddr>, _ length: socklen_t
    ) -> CInt {
        #if os(Linux)
            var isOn: CInt = 1
            let size = socklen_t(MemoryLayout<CInt>.size)
            // An IPv6 socket needs both options, because it can reach IPv4 addresses.
            _ = setsockopt(descriptor, CInt(IPPROTO_IPV6), IPV6_RECVERR, &isOn, size)
            return setsockopt(descriptor, CInt(IPPROTO_IP), IP_RECVERR, &isOn, size)
        #else
            return connect(descriptor, server, length)
        #endif
    }

    /// Reads a datagram of any length up to that of ``AnswerLimits/datagram``, and returns it with the port of its sender.
    private static func receive(from descriptor: CInt) throws(ManagementError) -> (ArraySlice<UInt8>, port: Int) {
        var size = 1 << 16
        while size <= AnswerLimits.datagram {
            var bytes = [UInt8](repeating: 0, count: size)
            // In both families of IP, the port is the second 16-bit word of an address.
            var (sender, length) = ([UInt16](repeating: 0, count: 64), socklen_t(128))
            let count = sender.withUnsafeMutableBytes {
                let address = $0.baseAddress?.assumingMemoryBound(to: sockaddr.self)
                return recvfrom(descriptor, &bytes, size, CInt(MSG_DONTWAIT) | CInt(MSG_PEEK), address, &length)
            }
            guard count >= 0 else { throw .unreached }
            if count < size {
                // Removes the datagram from the queue.
                recv(descriptor, &bytes, size, CInt(MSG_DONTWAIT))
                return (bytes[..<count], Int(UInt16(bigEndian: sender[1])))
            }
            size *= 4
        }
        throw .refused("the answer has \(AnswerLimits.datagram >> 20) MB or more; use the FIFO or HTTP")
    }
}
