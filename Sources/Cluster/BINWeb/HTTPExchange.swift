package import BINFormats
public import NIOCore
public import NIOHTTP1

/// An HTTP request with its complete body.
public struct HTTPRequest: Sendable {
    public var method: HTTPMethod
    /// The path after percent-decoding. It begins with `/`.
    public var path: String
    /// The names and values of the query string.
    public var query: [(name: String, value: String)]
    public var body: [UInt8]
    /// The values of the header fields, by their names in lower case.
    public var headers: [String: String] = [:]
    /// Returns whether the sender has a right. A listener sets this; a request of the process itself has all rights.
    package var has: @Sendable (HTTPRight) async -> Bool = { _ in true }

    /// Returns the first value with this name in the query, or nil.
    public func value(_ name: String) -> String? { query.first { $0.name == name }?.value }

    /// Returns nil if `target` is not a valid path with an optional query.
    package init?(_ method: HTTPMethod, target: String, body: [UInt8]) {
        guard let target = RequestTarget(target) else { return nil }
        self.method = method
        path = target.path
        query = target.query
        self.body = body
    }
}

public struct HTTPResponse: Sendable {
    /// Sends a piece of the body. Waits for slow clients, and throws if the connection has ended.
    public typealias Write = (ByteBuffer) async throws -> Void

    public enum Body: Sendable {
        case bytes([UInt8])
        /// Writes the body piece by piece, so that it is never in memory as a whole.
        case stream(@Sendable (Write) async throws -> Void)
    }

    public var status: HTTPResponseStatus
    /// The media type of the body, such as `application/json`.
    public var type: String
    /// Header fields in addition to those that every response has.
    public var headers: [(name: String, value: String)] = []
    public var body: Body

    public init(status: HTTPResponseStatus, type: String, body: Body) {
        self.status = status
        self.type = type
        self.body = body
    }

    /// Returns a response with status 200 and one line of JSON.
    package static func json(_ text: String) -> HTTPResponse {
        HTTPResponse(status: .ok, type: "application/json", body: .bytes(Array((text + "\n").utf8)))
    }

    /// Returns a response with a JSON object that ends with a long array named `array`. `elements` passes each element
    /// to `append`, which waits for slow clients.
    package static func json(
        _ values: [(name: String, value: JSONValue)], _ array: String,
        _ elements: @escaping @Sendable (_ append: (JSONValue) async throws -> Void) async throws -> Void
    ) -> HTTPResponse {
        let body = Body.stream { write in
            // Drops the closing brackets `]}`, because the elements of the array follow.
            var text = String(JSONValue.object(values + [(array, .array([]))]).text.dropLast(2))
            var separator = ""
            try await elements { element in
                text += separator + element.text
                separator = ","
                guard text.utf8.count >= 32 << 10 else { return }
                try await write(ByteBuffer(string: text))
                text = ""
            }
            try await write(ByteBuffer(string: text + "]}\n"))
        }
        return HTTPResponse(status: .ok, type: "application/json", body: body)
    }

    /// The response to other methods than GET where nothing can be changed.
    package static let onlyGET: HTTPResponse = {
        var response = HTTPResponse.text(.methodNotAllowed, "only GET requests are supported here")
        response.headers = [("allow", "GET, HEAD")]
        return response
    }()

    /// Returns a response with one line of text.
    public static func text(_ status: HTTPResponseStatus, _ text: String) -> HTTPResponse {
        HTTPResponse(status: status, type: "text/plain; charset=utf-8", body: .bytes(Array((text + "\n").utf8)))
    }
}

extension HTTPResponse.Body {
    package func write(_ write: HTTPResponse.Write) async throws {
        switch self {
        case .bytes(let bytes):
            var rest = ByteBuffer(bytes: bytes)
            while rest.readableBytes > 0, let piece = rest.readSlice(length: min(64 << 10, rest.readableBytes)) {
                try await write(piece)
            }
        case .stream(let body): try await body(write)
        }
    }
}
