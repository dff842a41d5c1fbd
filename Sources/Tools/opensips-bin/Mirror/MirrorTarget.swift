import ArgumentParser
import BINStore
import LibC

struct MirrorTarget: ExpressibleByArgument {
    enum Kind {
        case sqlite(path: String)
        case redis(RedisLocation)
        /// Stores nothing. The command only prints the numbers of records.
        case memory
    }

    let kind: Kind

    init?(argument: String) {
        if argument == "memory:" {
            kind = .memory
        } else if argument.hasPrefix("sqlite:") {
            let path = argument.dropFirst("sqlite:".count)
            let file = path.hasPrefix("//") ? path.dropFirst(2) : path
            guard !file.isEmpty else { return nil }
            kind = .sqlite(path: String(file))
        } else if let location = RedisLocation(url: argument) {
            kind = .redis(location)
        } else {
            return nil
        }
    }

    /// Opens the store of a cluster; returns nil for `memory:`.
    /// - Parameters:
    ///   - writer: tells the mirrors of this cluster apart.
    ///   - mustExist: whether a store that no mirror has written is an error.
    func open(cluster: Int32, writer: String, names: ScriptNames, mustExist: Bool) async throws -> (any MirrorStore)? {
        let store = try await open("\(cluster)-\(writer)", names, mustExist: mustExist)
        try await store?.claim(cluster: cluster)
        return store
    }

    private func open(_ name: String, _ names: ScriptNames, mustExist: Bool) async throws -> (any MirrorStore)? {
        switch kind {
        case .memory: return nil
        case .sqlite(let path):
            #if SQLite
                if mustExist { _ = try SQLiteStore(path: path, .reading) }
                return try SQLiteStore(path: path, .writing, names: names)
            #else
                throw CommandFailure("\(path): this build has no SQLite: build it with --traits SQLite")
            #endif
        case .redis(var location):
            // Other users can see the arguments of a process, but not its environment.
            if location.login.password == nil, let password = getenv("REDISCLI_AUTH") {
                location.login.password = String(cString: password)
            }
            #if Redis
                let store = try RedisStore(location, name: name)
                if mustExist, try await !store.isUsed() {
                    throw CommandFailure(
                        "there is nothing to restore: no mirror has written to this database and prefix of Redis")
                }
                return store
            #else
                throw CommandFailure("this build has no Redis: build it with --traits Redis")
            #endif
        }
    }
}
