package import NIOHTTP1
import Phrases

/// A request that a site answers, with the right that it needs.
package struct HTTPRoute: Sendable {
    package let method: HTTPMethod
    /// A last part in braces stands for the rest of the path.
    package let path: String
    package let right: HTTPRight

    package static let health = HTTPRoute(.GET, "/healthz", needs: .health)
    package static let metrics = HTTPRoute(.GET, "/metrics", needs: .metrics)

    package init(_ method: HTTPMethod, _ path: String, needs right: HTTPRight) {
        (self.method, self.path, self.right) = (method, path, right)
    }

    /// The path without its part in braces.
    package var stem: Substring { path.prefix { $0 != "{" } }

    package func matches(_ requested: String) -> Bool {
        path.utf8.last == UInt8(ascii: "}") ? requested.utf8.starts(with: stem.utf8) : requested == path
    }
}

extension [HTTPRoute] {
    /// Returns the answer to a request that a site with these routes must not handle; nil if it may.
    ///
    /// Each site asks this first, so a path without a route, and thus without a stated right, cannot be reached.
    package func refusal(of request: HTTPRequest) async -> HTTPResponse? {
        let routes = filter { $0.matches(request.path) }
        guard !routes.isEmpty else { return .text(.notFound, "unknown path; \(hint)") }
        // Programs that supervise the process ask with any method.
        if let route = routes.first(where: { $0.method == request.method || $0.right == .health }) {
            return await request.refusal(needing: route.right)
        }
        let methods = routes.map(\.method.rawValue)
        guard methods != ["GET"] else { return .onlyGET }
        var response = HTTPResponse.text(.methodNotAllowed, "this path takes \(methods.listed)")
        response.headers = [("allow", methods.joined(separator: ", "))]
        return response
    }

    private var hint: String {
        guard !contains(where: { $0.path == "/openapi.json" }) else { return "see /openapi.json" }
        var seen: Set<String> = []
        return "this server has \(map(\.path).filter { seen.insert($0).inserted }.listed)"
    }
}

extension HTTPRequest {
    /// Returns the answer to a request that lacks a right; nil if it has the right.
    package func refusal(needing right: HTTPRight) async -> HTTPResponse? {
        guard right == .health || !isFromOtherSite else {
            return .text(.forbidden, "other web sites may not use this server")
        }
        if await has(right) { return nil }
        guard right != .control else {
            return .text(.forbidden, "only root and the user of the service may do this, with a command on its machine")
        }
        var response = HTTPResponse.text(
            .unauthorized,
            "\(right == .write ? "the token that may write" : "a token") is needed: give a command --token-file, or run it with sudo and the address 127.0.0.1"
        )
        response.headers = [("www-authenticate", "Basic realm=\"opensips-bin\", charset=\"UTF-8\"")]
        return response
    }

    /// Whether a page of another web site has made a browser send the request. Such pages may only link to this one.
    private var isFromOtherSite: Bool {
        let isLink = method == .GET && headers["sec-fetch-mode"] == "navigate"
        let isForeign = headers["sec-fetch-site"].map { !["same-origin", "none"].contains($0) } == true
        // Over plain HTTP, browsers send only the header Origin to other machines.
        let own = ["http", "https"].map { "\($0)://\(headers["host"] ?? "")" }
        return isForeign && !isLink || method != .GET && headers["origin"].map(own.contains) == false
    }
}
