import BINTransport
public import BINWire
import LibC
package import NIOCore
public import NIOHTTP1
import NIOPosix
import Scheduling
import Synchronization

/// The reason why an HTTP request failed.
public enum HTTPCallError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The connection could not be opened, or it broke.
    case notReached(String)
    /// The host refused the connection, because nothing listens on the port.
    case refused
    case timeout
    /// The response is longer than ``HTTPCall/answerBytes``.
    case tooLong
    /// The server closed the connection without a response.
    case noAnswer

    public var description: String {
        switch self {
        case .notReached(let reason): "not reached: \(reason)"
        case .refused: "not reached: connection refused"
        case .timeout: "no answer in time"
        case .tooLong: "the answer is too long"
        case .noAnswer: "the connection ended without an answer"
        }
    }
}

/// A small HTTP/1 client. It opens one connection per request, and does not support redirects or proxies.
public struct HTTPCall: Sendable {
    public var server: HostAndPort
    /// The timeout for connecting, and for the complete response to ``ask(_:_:body:type:)``.
    public var timeout: Duration
    /// The maximum length of a response, in bytes.
    public var answerBytes = 32 << 20
    /// The value of the header field Authorization.
    package var authorization: String?
    /// Creates the TLS handler of a connection; nil for plain HTTP.
    package var encryption: (@Sendable (any Channel) throws -> any ChannelHandler)?

    /// The socket that is tried before the port.
    private var control: ControlSocket?
    private var usesPort = true

    private typealias Connection = NIOAsyncChannel<HTTPClientResponsePart, HTTPClientRequestPart>

    public init(_ server: HostAndPort, timeout: Duration = .seconds(5)) {
        self.server = server
        self.timeout = timeout
    }

    /// Creates a client of one of our services. On the same machine it uses the control socket, also if the port has TLS.
    package init(service: HostAndPort, timeout: Duration = .seconds(5)) {
        self.init(service, timeout: timeout)
        control = ControlSocket(of: service)
    }

    /// Creates a client that uses only a control socket.
    package init(at socket: ControlSocket, timeout: Duration = .seconds(5)) {
        self.init(HostAndPort("localhost", 80), timeout: timeout)
        (control, usesPort) = (socket, false)
    }

    /// Sends a request and returns the complete response.
    public func ask(
        _ method: HTTPMethod, _ path: String, body: [UInt8]? = nil, type: String = "application/json"
    ) async throws -> (status: HTTPResponseStatus, body: [UInt8]) {
        let answer = Mutex<[UInt8]>([])
        let status = try await ask(method, path, body: body, type: type) { [answerBytes] part in
            try answer.withLock { answer in
                guard answer.count + part.count <= answerBytes else { throw HTTPCallError.tooLong }
                answer += part
            }
        }
        return (status, answer.withLock { $0 })
    }

    /// Sends a request, passes each part of the response to `take`, and returns the status.
    package func ask(
        _ method: HTTPMethod, _ path: String, body: [UInt8]?, type: String = "application/json",
        take: @escaping @Sendable ([UInt8]) async throws -> Void
    ) async throws -> HTTPResponseStatus {
        try await within(timeout, orThrow: HTTPCallError.timeout) { [self] in
            var status: HTTPResponseStatus?
            try await exchange(method, path, body, type) { part in
                switch part {
                case .head(let head): status = head.status
                case .body(let bytes): try await take(Array(buffer: bytes))
                case .end: return false
                }
                return true
            }
            guard let status else { throw HTTPCallError.noAnswer }
            return status
        }
    }

