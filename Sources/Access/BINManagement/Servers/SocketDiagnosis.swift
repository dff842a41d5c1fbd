import BINCapture
import BINWire
import LibC

/// Asks Linux about one TCP socket, by the netlink interface of `sock_diag(7)`. Each call of the system gets an array with its own length.
enum SocketDiagnosis {
    /// The length of `nlmsghdr` with `inet_diag_req_v2`, and with `inet_diag_msg`.
    private static let requestLength = 72
    private static let answerLength = 88
    /// The attribute `INET_DIAG_INFO`, and the offsets of `tcpi_last_data_sent` and `tcpi_last_data_recv` in it.
    private static let info: (type: UInt16, offsets: [Int]) = (2, [48, 56])

    /// Implements ``LocalMachine/idleTime(of:)``.
    static func idleTime(of connection: SocketTable.Socket) -> Duration? {
        #if os(Linux)
            // The type 2 is SOCK_DGRAM, and the protocol 4 is NETLINK_SOCK_DIAG.
            let netlink = socket(AF_NETLINK, 2 | O_CLOEXEC | O_NONBLOCK, 4)
            guard netlink >= 0 else { return nil }
            defer { close(netlink) }
            let request = request(about: connection)
            var answer = [UInt8](repeating: 0, count: 4096)
            // The kernel answers during the call that sends.
            guard send(netlink, request, request.count, 0) == request.count else { return nil }
            let count = recv(netlink, &answer, 4096, 0)
            return idleTime(in: Array(answer.prefix(max(count, 0))))
        #else
            return nil
        #endif
    }

    /// The numbers of netlink have the byte order of the machine. A big-endian one refuses this request.
    private static func request(about connection: SocketTable.Socket) -> [UInt8] {
        func bytes(of address: IPAddress) -> [UInt8] {
            let all = [address.high, address.low].flatMap { [UInt8](littleEndian: $0.byteSwapped) }
            return address.isIPv6 ? all : Array(all.suffix(4)) + [UInt8](repeating: 0, count: 12)
        }
        let family = UInt8(connection.local.address.isIPv6 ? AF_INET6 : AF_INET)
        // The type 20 is SOCK_DIAG_BY_FAMILY, and the flag 1 is NLM_F_REQUEST.
        var request: [UInt8] = [UInt8(requestLength), 0, 0, 0, 20, 0, 1, 0] + [UInt8](repeating: 0, count: 8)
        request += [family, UInt8(IPPROTO_TCP), 1 << (info.type - 1), 0, 255, 255, 255, 255]
        for end in [connection.local, connection.remote] { request += [UInt8](littleEndian: end.port.byteSwapped) }
        request += bytes(of: connection.local.address) + bytes(of: connection.remote.address)
        // Any interface, and no cookie.
        return request + [0, 0, 0, 0] + [UInt8](repeating: 255, count: 8)
    }

    private static func idleTime(in answer: [UInt8]) -> Duration? {
        func number(at start: Int, width: Int) -> Int {
            answer[start..<start + width].reversed().reduce(0) { $0 << 8 | Int($1) }
        }
        guard answer.count > answerLength, number(at: 4, width: 2) == 20 else { return nil }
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
