import BINWire
import Dispatch
import LibC

/// A socket of rtnetlink(7). Each call of the system gets an array with its own length.
///
/// The numbers of netlink have the byte order of the machine. A big-endian one refuses these requests.
struct RouteSocket: ~Copyable {
    /// The fixed part of a message, and the attributes after it.
    struct Message {
        private let bytes: [UInt8]
        private let attributes: [UInt16: [UInt8]]

        fileprivate init(_ bytes: [UInt8], fixedLength: Int) {
            self.bytes = bytes
            let list = RouteSocket.split(bytes.dropFirst(fixedLength), lengthWidth: 2, headerLength: 4)
            attributes = Dictionary(list) { first, _ in first }
        }

        func number(at offset: Int, width: Int) -> UInt64 { bytes.number(at: offset, width: width) }

        subscript(attribute: UInt16) -> [UInt8]? { attributes[attribute] }
    }

    /// The flags `NLM_F_DUMP`, and `NLM_F_CREATE` with `NLM_F_REPLACE`.
    static let (dump, createOrReplace): (UInt16, UInt16) = (0x300, 0x500)

    private let descriptor: CInt

    init() throws(SystemError) { descriptor = try Self.open() }

    deinit { close(descriptor) }

    private static func open() throws(SystemError) -> CInt {
        // The family 16 is AF_NETLINK. The kernel answers during the calls, so none has to wait.
        let descriptor = socket(16, CInt(SOCK_RAW.rawValue) | O_CLOEXEC | O_NONBLOCK, 0)
        guard descriptor >= 0 else { throw .last }
        // With NETLINK_GET_STRICT_CHK, kernels from 4.20 on list only the addresses of one interface.
        var one: CInt = 1
        setsockopt(descriptor, 270, 12, &one, 4)
        return descriptor
    }

    static func attribute(_ type: UInt16, _ value: [UInt8]) -> [UInt8] {
        [UInt8](littleEndian: UInt16(4 + value.count)) + [UInt8](littleEndian: type) + value
            + repeatElement(0, count: -value.count & 3)
    }

    /// Sends a request, and returns its answers, whose fixed part has the same length.
    @discardableResult
    func ask(_ type: UInt16, flags: UInt16 = 0, _ fixed: [UInt8], _ attributes: [UInt8] = []) throws(SystemError)
        -> [Message]
    {
        // The flags 5 are NLM_F_REQUEST and NLM_F_ACK.
        var request = [UInt8](littleEndian: UInt32(16 + fixed.count + attributes.count)) + [UInt8](littleEndian: type)
        request += [UInt8](littleEndian: flags | 5) + [UInt8](repeating: 0, count: 8) + fixed + attributes
        guard send(descriptor, request, request.count, 0) >= 0 else { throw .last }
        var answers: [Message] = []
        var buffer = [UInt8](repeating: 0, count: 32 << 10)
        while true {
            let count = recv(descriptor, &buffer, 32 << 10, 0)
            guard count > 0 else { throw .last }
            for (type, body) in Self.split(buffer[..<count], lengthWidth: 4, headerLength: 16) {
                // NLMSG_ERROR and NLMSG_DONE end the answer, with 0 or a negative error number.
                guard type == 2 || type == 3 else {
                    answers.append(Message(body, fixedLength: fixed.count))
                    continue
                }
                let code = CInt(truncatingIfNeeded: body.number(at: 0, width: 4))
                guard code < 0 else { return answers }
                throw SystemError(code: 0 &- code)
            }
        }
    }

    /// Splits messages or attributes. Each begins with its length and its type, and is padded to four bytes.
    private static func split(_ bytes: ArraySlice<UInt8>, lengthWidth: Int, headerLength: Int) -> [(UInt16, [UInt8])] {
        var (rest, parts) = (bytes, [(UInt16, [UInt8])]())
        while case let length = Int(rest.number(at: 0, width: lengthWidth)), length >= headerLength,
            length <= rest.count
        {
            parts.append(
                (UInt16(rest.number(at: lengthWidth, width: 2)), Array(rest.prefix(length).dropFirst(headerLength))))
            rest = rest.dropFirst((length + 3) & ~3)
        }
        return parts
    }

    /// Returns a stream that has an element after each change of an interface or an address.
    static func changes() throws(SystemError) -> AsyncStream<Void> {
        let descriptor = try open()
        // A sockaddr_nl with the groups RTMGRP_LINK, RTMGRP_IPV4_IFADDR and RTMGRP_IPV6_IFADDR.
        let address: [UInt8] = [16, 0, 0, 0, 0, 0, 0, 0, 0x11, 1, 0, 0]
        let result = address.withUnsafeBytes { bytes in
            bytes.baseAddress.map {
                bind(descriptor, $0.assumingMemoryBound(to: sockaddr.self), socklen_t(bytes.count))
            }
        }
        guard result == 0 else {
            let error = SystemError.last
            close(descriptor)
            throw error
        }
        let (changes, change) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        // Sources of Dispatch may be cancelled from any thread.
        nonisolated(unsafe) let source = DispatchSource.makeReadSource(fileDescriptor: descriptor)
        source.setEventHandler {
            // The content does not matter, because the reader asks for the present state.
            var byte: UInt8 = 0
            while recv(descriptor, &byte, 1, 0) > 0 {}
            change.yield()
        }
        source.setCancelHandler { close(descriptor) }
        change.onTermination = { _ in source.cancel() }
        source.resume()
        return changes
    }
}

extension Collection<UInt8> {
    /// Reads a number whose least significant byte comes first. Missing bytes count as 0.
    func number(at offset: Int, width: Int) -> UInt64 {
        dropFirst(offset).prefix(width).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}
