#if Redis
    extension RedisCluster {
        /// The version of all keys. A store without ``versionKey`` has version 1.
        private static let version = 1
        private static let versionKey = "opensips-bin:version"

        /// Returns the refusal of a store that has another version; nil if this build knows it.
        /// - Parameter marks: whether to give a store without a version that of this build.
        mutating func versionConflict(marks: Bool) throws(StoreFailure) -> StoreFailure? {
            let key = Self.versionKey
            let commands = (marks ? [["SET", key, "\(Self.version)", "NX"]] : []) + [["GET", key]]
            let reply = try run(commands.map { RedisCommand(nil, key: key, $0.map { Array($0.utf8) }) }).last
            // The rights of a user may cover only the keys of version 1.
            if case .error(let text)? = reply {
                return text.hasPrefix("WRONGTYPE") ? StoreFailure("the key \(key) in Redis holds no version") : nil
            }
            guard let found = reply?.string, found != "\(Self.version)" else { return nil }
            return StoreFailure("the store in Redis", hasVersion: found, insteadOf: Self.version)
        }
    }
#endif
