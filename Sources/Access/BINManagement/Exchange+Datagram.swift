import BINWire
import LibC
import NIOCore

// The transport of `mi_datagram` (MI-6). Each call of the system gets a buffer with its own length.

extension Exchange {
    func perform(overUDP server: HostAndPort, _ work: BlockingWork) throws(ManagementError) {
        guard let address = try? SocketAddress.makeAddressResolvingHost(server.host, port: server.port) else {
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
            // Given only the family, Linux chooses a name without a file, to which every user can answer. The answer
            // comes from another socket, so only UDP connects, to learn of a closed port.
            let status =
                address.protocol == .unix
                ? bind(descriptor, server, socklen_t(MemoryLayout<sa_family_t>.size))
                : connect(descriptor, server, socklen_t(length))
            return status == 0
                && sendto(descriptor, request, request.count, CInt(MSG_DONTWAIT), server, socklen_t(length)) >= 0
        }
        guard isSent else { throw .unreached }
        let size = 1 << 16
        var bytes = [UInt8](repeating: 0, count: size)
        let count = recv(try wait(for: [descriptor], work), &bytes, size, CInt(MSG_DONTWAIT))
        guard count >= 0 else { throw .unreached }
        guard !bytes.starts(with: "500 ".utf8) else {
            throw .refused("error 500: the answer probably does not fit into a datagram; use the FIFO or HTTP")
        }
        try answer.append(bytes[..<count])
    }
}
