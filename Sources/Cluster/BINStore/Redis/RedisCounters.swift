#if Redis
    import BINMessages
    public import BINReplica
    package import BINFormats

    /// Profile counters and rate-limit pipes in Redis.
    ///
    /// Each profile has a hash `profiles:{NAME}` with one field per value: `v` followed by the value, or `n` if the
    /// profile has no values. Each pipe has a hash `pipes:{NAME}` with the single field `n`. The content of a field is
    /// a sort key, by which versions are compared, followed by a JSON object.
    ///
    /// Syncs do not contain counters. Mirrors therefore write them again every ``refreshSeconds``, and keys expire
    /// after ``lifetimeSeconds``.
    package enum RedisCounters {
        static let refreshSeconds: UInt64 = 20
        static let lifetimeSeconds: UInt64 = 60

        static func field(_ value: String?) -> String { value.map { "v\($0)" } ?? "n" }

        static func sortKey(_ time: ReplicaTime) -> String {
            RedisStore.sortKey(time.seconds, 0, time.milliseconds % 1000)
        }

        static func object(_ record: ProfileRecord) -> String {
            JSONValue.object(
                [
                    ("profile", .string(record.profile)), ("value", record.value.map { .string($0) } ?? .null),
                ] + counts(record.total, record.nodes, record.time)
            ).text
        }

        static func object(_ record: PipeRecord) -> String {
            JSONValue.object(
                [
                    ("pipe", .string(record.name)), ("algorithm", .number("\(record.algorithm.rawValue)")),
                    ("limit", .number("\(record.limit)")), ("flags", .number("\(record.flags.rawValue)")),
                ] + counts(record.total, record.nodes, record.time)
            ).text
        }

        private static func counts(_ total: Int, _ nodes: [Int32: Int], _ time: ReplicaTime) -> JSONMembers {
            ClusterRecord.counts(total, nodes) + [("time", .of(time.milliseconds))]
        }

        package static func profile(_ object: JSONValue) -> ProfileRecord? {
            guard let name = object["profile"]?.string, let total = object["count"]?.integer else { return nil }
            return ProfileRecord(
                profile: name, value: object["value"]?.string, total: Int(total),
                nodes: NodeCounts.counts(object["nodes"]),
                time: time(object))
        }

        package static func pipe(_ object: JSONValue) -> PipeRecord? {
            guard let name = object["pipe"]?.string, let total = object["count"]?.integer else { return nil }
            func number(_ name: String) -> Int32 { Int32(clamping: object[name]?.integer ?? 0) }
            return PipeRecord(
                name: name, algorithm: PipeAlgorithm(rawValue: number("algorithm")) ?? .none, limit: number("limit"),
                flags: PipeFlags(rawValue: number("flags")), total: Int(total),
                nodes: NodeCounts.counts(object["nodes"]),
                time: time(object))
        }

        private static func time(_ object: JSONValue) -> ReplicaTime {
            ReplicaTime(milliseconds: UInt64(clamping: object["time"]?.integer ?? 0))
        }
    }

    extension RedisReader {
        /// Returns the profile counters, ordered by profile and value.
        public mutating func profiles() throws(StoreFailure) -> [ProfileRecord] {
            try counters("profiles", RedisCounters.profile, \.time).sorted {
                ($0.profile, $0.value ?? "") < ($1.profile, $1.value ?? "")
            }
        }

        /// Returns the rate-limit pipes, ordered by name.
        public mutating func pipes() throws(StoreFailure) -> [PipeRecord] {
            try counters("pipes", RedisCounters.pipe, \.time).sorted { $0.name < $1.name }
        }

        /// Reads all counters of a kind, except outdated ones that a stopped mirror has left behind.
        private mutating func counters<Record>(
            _ kind: String, _ read: (JSONValue) -> Record?, _ time: KeyPath<Record, ReplicaTime>
        ) throws(StoreFailure) -> [Record] {
            var records: [Record] = []
            try forEach(kind) { json in
                if let record = RedisReader.parse(json).flatMap(read) { records.append(record) }
                return true
            }
            let newest = records.map { $0[keyPath: time].milliseconds }.max() ?? 0
            return records.filter { newest - $0[keyPath: time].milliseconds <= RedisCounters.lifetimeSeconds * 1000 }
        }

        /// Returns the number of current calls per profile and value. Profiles without values have an empty value.
        /// - Throws: also if the profiles of a call cannot be read, because the counts would be too low.
        public mutating func callCounts() throws(StoreFailure) -> [ProfileLink: Int] {
            var counts: [ProfileLink: Int] = [:]
            var unreadable: String?
            try forEach(.dialogs) { json in
                guard let object = RedisReader.parse(json), object["state"]?.integer ?? 0 < 5 else { return true }
                // Profiles that cannot be read are stored as a text.
                guard object["profiles"]?.bytes?.isEmpty != false else {
                    unreadable = object["callid"]?.string ?? ""
                    return false
                }
                let links = (object["profiles"]?.array ?? []).compactMap { record -> ProfileLink? in
                    guard let text = record["name"]?.string, let value = record["value"]?.string else { return nil }
                    return ProfileLink(name: Array(text.utf8), value: Array(value.utf8))
                }
                for link in Set(links) { counts[link, default: 0] += 1 }
                return true
            }
            if let unreadable { throw StoreFailure(unreadableProfilesOf: unreadable) }
            return counts
        }

        private static func parse(_ json: String) -> JSONValue? { try? JSONParser.parse(Array(json.utf8)) }
    }
#endif
