#if Redis
    import BINFormats
    import BINWire
    import LibC

    // The hash `opensips-bin:status` has the latest note of each mirror, such as `{"time":1798166359,"problem":null}`.

    extension RedisCluster {
        private var statusKey: String { location.prefix + "opensips-bin:status" }

        /// Returns the time in seconds since 1970. All clients ask the same server, because their own clocks may differ.
        mutating func now() throws(StoreFailure) -> Int64 {
            let server = try primaries().min { $0.description < $1.description }
            guard let server else { throw StoreFailure("Redis: no server has a slot") }
            // Not every user may ask.
            let told = try run([[Array("TIME".utf8)]], at: server).first?.array?.first?.string
            return told.flatMap { Int64($0) } ?? Int64(time(nil))
        }

        /// Returns the command that stores the note of a mirror.
        mutating func note(of mirror: String, problem: String?) throws(StoreFailure) -> RedisCommand {
            let note = JSONValue.object([("time", .of(try now())), ("problem", problem.map { .string($0) } ?? .null)])
            return RedisCommand("HSET", statusKey, mirror, note.text)
        }

        mutating func currency() throws(StoreFailure) -> StoreCurrency {
            let answers = try run([RedisCommand("HGETALL", statusKey), RedisCommand("ZRANGE", mirrorsKey, "0", "-1")])
            if case .error(let text)? = answers.first {
                return .stale(reason: "cannot read the key \(statusKey): \(text.printable)")
            }
            let notes = (answers.first?.fields ?? [:]).compactMapValues { text -> MirrorNote? in
                guard let note = try? JSONParser.parse(Array(text.utf8)), let time = note["time"]?.integer,
                    let problem = note["problem"]
                else { return nil }
                return MirrorNote(time: time, problem: problem == .null ? nil : problem.string ?? problem.text)
            }
            let sharing = Set(answers.last?.array?.compactMap(\.string) ?? [])
            if let currency = StoreCurrency(notes, sharing: sharing, at: try now()) { return currency }
            return try isUsed() ? .unreported : .neverWritten
        }
    }
#endif
