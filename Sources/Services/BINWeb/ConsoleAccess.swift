import NIOHTTP1

/// Decides who may read a ``ConsoleSite``.
///
/// Programs send the token as `Authorization: Bearer TOKEN`. Browsers ask for a user name, which may be anything, and for
/// a password, which is the token.
package struct ConsoleAccess: Sendable {
    private let token: [UInt8]?

    /// - Parameter token: the secret that each request needs; nil if requests need none.
    package init(token: String? = nil) { self.token = token.map { Array($0.utf8) } }

    /// Returns the answer to a request that is refused; nil if it may read.
    package func refusal(of request: HTTPRequest) -> HTTPResponse? {
        // A browser names the site that caused a request. Pages of other sites may link to the console, but not read it.
        let isNavigation = request.headers["sec-fetch-mode"] == "navigate"
        if let site = request.headers["sec-fetch-site"], !["same-origin", "none"].contains(site), !isNavigation {
            return .text(.forbidden, "other web sites may not read this server")
        }
        guard let token else { return nil }
        if let given = given(request), ConsoleAccess.isEqual(given, token) { return nil }
        var response = HTTPResponse.text(.unauthorized, "a token is needed")
        response.headers = [("www-authenticate", "Basic realm=\"opensips-bin\", charset=\"UTF-8\"")]
        return response
    }

    private func given(_ request: HTTPRequest) -> [UInt8]? {
        let parts = (request.headers["authorization"] ?? "").split(separator: " ", maxSplits: 1)
        guard parts.count == 2 else { return nil }
        switch parts[0].lowercased() {
        case "bearer": return Array(parts[1].utf8)
        case "basic":
            let pair = Base64.decode(parts[1])
            return pair?.firstIndex(of: UInt8(ascii: ":")).map { Array(pair?[($0 + 1)...] ?? []) }
        default: return nil
        }
    }

    /// Compares all bytes, so that the time does not tell how many are right.
    private static func isEqual(_ given: [UInt8], _ token: [UInt8]) -> Bool {
        guard given.count == token.count else { return false }
        return zip(given, token).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
