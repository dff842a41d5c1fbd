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

    public init() {}
}

/// A Redis server with its replicas, their Sentinels, or some servers of a Redis Cluster, with the login for all of them.
public struct RedisLocation: Hashable, Sendable {
    public var servers: [HostAndPort]
    public var login: RedisLogin
    /// The number of the database. A Redis Cluster has only 0.
    public var database = 0
    /// The beginning of all keys, such as `site1:`. It has no braces, and no characters of patterns.
    public var prefix = ""
    /// The name under which Sentinels know the primary; nil if they know only one.
    public var sentinelName: String?

    public init(_ servers: [HostAndPort], login: RedisLogin = RedisLogin()) {
        self.servers = servers
        self.login = login
    }

    /// Parses `redis://[[USER:]PASSWORD@]HOST[:PORT][,HOST[:PORT]…][/DATABASE][?OPTION=VALUE[&…]]`.
    ///
    /// The options are `prefix`, `master` for ``sentinelName``, and `cacert` for a `rediss://` URL, which uses TLS. User and
    /// password are percent-encoded. IPv6 addresses are in brackets.
    public init?(url: String) {
        var login = RedisLogin()
        login.usesTLS = url.hasPrefix("rediss://")
        guard login.usesTLS || url.hasPrefix("redis://") else { return nil }
        var rest = url.dropFirst(login.usesTLS ? 9 : 8)
        var (prefix, sentinelName, database) = ("", String?.none, 0)
        if let mark = rest.firstIndex(of: "?") {
            for option in rest[mark...].dropFirst().split(separator: "&", omittingEmptySubsequences: false) {
                let parts = option.split(separator: "=", maxSplits: 1)
                guard parts.count == 2 else { return nil }
                switch parts[0] {
                case "cacert" where login.usesTLS: login.trustRoots = String(parts[1])
                case "master": sentinelName = String(parts[1])
                case "prefix" where parts[1].allSatisfy({ $0.isLetter || $0.isNumber || ":._-/".contains($0) }):
                    prefix = String(parts[1])
                default: return nil
                }
            }
            rest = rest[..<mark]
        }
        if let at = rest.lastIndex(of: "@") {
            let parts = rest[..<at].split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            let decoded = parts.compactMap { RequestTarget.decode($0) }
            guard decoded.count == parts.count, let password = decoded.last, !password.isEmpty else { return nil }
            login.user = decoded.count == 2 ? decoded[0] : ""
            login.password = password
            rest = rest[at...].dropFirst()
        }
        if let slash = rest.firstIndex(of: "/") {
            let digits = rest[slash...].dropFirst()
            guard let number = digits.isEmpty ? 0 : UInt16(digits) else { return nil }
            (database, rest) = (Int(number), rest[..<slash])
        }
        let names = rest.split(separator: ",", omittingEmptySubsequences: false)
        let servers = names.compactMap { try? HostAndPort(parsing: String($0), defaultPort: 6379) }
        guard servers.count == names.count, servers.allSatisfy({ $0.port > 0 }) else { return nil }
        self.init(servers, login: login)
        (self.prefix, self.sentinelName, self.database) = (prefix, sentinelName, database)
    }
}
