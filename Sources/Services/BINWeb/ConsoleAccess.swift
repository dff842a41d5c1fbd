import NIOHTTP1

/// Decides who may use an HTTP port.
///
/// Programs send the token as `Authorization: Bearer TOKEN`. Browsers ask for a user name, which may be anything, and for
/// a password, which is the token.
package struct ConsoleAccess: Sendable {
    private let token: [UInt8]?
    private let opensReads: Bool

    /// - Parameters:
    ///   - token: the secret that requests need; nil if they need none.
    ///   - opensReads: whether only requests that change something need it.
    package init(token: String? = nil, opensReads: Bool = false) {
        self.token = token.map { Array($0.utf8) }
        self.opensReads = opensReads
    }

    package var protectsReads: Bool { token != nil && !opensReads }

    /// Returns the answer to a request that is refused; nil if it is admitted.
    /// - Parameter onlyReads: whether the request changes nothing, although its method is not GET.
    package func refusal(of request: HTTPRequest, onlyReads: Bool = false) -> HTTPResponse? {
        let isGET = request.method == .GET || request.method == .HEAD
        // A browser names the site that caused a request. Pages of other sites may link to this one, and do nothing else.
        let isLink = isGET && request.headers["sec-fetch-mode"] == "navigate"
        let isForeign = request.headers["sec-fetch-site"].map { !["same-origin", "none"].contains($0) } == true
        // Over plain HTTP, browsers send only the header Origin to other machines.
        let own = ["http", "https"].map { "\($0)://\(request.headers["host"] ?? "")" }
        if isForeign && !isLink || !isGET && request.headers["origin"].map(own.contains) == false {
            return .text(.forbidden, "other web sites may not use this server")
        }
        guard let token, protectsReads || !isGET && !onlyReads else { return nil }
        if let given = given(request), ConsoleAccess.isEqual(given, token) { return nil }
        var response = HTTPResponse.text(
            .unauthorized, "a token is needed; beside a packaged agent, commands find it with sudo")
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
