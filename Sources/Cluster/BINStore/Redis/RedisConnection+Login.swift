#if Redis
    import BINWire

    extension RedisConnection {
        /// Connects to a server or Sentinel, logs in, and selects the database.
        /// - Parameter isNamedBySentinel: whether the server is the primary of Sentinels that have accepted their login.
        convenience init(
            _ address: HostAndPort, of location: RedisLocation, isNamedBySentinel: Bool = false
        ) throws(RedisDisconnection) {
            try self.init(unauthenticated: address, location.login)
            // Sentinels are always in the list. Other servers never get their password.
            var sentinelRefusal: String?
            if let password = location.sentinelPassword, location.servers.contains(address) {
                sentinelRefusal = try logIn(location.sentinelUser, password)
                if sentinelRefusal == nil, try isOpenSentinel() { return }
            }
            var refusal: String?
            if let password = location.login.password {
                refusal = try logIn(location.login.user, password)
            } else if case .error(let text) = try ask(["PING"]), text.hasPrefix("NOAUTH") {
                refusal = text
            }
            if refusal == nil, location.database != 0,
                case .error(let text) = try ask(["SELECT", "\(location.database)"])
            {
                refusal = text
            }
            // A Sentinel has no databases, and often no password.
            guard let refusal, try !isOpenSentinel() else { return }
            let remedy = "?sentinel-password=PASSWORD"
            // A Sentinel reports an unknown command also to a client that has not logged in.
            if case .error(let text) = try ask(["DBSIZE"]), text.contains("unknown command") {
                throw RedisDisconnection(
                    reason: "this Sentinel needs its own login, as in \(remedy): \(sentinelRefusal ?? refusal)")
            }
            guard isNamedBySentinel, location.sentinelPassword == nil, refusal.hasPrefix("WRONGPASS") else {
                throw RedisDisconnection(reason: refusal)
            }
            throw RedisDisconnection(
                reason:
                    "the primary needs its password before the '@', and the Sentinels theirs in \(remedy): \(refusal)")
        }

        /// Returns the refusal of the server, if any.
        private func logIn(_ user: String, _ password: String) throws(RedisDisconnection) -> String? {
            guard case .error(let text) = try ask(["AUTH"] + (user.isEmpty ? [] : [user]) + [password]) else {
                return nil
            }
            // This error repeats the arguments.
            return text.contains("unknown command") ? "the server does not know the command AUTH" : text
        }

        private func isOpenSentinel() throws(RedisDisconnection) -> Bool {
            try ask(["SENTINEL", "MASTERS"]).array != nil
        }
    }
#endif