    /// Sends a request and calls `line` with the status and each line of the response, until `line` returns false.
    package func follow(
        _ method: HTTPMethod, _ path: String, body: [UInt8]? = nil, _ line: (HTTPResponseStatus, String) throws -> Bool
    ) async throws {
        var status = HTTPResponseStatus.ok
        var rest: [UInt8] = []
        try await exchange(method, path, body, "application/json") { part in
            switch part {
            case .head(let head): status = head.status
            case .body(let bytes):
                rest += bytes.readableBytesView
                while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                    let text = String(decoding: rest[..<end], as: UTF8.self)
                    rest.removeSubrange(...end)
                    if try !line(status, text) { return false }
                }
                guard rest.count <= answerBytes else { throw HTTPCallError.tooLong }
            case .end:
                if !rest.isEmpty { _ = try line(status, String(decoding: rest, as: UTF8.self)) }
                return false
            }
            return true
        }
    }

    /// Sends a request, and passes each part of the response until `take` returns false. It has no timeout.
    package func exchange(
        _ method: HTTPMethod, _ path: String, _ body: [UInt8]?, _ type: String,
        _ take: (HTTPClientResponsePart) async throws -> Bool
    ) async throws {
        var headers = HTTPHeaders([
            ("host", "\(server)"), ("connection", "close"),
            ("content-length", "\(body?.count ?? 0)"),
        ])
        if body != nil { headers.add(name: "content-type", value: type) }
        if let authorization { headers.add(name: "authorization", value: authorization) }
        var head = HTTPRequestHead(version: .http1_1, method: method, uri: path, headers: headers)
        if let network = Current.runtime as? any HTTPNetwork {
            return try await network.exchange(head, body: body ?? [], with: server, take)
        }
        let connection: Connection
        do {
            if let local = try await connectLocally() {
                connection = local
                // Root needs no token there, and any user could be listening at that name.
                if geteuid() == 0 { head.headers.remove(name: "authorization") }
            } else {
                connection = try await connect()
            }
        } catch let error as CancellationError {
            throw error
        } catch {
            let failure = SocketFailure(error)
            throw failure.isRefused ? HTTPCallError.refused : .notReached(failure.description)
        }
        try await connection.executeThenClose { inbound, outbound in
            let content = body.map { [HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: $0)))] } ?? []
            try await outbound.write(contentsOf: [.head(head)] + content + [.end(nil)])
            for try await part in inbound where try await !take(part) { return }
        }
    }

    private var bootstrap: ClientBootstrap {
        ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(TimeAmount(timeout))
    }

    private func prepare(_ channel: any Channel, isLocal: Bool) -> EventLoopFuture<Connection> {
        channel.eventLoop.makeCompletedFuture {
            try channel.closeOnExec()
            if let encryption, !isLocal {
                try channel.pipeline.syncOperations.addHandlers(encryption(channel), WriteJoiner())
            }
            try channel.pipeline.syncOperations.addHTTPClientHandlers()
            return try Connection(wrappingChannelSynchronously: channel)
        }
    }

    /// Returns a connection to the control socket; nil if the port is to be used.
    private func connectLocally() async throws -> Connection? {
        guard let control else { return nil }
        do {
            return try await bootstrap.connect(unixDomainSocketPath: control.path) { prepare($0, isLocal: true) }
        } catch  where usesPort {
            return nil
        }
    }

    private func connect() async throws -> Connection {
        // The resolver would use another thread, even for an IP address.
        if (0...65535).contains(server.port),
            let address = try? SocketAddress(ipAddress: server.host, port: server.port)
        {
            return try await bootstrap.connect(to: address) { prepare($0, isLocal: false) }
        }
        return try await bootstrap.connect(host: server.host, port: server.port) { prepare($0, isLocal: false) }
    }

    /// Returns why TLS has failed; nil for other errors.
    /// - Parameter trustOption: the way in which the user names an authority.
    package static func handshakeFailure(in error: any Error, trustOption: String) -> String? {
        // The TLS library tells its reasons only in the text of its errors.
        let text = "\(error)"
        if text.contains("CERTIFICATE_VERIFY_FAILED") {
            return "its certificate is not trusted, or has expired; name its authority with \(trustOption)"
        }
        if text.contains("failedToValidateHostname") { return "its certificate does not name this host" }
        return text.contains("handshakeFailed") ? "the TLS handshake failed; does the port use http://?" : nil
    }
}
