import Scheduling

#if Redis
    import BINWire

    /// Notices that servers evict keys. They tell only how many, so each record of such a server is in doubt.
    struct RedisEvictions {
        /// The shortest time between two rewrites. In a full Redis, each rewrite evicts further keys.
        static let pause = Duration.seconds(10)

        private var counts: [HostAndPort: String] = [:]
        /// The servers that have evicted keys since their records were last written.
        private var waiting: Set<HostAndPort> = []
        private var rewritten: TimePoint?
        /// Set until a rewrite has passed without a further eviction.
        private(set) var problem: String?
        /// The first reason to expect lost keys.
        private(set) var warning: String?

        /// Notes what a server says in `INFO`.
        /// - Parameter isRestarted: whether its counter has begun anew.
        mutating func note(_ info: [String: String], of server: HostAndPort, isRestarted: Bool) {
            if warning == nil, let policy = info["maxmemory_policy"], policy != "noeviction", info["maxmemory"] != "0" {
                warning =
                    "Redis at \(server) may evict records, because its maxmemory-policy is \(policy.prefix(40)); "
                    + "set it to noeviction"
            }
            guard let count = info["evicted_keys"] else { return }
            let before = counts.updateValue(count, forKey: server)
            if let before, before != count, !isRestarted { waiting.insert(server) }
        }

        mutating func noteRefusal(by server: HostAndPort) {
            warning =
                warning
                ?? "Redis at \(server) refuses INFO, so the mirror cannot notice evicted keys; give its user +info"
        }

        /// Returns the servers whose records must be written again now.
        mutating func takeDue(at now: TimePoint) -> Set<HostAndPort> {
            problem = waiting.map(\.description).min().map {
                "Redis at \($0) evicts keys, so records may be missing; raise its maxmemory"
            }
            guard !waiting.isEmpty, rewritten.map({ now - $0 >= Self.pause }) ?? true else { return [] }
            rewritten = now
            defer { waiting = [] }
            return waiting
        }
    }
#endif
