package import NIOCore
import NIOHTTP1

/// The first request of an accepted connection.
package struct ReceivedRequest: Sendable {
    fileprivate let head: HTTPRequestHead
    /// Nil if the body is too long.
    fileprivate let body: [UInt8]?

    /// A response with a body up to this size is sent in one write, which saves two changes of thread.
    private static let shortBody = 16 << 10

    /// The host of an absolute target takes the place of the field `Host` (RFC 9112, 3.2.2).
    fileprivate init(head: HTTPRequestHead, body: [UInt8]?) {
        var head = head
        if let scheme = ["http://", "https://"].first(where: { head.uri.prefix($0.count).lowercased() == $0 }),
            case let rest = head.uri.dropFirst(scheme.count),
            case let host = rest.prefix(while: { !"/?".contains($0) }),
            !host.isEmpty
        {
            let path = rest[host.endIndex...]
            head.headers.replaceOrAdd(name: "host", value: String(host))
            head.uri = (path.hasPrefix("/") ? "" : "/") + path
        }
        (self.head, self.body) = (head, body)
    }

    package var hosts: [String] { head.headers["host"] }

    /// Nil if the path is not valid, or the body is too long. HEAD becomes GET, and so does the OPTIONS of a health check,
    /// which is the default of HAProxy.
    package var request: HTTPRequest? {
        var request = body.flatMap { HTTPRequest(head.method, target: head.uri, body: $0) }
        if head.method == .HEAD || head.method == .OPTIONS && request?.path == "/healthz" { request?.method = .GET }
        for (name, value) in head.headers { request?.headers[name.lowercased()] = value }
        return request
    }

    /// Returns the response of `respond`, or an error for a request that it must not see.
    package func response(_ respond: @Sendable (HTTPRequest) async -> HTTPResponse) async -> HTTPResponse {
        guard body != nil else { return .text(.payloadTooLarge, "the request body is too long") }
        guard let request else { return .text(.badRequest, "the path is not valid") }
        return await respond(request)
    }

    /// Writes a response, which announces the end of the connection.
    /// - Parameter isWriting: called with true before each write, and with false after it.
    package func send(
        _ response: HTTPResponse, on channel: any Channel, isWriting: (Bool) -> Void = { _ in }
    ) async throws {
        func write(_ part: HTTPServerResponsePart) async throws {
            isWriting(true)
            try await channel.writeAndFlush(part)
            isWriting(false)
        }
        var fields: HTTPHeaders = [
            "Content-Type": response.type, "Connection": "close", "Cache-Control": "no-store",
            "X-Content-Type-Options": "nosniff",
        ]
        for field in response.headers { fields.replaceOrAdd(name: field.name, value: field.value) }
        if case .bytes(let bytes) = response.body {
            fields.replaceOrAdd(name: "Content-Length", value: "\(bytes.count)")
        } else {
            // Otherwise nginx would collect a stream until its buffer is full.
            fields.replaceOrAdd(name: "X-Accel-Buffering", value: "no")
        }
        // HTTP/1.0 has no chunks (RFC 9112, 6.1). There, the end of the connection ends a stream.
        let version: HTTPVersion = head.version == .http1_0 ? .http1_0 : .http1_1
        let start = HTTPServerResponsePart.head(
            HTTPResponseHead(version: version, status: response.status, headers: fields))
        guard head.method != .HEAD else { return try await write(start) }
        if case .bytes(let bytes) = response.body, bytes.count <= Self.shortBody {
            channel.write(start, promise: nil)
            channel.write(HTTPServerResponsePart.body(.byteBuffer(ByteBuffer(bytes: bytes))), promise: nil)
        } else {
            try await write(start)
            try await response.body.write { try await write(.body(.byteBuffer($0))) }
        }
        try await write(.end(nil))
    }
}

extension Channel {
    /// Makes this connection read one HTTP request, and discard the rest. Must run on its event loop.
    package func readHTTPRequest(bodyBytes: Int, _ received: @escaping (ReceivedRequest) -> Void) throws {
        var limits = NIOHTTPDecoderLimitConfiguration()
        (limits.maxHeaderFieldSize, limits.maxHeaderListSize, limits.maxHeaderFieldCount) = (80 << 10, 80 << 10, 1000)
        try pipeline.syncOperations.configureHTTPServerPipeline(
            withPipeliningAssistance: false, withErrorHandling: false, withOutboundHeaderValidation: true,
            withEncoderConfiguration: .init(), withDecoderLimitConfiguration: limits)
        try pipeline.syncOperations.addHandler(HTTPRequestReader(bodyBytes, received))
    }
}

private final class HTTPRequestReader: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let bodyBytes: Int
    /// Nil after the request.
    private var received: ((ReceivedRequest) -> Void)?
    private var head: HTTPRequestHead?
    private var body: [UInt8] = []

    init(_ bodyBytes: Int, _ received: @escaping (ReceivedRequest) -> Void) {
        (self.bodyBytes, self.received) = (bodyBytes, received)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard received != nil else { return }
        switch unwrapInboundIn(data) {
        case .head(let first):
            head = first
            answerExpectation(of: first, context)
        case .body(let bytes) where body.count + bytes.readableBytes > bodyBytes: finish(body: nil)
        case .body(let bytes): body += bytes.readableBytesView
        case .end: finish(body: body)
        }
    }

    /// Answers a client that waits before it sends its body (RFC 9110, 10.1.1).
    private func answerExpectation(of head: HTTPRequestHead, _ context: ChannelHandlerContext) {
        guard head.version == .http1_1,
            head.headers[canonicalForm: "expect"].contains(where: { $0.lowercased() == "100-continue" })
        else { return }
        guard head.headers.first(name: "content-length").flatMap({ Int($0) }) ?? 0 <= bodyBytes else {
            return finish(body: nil)
        }
        context.writeAndFlush(
            wrapOutboundOut(.head(HTTPResponseHead(version: .http1_1, status: .continue))), promise: nil)
    }

    private func finish(body: [UInt8]?) {
        self.body = []
        if let head { received.take()?(ReceivedRequest(head: head, body: body)) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // A client may close its side after a complete request, and still read the response.
        if case ChannelEvent.inputClosed = event, received != nil { context.close(promise: nil) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if error is HTTPParserError, received.take() != nil {
            let fields: HTTPHeaders = ["Connection": "close", "Content-Length": "0"]
            let head = HTTPResponseHead(version: .http1_1, status: .badRequest, headers: fields)
            context.writeAndFlush(wrapOutboundOut(.head(head)), promise: nil)
        }
        context.close(promise: nil)
    }
}
