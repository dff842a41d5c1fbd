import BINCapture
import BINWire
import LibC

/// Asks Linux about one socket, by the netlink interface of `sock_diag(7)`. The time does not depend on the number of sockets.
/// Each call of the system gets an array with its own length.
enum SocketDiagnosis {
    /// The length of `nlmsghdr` with `inet_diag_req_v2`, and with `inet_diag_msg`.
    private static let requestLength = 72
    private static let answerLength = 88
    /// The attribute `INET_DIAG_INFO`, and the offsets of `tcpi_last_data_sent` and `tcpi_last_data_recv` in it.
    private static let info: (type: UInt16, offsets: [Int]) = (2, [48, 56])

    /// Implements ``LocalMachine/idleTime(of:)``.
    static func idleTime(of connection: SocketTable.Socket) -> Duration? {
        answer(to: request(CInt(IPPROTO_TCP), connection.local, connection.remote)).flatMap(idleTime(in:))
    }

    /// Implements ``LocalMachine/waitingBytes(at:)``.
    static func waitingBytes(at endpoint: IPEndpoint) -> Int64? {
        // For UDP, the kernel looks for the receiver of a datagram from the first end to the second one.
        guard let answer = answer(to: request(CInt(IPPROTO_UDP), IPEndpoint(endpoint.address, port: 0), endpoint)),
            // That can be another program's socket for all addresses.
            answer[24..<40].elementsEqual(bytes(of: endpoint.address))
        else { return nil }
        return Int64(number(in: answer, at: 72, width: 4))
    }

    /// Returns the description of a socket, with at least ``answerLength`` bytes.
    private static func answer(to request: [UInt8]) -> [UInt8]? {
        #if os(Linux)
            // The type 2 is SOCK_DGRAM, and the protocol 4 is NETLINK_SOCK_DIAG.
            let netlink = socket(AF_NETLINK, 2 | O_CLOEXEC | O_NONBLOCK, 4)
            guard netlink >= 0 else { return nil }
            defer { close(netlink) }
            var answer = [UInt8](repeating: 0, count: 4096)
            // The kernel answers during the call that sends.
            guard send(netlink, request, request.count, 0) == request.count else { return nil }
            let count = recv(netlink, &answer, 4096, 0)
            guard count >= answerLength, number(in: answer, at: 4, width: 2) == 20 else { return nil }
            return Array(answer.prefix(count))
        #else
            return nil
        #endif
    }

    private static func bytes(of address: IPAddress) -> [UInt8] {
        let all = [address.high, address.low].flatMap { [UInt8](littleEndian: $0.byteSwapped) }
        return address.isIPv6 ? all : Array(all.suffix(4)) + [UInt8](repeating: 0, count: 12)
    }

    /// The numbers of netlink have the byte order of the machine. A big-endian one refuses this request.
    private static func request(_ transport: CInt, _ first: IPEndpoint, _ second: IPEndpoint) -> [UInt8] {
        let family = UInt8(first.address.isIPv6 ? AF_INET6 : AF_INET)
        // The type 20 is SOCK_DIAG_BY_FAMILY, and the flag 1 is NLM_F_REQUEST.
        var request: [UInt8] = [UInt8(requestLength), 0, 0, 0, 20, 0, 1, 0] + [UInt8](repeating: 0, count: 8)
        request += [family, UInt8(transport), 1 << (info.type - 1), 0, 255, 255, 255, 255]
        for end in [first, second] { request += [UInt8](littleEndian: end.port.byteSwapped) }
        request += bytes(of: first.address) + bytes(of: second.address)
        // Any interface, and no cookie.
        return request + [0, 0, 0, 0] + [UInt8](repeating: 255, count: 8)
    }

    private static func number(in answer: [UInt8], at start: Int, width: Int) -> Int {
        answer[start..<start + width].reversed().reduce(0) { $0 << 8 | Int($1) }
    }

    private static func idleTime(in answer: [UInt8]) -> Duration? {
        func number(at start: Int, width: Int) -> Int { Self.number(in: answer, at: start, width: width) }
        // The state must be ESTABLISHED, without the timer for a closed window, and without retransmissions.
        guard answer[17] == 1, answer[18] != 4, answer[19] == 0 else { return nil }
        var start = answerLength
        while start + 4 <= answer.count, case let length = number(at: start, width: 2), length >= 4 {
            if number(at: start + 2, width: 2) == info.type, start + length <= answer.count, length >= 60 {
                return info.offsets.map { Duration.milliseconds(number(at: start + $0, width: 4)) }.min()
            }
            start += (length + 3) & ~3
        }
        return nil
    }
}
