import FoundationEssentials
package import LibC
import Scheduling

/// Decides which right a request has. All ports have this one rule.
///
/// | caller | right |
/// |---|---|
/// | root or the user of the process, at the control socket | control |
/// | with the token | write |
/// | with the reading token, or with a trusted certificate | records |
/// | root, the user of the process, or one whom ``mayRead`` admits, on this machine | records |
/// | another user of this machine | status |
/// | another machine | metrics |
///
/// Programs send a token as `Authorization: Bearer TOKEN`. Browsers ask for a user name, which may be anything, and for
/// a password, which is the token.
package struct HTTPAccess: Sendable {
    package var token: String?
    package var readToken: String?
    /// Whether only the health needs no token.
    package var isClosed: Bool
    /// Returns whether a user of this machine may read records. It may block.
    package var mayRead: @Sendable (uid_t) -> Bool = { _ in false }

    package init(token: String? = nil, readToken: String? = nil, isClosed: Bool = false) {
        (self.token, self.readToken, self.isClosed) = (token, readToken, isClosed)
    }

    /// Returns the right that the token of a request gives; nil without a valid one.
    func right(ofTokenIn request: HTTPRequest) -> HTTPRight? {
        guard let given = Self.token(in: request) else { return nil }
        if Self.isEqual(given, token) { return .write }
        return Self.isEqual(given, readToken) ? .records : nil
    }

    /// Returns whether a caller has a right. The user of a connection is looked up only if that decides it.
    func grants(_ right: HTTPRight, to caller: HTTPCaller, _ request: HTTPRequest) async -> Bool {
        if case .control(let user) = caller.origin, LocalUser.isPrivileged(user) { return true }
        if right <= self.right(ofTokenIn: request) ?? .health { return true }
        guard !isClosed, right <= .records else { return false }
        if caller.isCertified || right <= .metrics { return true }
        // Otherwise, all clients of a local proxy would get the rights of the proxy's user.
        let isForwarded = ["forwarded", "x-forwarded-for", "x-real-ip"].contains { request.headers[$0] != nil }
        guard caller.isLocal, !isForwarded else { return false }
        if right <= .status { return true }
        return await BlockingWork.run { _ in caller.user.map { LocalUser.isPrivileged($0) || mayRead($0) } == true }
    }

    private static func token(in request: HTTPRequest) -> [UInt8]? {
        let parts = (request.headers["authorization"] ?? "").split(separator: " ", maxSplits: 1)
        guard parts.count == 2 else { return nil }
        switch parts[0].lowercased() {
        case "bearer": return Array(parts[1].utf8)
        case "basic":
            let pair = Data(base64Encoded: String(parts[1])).map { Array($0) }
            return pair?.firstIndex(of: UInt8(ascii: ":")).map { Array(pair?[($0 + 1)...] ?? []) }
        default: return nil
        }
    }

    /// Compares all bytes, so that the time does not tell how many are right.
    private static func isEqual(_ given: [UInt8], _ token: String?) -> Bool {
        guard let token, !token.isEmpty, given.count == token.utf8.count else { return false }
        return zip(given, token.utf8).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
