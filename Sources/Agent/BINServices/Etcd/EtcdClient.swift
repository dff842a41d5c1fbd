import BINFormats
import BINWeb
import BINWire
import FoundationEssentials
import NIOHTTP1

/// The reason why a request to etcd failed.
package enum EtcdError: Error, Hashable, Sendable, CustomStringConvertible {
    case notReached(String)
    /// An etcd server reported an error, or its response lacks an expected field.
    case refused(String)

    package var description: String {
        switch self {
        case .notReached(let reason): "cannot reach any etcd server: \(reason)"
        case .refused(let reason): "etcd says: \(reason)"
        }
    }
}

/// A client for etcd leases over the HTTP/JSON gateway (etcd 3.4 and later). If a server fails, it asks the next.
struct EtcdClient {
    struct Lease {
        var id: String
        /// The duration in seconds, counted from the time of the request.
        var seconds: Int
    }

    private var endpoints: [HTTPCall]

    private let login: (user: String, password: String)?

    init(_ endpoints: [HTTPCall], login: (user: String, password: String)?, timeout: Duration) {
        self.login = login
        self.endpoints = endpoints.map { endpoint in
            var endpoint = endpoint
            endpoint.timeout = timeout
            endpoint.answerBytes = 1 << 20
            return endpoint
        }
    }

    /// Creates a lease. etcd may choose a longer duration than `seconds`.
    mutating func grant(seconds: Int) async throws -> Lease {
        let answer = try await ask("/v3/lease/grant", .object([("TTL", .of(seconds))]))
        guard let id = answer.number("ID"), let granted = answer.number("TTL").flatMap({ Int($0) }) else {
            throw EtcdError.refused("no lease")
        }
        return Lease(id: id, seconds: granted)
    }

    /// Renews a lease. Returns its new duration in seconds, or nil if it has expired.
    mutating func keepAlive(_ lease: Lease) async throws -> Int? {
        let answer = try await ask("/v3/lease/keepalive", .object([("ID", .number(lease.id))]))
        guard let result = answer["result"] else { throw EtcdError.refused(answer.text) }
        return result.number("TTL").flatMap { Int($0) }.flatMap { $0 > 0 ? $0 : nil }
    }

    /// Ends a lease and deletes its keys.
    mutating func revoke(_ lease: Lease) async throws {
        _ = try await ask("/v3/lease/revoke", .object([("ID", .number(lease.id))]))
    }

    mutating func isFree(_ key: String) async throws -> Bool {
        let answer = try await ask("/v3/kv/range", .object([("key", .string(Data(key.utf8).base64EncodedString()))]))
        return answer["kvs"]?.array?.isEmpty ?? true
    }

    /// Creates a key that exists as long as the lease. Returns its revision, or nil if the key already exists.
    mutating func create(_ key: String, _ value: String, _ lease: Lease) async throws -> UInt64? {
        let name = JSONValue.string(Data(key.utf8).base64EncodedString())
        let compare = JSONValue.object([
            ("key", name), ("target", .string("CREATE")), ("result", .string("EQUAL")),
            ("create_revision", .number("0")),
        ])
        let put = JSONValue.object([
            ("key", name), ("value", .string(Data(value.utf8).base64EncodedString())), ("lease", .number(lease.id)),
        ])
        let answer = try await ask(
            "/v3/kv/txn",
            .object([("compare", .array([compare])), ("success", .array([.object([("request_put", put)])]))]))
        guard answer["succeeded"] == .bool(true) else { return nil }
        guard let revision = answer["header"]?.number("revision").flatMap({ UInt64($0) }) else {
            throw EtcdError.refused("no revision")
        }
        return revision
    }

    private mutating func ask(_ path: String, _ body: JSONValue) async throws -> JSONValue {
        var failure = EtcdError.notReached("no server is configured")
        let bytes = Array(body.text.utf8)
        for _ in endpoints {
            do {
                if endpoints[0].authorization == nil { try await logIn() }
                do {
                    return try await Self.post(path, bytes, to: endpoints[0])
                } catch EtcdError.refused(let reason) where login != nil && reason.contains("auth") {
                    // Tokens expire, and end with a restart of their server.
                    try await logIn()
                    return try await Self.post(path, bytes, to: endpoints[0])
                }
            } catch let error as CancellationError {
                throw error
            } catch {
                failure = error as? EtcdError ?? .notReached("\(error)")
                // This server failed, so the next one is tried.
                endpoints.append(endpoints.removeFirst())
            }
        }
        throw failure
    }

    private mutating func logIn() async throws {
        guard let login else { return }
        var call = endpoints[0]
        // The server hashes the password, which is slow on purpose.
        (call.authorization, call.timeout) = (nil, max(call.timeout, .seconds(1)))
        let body = JSONValue.object([("name", .string(login.user)), ("password", .string(login.password))])
        let answer = try await Self.post("/v3/auth/authenticate", Array(body.text.utf8), to: call)
        guard let token = answer["token"]?.string, token.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }) else {
            throw EtcdError.refused("no token")
        }
        // A token is valid on all servers. A new login in the middle of an election would wait for the leader.
        for index in endpoints.indices { endpoints[index].authorization = token }
    }

    private static func post(_ path: String, _ body: [UInt8], to server: HTTPCall) async throws -> JSONValue {
        let (status, answer) = try await server.ask(.POST, path, body: body)
        if String(decoding: answer.prefix(500), as: UTF8.self).contains("CommonName") {
            throw EtcdError.refused(
                "with logins, its gateway refuses a client certificate that has a Common Name: issue one without a CN")
        }
        guard let value = try? JSONParser.parse(answer) else {
            throw EtcdError.refused("no JSON, but '\(String(decoding: answer.prefix(120), as: UTF8.self).printable)'")
        }
        guard status == .ok, value["error"] == nil else {
            let reason = value["error"]?.string ?? value["error"]?["message"]?.string ?? value["message"]?.string
            let advice = reason?.contains("not enabled") == true ? "; leave the user out of the URL, or enable it" : ""
            throw EtcdError.refused((reason ?? "status \(status.code)") + advice)
        }
        return value
    }
}

extension JSONValue {
    /// Returns a 64-bit number as text, because the gateway encodes such numbers as JSON strings.
    fileprivate func number(_ name: String) -> String? {
        switch self[name] {
        case .string(let digits)?, .number(let digits)?: digits
        default: nil
        }
    }
}
