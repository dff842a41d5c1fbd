#if Redis
    import BINWire

    extension RedisCluster {
        /// The version of a new store. One that is in use keeps its version, which is 1 without ``versionKey``.
        private static let latestVersion = 2
        private var versionKey: String { location.prefix + "opensips-bin:version" }
        /// The sorted set of the mirrors that share the work.
        var mirrorsKey: String { location.prefix + "mirrors" }

        /// Returns the refusal of a store that has another version; nil if this build knows it.
        /// - Parameter marks: whether to give a store without a version one.
        mutating func versionConflict(marks: Bool) throws(StoreFailure) -> StoreFailure? {
            var reply = try mark(versionKey, with: nil)
            if case .null = reply, marks {
                // After a loss of all data, the store gets its former version, which other mirrors may need.
                if version == nil { version = try isUsed() ? 1 : Self.latestVersion }
                reply = try mark(versionKey, with: version.map { "\($0)" })
            }
            // The rights of a user may cover only the keys of version 1.
            if case .error(let text) = reply {
                if marks { version = 1 }
                return text.hasPrefix("WRONGTYPE")
                    ? StoreFailure("the key \(versionKey) in Redis holds no version") : nil
            }
            guard let found = reply.string else { return nil }
            guard let known = (1...Self.latestVersion).first(where: { "\($0)" == found }) else {
                return StoreFailure("the store in Redis", hasVersion: found, insteadOf: Self.latestVersion)
            }
            version = known
            return nil
        }

        /// Marks the store as that of a cluster, or returns the refusal of a store that belongs to another one.
        mutating func clusterConflict(with cluster: Int32) throws(StoreFailure) -> StoreFailure? {
            let key = location.prefix + "opensips-bin:cluster"
            var owner = try mark(key, with: nil).string
            if owner == nil {
                // Earlier builds leave no mark, but the name of each mirror begins with its cluster.
                let names = try run([RedisCommand("ZRANGE", mirrorsKey, "0", "-1")]).first?.array ?? []
                let clusters = names.compactMap { $0.string?.split(separator: "-").first.flatMap { Int32($0) } }
                owner = clusters.contains(cluster) ? nil : clusters.first.map { "\($0)" }
            }
            if owner == nil { owner = try mark(key, with: "\(cluster)").string }
            guard let owner, owner != "\(cluster)" else { return nil }
            return StoreFailure(
                "the store in Redis mirrors cluster \(String(owner.prefix(20)).printable), not cluster \(cluster); "
                    + "choose another database, as in redis://HOST/1, or add ?prefix=NAME:")
        }

        /// Returns whether a mirror has ever written to the store.
        mutating func isUsed() throws(StoreFailure) -> Bool {
            let marks = try run([versionKey, mirrorsKey].map { RedisCommand("EXISTS", $0) })
            var isUsed = marks.contains(.integer(1))
            for kind in RecordKind.allCases where !isUsed {
                try forEachHash(kind.rawValue) { _ in
                    isUsed = true
                    return false
                }
            }
            return isUsed
        }

        /// Returns the value of a key, after setting it to `value` if it had none.
        private mutating func mark(_ key: String, with value: String?) throws(StoreFailure) -> RedisReply {
            try run((value.map { [RedisCommand("SET", key, $0, "NX")] } ?? []) + [RedisCommand("GET", key)]).last
                ?? .null
        }
    }
#endif
