import BINTransport
import LibC
import NIOCore

/// Plain system sockets, for tests with thousands of connections.
final class PlainSockets {
    private var descriptors: [CInt] = []

    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    deinit { closeAll() }

    /// Opens a socket that is bound to a local address and not yet connected.
    func open(from source: SocketAddress) throws {
        #if canImport(Darwin)
            let descriptor = socket(AF_INET, SOCK_STREAM, 0)
        #else
            let descriptor = socket(AF_INET, CInt(SOCK_STREAM.rawValue), 0)
        #endif
        guard descriptor >= 0 else { throw Self.failure("socket") }
        descriptors.append(descriptor)
        guard source.withSockAddr({ bind(descriptor, $0, socklen_t($1)) }) == 0 else { throw Self.failure("bind") }
    }

    /// Connects the socket that was opened as number `index`, and sends one byte.
    func connect(_ index: Int, to target: SocketAddress, sending byte: UInt8) throws {
        let descriptor = descriptors[index]
        #if canImport(Darwin)
            let result = target.withSockAddr { Darwin.connect(descriptor, $0, socklen_t($1)) }
        #else
            let result = target.withSockAddr { Glibc.connect(descriptor, $0, socklen_t($1)) }
        #endif
        guard result == 0 else { throw Self.failure("connect") }
        var byte = byte
        // A refused connection is closed already, which is not a failure of the test.
        #if canImport(Darwin)
            _ = send(descriptor, &byte, 1, 0)
        #else
            _ = send(descriptor, &byte, 1, CInt(MSG_NOSIGNAL))
        #endif
    }

    func closeAll() {
        for descriptor in descriptors { close(descriptor) }
        descriptors = []
    }

    /// The processor time that this process has used.
    static var processorSeconds: Double { Double(clock()) / 1_000_000 }

    private static func failure(_ call: String) -> Failure {
        Failure(description: "\(call): \(String(cString: strerror(errno)))")
    }
}

extension OpenFiles {
    static func canOpen(_ count: Int) -> Bool {
        let opened = (0..<count).map { _ in dup(0) }.filter { $0 >= 0 }
        for descriptor in opened { close(descriptor) }
        return opened.count == count
    }

    /// Lowers the limit so that only `count` more files can be opened.
    static func restrict(toFurther count: Int32) -> Bool {
        var limit = rlimit()
        let next = dup(0)
        guard next >= 0, getrlimit(resource, &limit) == 0 else { return false }
        close(next)
        limit.rlim_cur = rlim_t(next + count)
        return setrlimit(resource, &limit) == 0
    }
}
