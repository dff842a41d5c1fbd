#if Redis
    import BINWire

    extension RedisConnection {
        enum Role {
            case primary, replica, sentinel, clusterMember
        }

        /// Asks the server what it is.
        func role() throws(RedisDisconnection) -> Role {
            // Since Redis 6, every user may send HELLO. Earlier releases have no restricted users.
            let hello = try ask(["HELLO", "2"])
            if let mode = hello["mode"]?.string {
                guard mode == "standalone" else { return mode == "sentinel" ? .sentinel : .clusterMember }
                return hello["role"]?.string == "master" ? .primary : .replica
            }
            let slots = try ask(["CLUSTER", "SLOTS"])
            guard case .error(let text) = slots else { return .clusterMember }
            guard text.contains("cluster support disabled") || text.contains("unknown command") else {
                throw RedisDisconnection(reason: text)
            }
            switch try ask(["ROLE"]).array?.first?.string {
            case "sentinel": return .sentinel
            case "slave": return .replica
            default: return .primary
            }
        }

        /// Asks a Sentinel for the address of a primary.
        /// - Parameter name: nil for the only one.
        func primary(named name: String?) throws(RedisDisconnection) -> HostAndPort {
            let names = try ask(["SENTINEL", "MASTERS"]).array?.compactMap { $0["name"]?.string } ?? []
            guard let name = name ?? (names.count == 1 ? names.first : nil),
                let parts = try ask(["SENTINEL", "GET-MASTER-ADDR-BY-NAME", name]).array?.compactMap(\.string),
                parts.count == 2, let port = UInt16(parts[1])
            else {
                let known = names.isEmpty ? "no primary" : names.prefix(8).joined(separator: ", ").printable
                throw RedisDisconnection(reason: "this Sentinel knows \(known); choose the primary with ?master=NAME")
            }
            return HostAndPort(parts[0], Int(port))
        }
    }

    extension RedisReply {
        /// Looks up a value in a list of names and values.
        subscript(name: String) -> RedisReply? {
            guard let list = array else { return nil }
            return stride(from: 1, to: list.count, by: 2).first { list[$0 - 1].string == name }.map { list[$0] }
        }
    }
#endif
