import LibC

/// The place of a store. This is the one list of the databases that the command line knows.
package enum StoreLocation: Sendable {
    case sqlite(path: String)
    case redis(RedisLocation)

    package static let schemes = ["sqlite:", "redis:", "rediss:"]

    /// Parses `sqlite:FILE`, or the URL of Redis.
    /// - Throws: a sentence without the passwords in `url`.
    package init(url: String) throws(StoreFailure) {
        if url.hasPrefix("sqlite:") {
            let path = url.dropFirst("sqlite:".count)
            let file = path.hasPrefix("//") ? path.dropFirst(2) : path
            guard !file.isEmpty else { throw StoreFailure("'\(url)' is not a store: name its file") }
            self = .sqlite(path: String(file))
        } else {
            let name =
                url.contains { "@?".contains($0) }
                ? (url.firstRange(of: "://").map { url[..<$0.upperBound] } ?? "") + "…" : url[...]
            guard Self.schemes.contains(where: url.hasPrefix) else {
                throw StoreFailure("'\(name)' is not a store: write sqlite:FILE, or redis://HOST:PORT")
            }
            var location: RedisLocation
            do { location = try RedisLocation(parsing: url) } catch {
                throw StoreFailure("'\(name)' is not a store: \(error)")
            }
            // Other users can see the arguments of a process, but not its environment.
            location.login.password = location.login.password ?? environmentVariable("REDISCLI_AUTH")
            location.sentinelPassword = location.sentinelPassword ?? environmentVariable("OPENSIPS_BIN_SENTINEL_AUTH")
            self = .redis(location)
        }
    }

    /// Opens the store for a mirror.
    /// - Parameters:
    ///   - writer: tells the mirrors of a store apart.
    ///   - mustExist: whether a store that no mirror has written is an error.
    package func open(as writer: String, names: ScriptNames, mustExist: Bool) async throws -> any MirrorStore {
        #if SQLite
            if case .sqlite(let path) = self {
                if mustExist { _ = try SQLiteStore(path: path, .reading) }
                return try SQLiteStore(path: path, .writing, names: names)
            }
        #endif
        #if Redis
            if case .redis(let location) = self {
                let store = try RedisStore(location, name: writer)
                if mustExist, try await !store.isUsed() {
                    throw StoreFailure(
                        "there is nothing to restore: no mirror has written to this database and prefix of Redis")
                }
                return store
            }
        #endif
        throw unsupported
    }

    var unsupported: StoreFailure {
        switch self {
        case .sqlite(let path):
            StoreFailure("\(path): this build does not support SQLite: build it with --traits SQLite")
        case .redis: StoreFailure("this build does not support Redis: build it with --traits Redis")
        }
    }
}
