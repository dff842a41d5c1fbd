import BINFormats
public import BINWire

/// The credentials and TLS settings for connections to Redis.
public struct RedisLogin: Hashable, Sendable {
    /// The user; empty for the default user.
    public var user = ""
    /// The password; nil if the servers need no login.
    public var password: String?
    public var usesTLS = false
    /// The path of a PEM file with trusted root certificates; nil to use those of the system.
    public var trustRoots: String?
    /// The path of a PEM file with the certificate of this client. With TLS, Redis demands one by default.
    public var certificate: String?
    /// The path of a PEM file with the key of ``certificate``; nil if that file has both.
    public var privateKey: String?

    public init() {}
}

/// A Redis server with its replicas, their Sentinels, or some servers of a Redis Cluster, with their login.
public struct RedisLocation: Hashable, Sendable {
    public var servers: [HostAndPort]
    public var login: RedisLogin
    /// The number of the database. A Redis Cluster has only 0.
    public var database = 0
    /// The beginning of all keys, such as `site1:`. It has no braces, and no characters of patterns.
    public var prefix = ""
    /// The name under which Sentinels know the primary; nil if they know only one.
    public var sentinelName: String?
    /// The user of ``sentinelPassword``; empty for the default user.
    public var sentinelUser = ""
    /// The password of the Sentinels; nil if they have none, or that of ``login``.
    public var sentinelPassword: String?

    public init(_ servers: [HostAndPort], login: RedisLogin = RedisLogin()) {
        self.servers = servers
        self.login = login
    }

    /// Parses `redis://[[USER:]PASSWORD@]HOST[:PORT][,HOST[:PORT]…][/DATABASE][?OPTION=VALUE[&…]]`.
    ///
    /// The options are `prefix`, `master` for ``sentinelName``, `sentinel-user` and `sentinel-password`. A `rediss://` URL
    /// uses TLS, and can have the files `cacert`, `cert` and `key`. Users and passwords are percent-encoded. IPv6 addresses
    /// are in brackets.
    public init?(url: String) { try? self.init(parsing: url) }

    /// - Throws: the fault of the URL. It quotes no part, because each may belong to a password that is not encoded.
    init(parsing url: String) throws(StoreFailure) {
        self.init([])
        login.usesTLS = url.hasPrefix("rediss://")
        guard login.usesTLS || url.hasPrefix("redis://") else {
            throw StoreFailure("it must begin with redis:// or rediss://")
        }
        var rest = url.dropFirst(login.usesTLS ? 9 : 8)
        if let mark = rest.firstIndex(of: "?") {
            for option in rest[mark...].dropFirst().split(separator: "&", omittingEmptySubsequences: false) {
                let parts = option.split(separator: "=", maxSplits: 1)
                guard parts.count == 2 else {
                    throw StoreFailure("each option after '?' needs a name, '=' and a value")
                }
                try set(parts[0], to: parts[1])
            }
            if login.privateKey != nil, login.certificate == nil { throw StoreFailure("the option key needs cert") }
            rest = rest[..<mark]
        }
        if let at = rest.lastIndex(of: "@") {
            let parts = rest[..<at].split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            let password = try Self.decode(parts.last ?? "")
            guard !password.isEmpty else { throw StoreFailure("the password before '@' is empty") }
            login.user = parts.count == 2 ? try Self.decode(parts[0]) : ""
            login.password = password
            rest = rest[at...].dropFirst()
        }
        if let slash = rest.firstIndex(of: "/") {
            let digits = rest[slash...].dropFirst()
            guard let number = digits.isEmpty ? 0 : UInt16(digits) else {
                throw StoreFailure("the database after '/' is a number from 0 to 65535")
            }
            (database, rest) = (Int(number), rest[..<slash])
        }
        let names = rest.split(separator: ",", omittingEmptySubsequences: false)
        servers = names.compactMap { try? HostAndPort(parsing: String($0), defaultPort: 6379) }
        guard servers.count == names.count, servers.allSatisfy({ $0.port > 0 }) else {
            throw StoreFailure("write its servers as HOST:PORT[,HOST:PORT…]")
        }
    }

    private mutating func set(_ option: Substring, to value: Substring) throws(StoreFailure) {
        if ["cacert", "cert", "key"].contains(option), !login.usesTLS {
            throw StoreFailure("the option \(option) needs rediss://")
        }
        switch option {
        case "cacert": login.trustRoots = String(value)
        case "cert": login.certificate = String(value)
        case "key": login.privateKey = String(value)
        case "master": sentinelName = String(value)
        case "sentinel-user": sentinelUser = try Self.decode(value)
        case "sentinel-password": sentinelPassword = try Self.decode(value)
        case "prefix":
            guard value.allSatisfy({ $0.isLetter || $0.isNumber || ":._-/".contains($0) }) else {
                throw StoreFailure("a prefix has only letters, digits and the characters :._-/")
            }
            prefix = String(value)
        default:
            throw StoreFailure("its options are prefix, master, sentinel-user, sentinel-password, cacert, cert and key")
        }
    }

    private static func decode(_ text: Substring) throws(StoreFailure) -> String {
        guard let text = RequestTarget.decode(text) else {
            throw StoreFailure("a user or password is not percent-encoded; write %25 for '%'")
        }
        return text
    }
}
