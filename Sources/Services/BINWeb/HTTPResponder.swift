import BINHTTPClient
import BINTransport
import BINWire
import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore
import NIOHTTP1
import Synchronization

/// Serves the connections of an ``HTTPListener``: reads a request, checks its length and host name, and responds.
struct HTTPResponder: ServerChildChannel {
    // The module HTTPTypes has the same names.
    typealias HTTPRequest = BINHTTPClient.HTTPRequest
    typealias HTTPResponse = BINHTTPClient.HTTPResponse

    private let configuration: HTTPListener.Configuration
    private let connections: HTTPConnections
    private let respond: @Sendable (HTTPRequest) async -> HTTPResponse
    #if TLS
        private let makeTLSHandler: (@Sendable (any Channel) throws -> any ChannelHandler)?
    #endif

    /// - Throws: an error if the certificates cannot be used.
    init(
        _ configuration: HTTPListener.Configuration, _ connections: HTTPConnections,
        _ respond: @escaping @Sendable (HTTPRequest) async -> HTTPResponse
    ) throws {
        #if TLS
            makeTLSHandler = try configuration.tls?.serverHandlers()
        #endif
        self.configuration = configuration
        self.connections = connections
        self.respond = respond
    }

    /// Registers the connection. Does not create its `NIOAsyncChannel` yet, because the process crashes if such a
    /// channel is released before ``handle(value:logger:)`` uses it.
    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<HTTPConnection> {
        channel.eventLoop.makeCompletedFuture {
            #if TLS
                if let makeTLSHandler { try channel.pipeline.syncOperations.addHandler(makeTLSHandler(channel)) }
            #endif
            try? channel.syncOptions?.setOption(.autoRead, value: false)
            let connection = HTTPConnection(channel)
            connection.close(after: configuration.requestTimeout)
            connections.insert(connection)
            return connection
        }
    }

    func handle(value connection: HTTPConnection, logger: Logger) async {
        let http = HTTP1Channel(responder: { request, writer, _ in try await answer(request, writer, connection) })
        let channel = connection.channel
        let served = try? await channel.eventLoop.flatSubmit {
            http.setup(channel: channel, logger: logger).map { served in
                try? channel.syncOptions?.setOption(.autoRead, value: true)
                return served
            }
        }.get()
        if let served { await http.handle(value: served, logger: logger) }
    }

    private func answer(
        _ request: Request, _ writer: consuming ResponseWriter, _ connection: HTTPConnection
    ) async throws {
        var response = HTTPResponse.text(.payloadTooLarge, "the request body is too long")
        do {
            let body = try await request.body.collect(upTo: configuration.bodyBytes)
            // Hummingbird does not report a body that ended early, so its length is checked here.
            if let length = request.headers[.contentLength], Int(length) != body.readableBytes {
                throw ChannelError.eof
            }
            connection.isIdle.store(false, ordering: .relaxed)
            connection.close(after: nil)
            response = await answer(request, Array(body.readableBytesView))
        } catch is NIOTooManyBytesError {}
        var head = HTTPTypes.HTTPResponse(status: .init(code: Int(response.status.code)))
        head.headerFields = [
            .contentType: response.type, .connection: "close", .cacheControl: "no-store",
            .xContentTypeOptions: "nosniff",
        ]
        for field in response.headers {
            if let name = HTTPField.Name(field.name) { head.headerFields[name] = field.value }
        }
        if case .bytes(let bytes) = response.body { head.headerFields[.contentLength] = "\(bytes.count)" }
        connection.close(after: configuration.writeTimeout)
        var body = try await writer.writeHead(head)
        if request.method != .head {
            try await response.body.write { piece in
                connection.close(after: configuration.writeTimeout)
                try await body.write(piece)
                connection.close(after: nil)
            }
            connection.close(after: configuration.writeTimeout)
            try await body.finish(nil)
        }
        // Closes only the sending side. The client reads the complete response, then closes the connection.
        try await connection.channel.close(mode: .output)
        connection.isIdle.store(true, ordering: .relaxed)
        try await connection.channel.closeFuture.get()
        // This error makes Hummingbird close the connection instead of reading a second request.
        throw ChannelError.eof
    }

    private func answer(_ request: Request, _ body: [UInt8]) async -> HTTPResponse {
        // Prevents DNS rebinding: a malicious site could let its own name point to this server and read the data. Browsers always
        // send the name; health checks, such as those of HAProxy, may not.
        if let name = request.head.authority, !configuration.admitsAnyName, !isOurs(name) {
            return .text(.misdirectedRequest, "unknown host name; use the IP address of this server")
        }
        let method = request.method == .head ? .GET : HTTPMethod(rawValue: request.method.rawValue)
        guard var answered = HTTPRequest(method, target: request.head.path ?? "", body: body) else {
            return .text(.badRequest, "the path is not valid")
        }
        for field in request.headers { answered.headers[field.name.canonicalName] = field.value }
        return await respond(answered)
    }

    private func isOurs(_ text: String) -> Bool {
        guard let host = (try? HostAndPort(parsing: text, defaultPort: 80))?.host else { return false }
        return host == "localhost" || host == configuration.address.host || IPAddress(host) != nil
    }
}
