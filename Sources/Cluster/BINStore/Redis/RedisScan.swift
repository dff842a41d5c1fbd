#if Redis
    import BINWire

    /// A scan of the hashes `KIND:{NAME}` of one kind, on all servers.
    struct RedisScan {
        private let prefix: String
        private let pattern: String
        private var servers: [HostAndPort]
        private var cursor = "0"

        /// - Parameters:
        ///   - pattern: the names, in the syntax of the Redis command `SCAN`.
        ///   - position: the ``position`` of an earlier scan that this one continues.
        init(
            _ kind: String, matching pattern: String = "*", from position: String? = nil,
            _ cluster: inout RedisCluster
        ) throws(StoreFailure) {
            prefix = "\(cluster.location.prefix)\(kind):{"
            self.pattern = pattern
            servers = try cluster.primaries().sorted { $0.description < $1.description }
            let parts = position?.split(separator: " ") ?? []
            guard parts.count == 2, let count = Int(parts[0]), count >= 0, let cursor = UInt64(parts[1]) else { return }
            servers = Array(servers.prefix(count))
            self.cursor = "\(cursor)"
        }

        /// The number of servers that remain, and the cursor of the last one; nil at the end.
        var position: String? { servers.isEmpty ? nil : "\(servers.count) \(cursor)" }

        /// Returns a pattern that only `name` matches, in upper or lower case.
        static func pattern(_ name: String) -> String {
            RedisKey.escape(name).map { character in
                if character.isASCII, character.isLetter {
                    return "[\(character.lowercased())\(character.uppercased())]"
                }
                return "*?[]\\".contains(character) ? "\\\(character)" : "\(character)"
            }.joined()
        }

        /// Returns the next hashes; nil at the end. A hash that changes during the scan may appear twice.
        /// - Parameter count: the approximate number of keys that the server looks at.
        mutating func next(
            from cluster: inout RedisCluster, count: Int = 1000
        ) throws(StoreFailure) -> [(name: String, fields: [String: String])]? {
            guard let server = servers.last else { return nil }
            let scan = ["SCAN", cursor, "MATCH", prefix + pattern, "COUNT", "\(count)"].map { Array($0.utf8) }
            guard let answer = try cluster.run([scan], at: server).first?.array, answer.count == 2,
                let next = answer[0].string, let keys = answer[1].array?.compactMap(\.string)
            else { throw StoreFailure("\(server) does not list its keys") }
            cursor = next
            if cursor == "0" { servers.removeLast() }
            let questions = keys.map { [Array("HGETALL".utf8), Array($0.utf8)] }
            let answers = questions.isEmpty ? [] : try cluster.run(questions, at: server)
            var hashes: [(name: String, fields: [String: String])] = []
            for (key, answer) in zip(keys, answers) {
                guard let fields = answer.records else { continue }
                hashes.append(
                    (
                        RedisKey.unescape(
                            String(decoding: key.utf8.dropFirst(prefix.utf8.count).dropLast(), as: UTF8.self)), fields
                    ))
            }
            return hashes
        }
    }

    extension RedisReply {
        /// The fields of a hash; nil if this is not the answer to `HGETALL`.
        var fields: [String: String]? {
            guard let flat = array?.compactMap(\.string), flat.count % 2 == 0 else { return nil }
            var fields: [String: String] = [:]
            for index in stride(from: 0, to: flat.count, by: 2) { fields[flat[index]] = flat[index + 1] }
            return fields
        }

        /// The same for a hash of records, each with its sort key first.
        var records: [String: String]? { fields?.mapValues(RedisValue.normalised) }
    }

    extension RedisCluster {
        /// Returns the fields of the hash `KIND:{NAME}`; none if it does not exist.
        mutating func hash(_ kind: String, _ name: String) throws(StoreFailure) -> [String: String] {
            try run([RedisCommand("HGETALL", key(kind, name))]).first?.records ?? [:]
        }

        func key(_ kind: String, _ name: String) -> String { "\(location.prefix)\(kind):{\(RedisKey.escape(name))}" }

        /// Calls `body` with the fields of each hash `KIND:{NAME}`, until `body` returns false.
        mutating func forEachHash(_ kind: String, _ body: ([String: String]) -> Bool) throws(StoreFailure) {
            var scan = try RedisScan(kind, &self)
            var seen: Set<String> = []
            while let hashes = try scan.next(from: &self) {
                for (name, fields) in hashes where seen.insert(name).inserted {
                    guard body(fields) else { return }
                }
            }
        }
    }

    /// Reads the records that mirrors have written to Redis. Calls block the thread.
    public struct RedisReader {
        var cluster: RedisCluster

        public init(_ location: RedisLocation) throws(StoreFailure) {
            cluster = RedisCluster(location, scripts: [])
            _ = try cluster.primaries()
            if let conflict = try cluster.versionConflict(marks: false) { throw conflict }
        }

        /// Calls `body` with the JSON text of each record, in any order, until `body` returns false.
        /// - Throws: also after all other records, if some are in a form that no mirror writes.
        public mutating func forEach(_ kind: RecordKind, _ body: (String) -> Bool) throws(StoreFailure) {
            try forEach(kind.rawValue, body)
        }

        mutating func forEach(_ kind: String, _ body: (String) -> Bool) throws(StoreFailure) {
            var (unreadable, isWanted) = (0, true)
            try cluster.forEachHash(kind) { fields in
                let objects = fields.values.compactMap(RedisValue.object(in:))
                unreadable += fields.count - objects.count
                isWanted = objects.allSatisfy(body)
                return isWanted
            }
            guard unreadable == 0 || !isWanted else { throw RedisValue.failure(unreadable: unreadable) }
        }
    }
#endif
