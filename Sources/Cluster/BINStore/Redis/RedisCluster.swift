import Scheduling

#if Redis
    import BINWire

    /// A Redis command or a call of a Lua script, with the hash slot of its keys.
    struct RedisCommand: Sendable {
        var slot: Int
        /// The index of the Lua script in the scripts of the ``RedisCluster``; nil for a command.
        var script: Int?
        /// The words of the command. For a script, the arguments of `EVALSHA` after the digest.
        var arguments: [[UInt8]]

        /// - Parameter key: any key of the command. All its keys must have the same hash slot.
        init(_ script: Int?, key: String, _ arguments: [[UInt8]]) {
            slot = RedisCluster.slot(of: key)
            self.script = script
            self.arguments = arguments
        }
    }

    extension RedisCommand {
        /// Creates a command whose second word is its key.
        init(_ words: String...) { self.init(nil, key: words[1], words.map { Array($0.utf8) }) }
    }

    /// A client for a Redis server or Redis Cluster that finds the server of each key. Calls block the thread.
    struct RedisCluster {
        static let slotCount = 16_384

        let location: RedisLocation
        /// The version of the store; nil until it has one.
        var version: Int?
        private let scripts: [[UInt8]]
        /// The SHA-1 digests by which `EVALSHA` calls the scripts.
        private var digests: [[UInt8]] = []
        private let patience = Duration.seconds(8)
        private var connections: [HostAndPort: RedisConnection] = [:]
        /// The server of each slot; empty if there is only one server, or if the slots are not known yet.
        private var servers: [HostAndPort?] = []
        /// Whether the servers form a Redis Cluster; nil if they must be asked again.
        private var isCluster: Bool?
        /// The server of all keys, unless the servers form a cluster.
        private var primary: HostAndPort?
        private var usesSentinels = false
        /// The slots that may have lost recent writes, because their connection broke or their server changed.
        private(set) var doubtful: Set<Int> = []
        /// The run id of each server, which changes when the server restarts.
        private var runIDs: [HostAndPort: String] = [:]
        private(set) var evictions = RedisEvictions()

        /// - Parameter scripts: Lua scripts, which are loaded into each server before its first command.
        init(_ location: RedisLocation, scripts: [[UInt8]]) {
            self.location = location
            self.scripts = scripts
        }

        /// Returns the hash slot of a key: the CRC16 (XMODEM) of the text in its first braces, or of the whole key.
        static func slot(of key: String) -> Int {
            var bytes = Array(key.utf8)[...]
            if let open = bytes.firstIndex(of: UInt8(ascii: "{")),
                let close = bytes[(open + 1)...].firstIndex(of: UInt8(ascii: "}")), close > open + 1
            {
                bytes = bytes[(open + 1)..<close]
            }
            var crc: UInt16 = 0
            for byte in bytes {
                crc ^= UInt16(byte) << 8
                for _ in 0..<8 { crc = crc & 0x8000 != 0 ? crc << 1 ^ 0x1021 : crc << 1 }
            }
            return Int(crc) % slotCount
        }

        /// Finds servers that restarted or evicted keys since the last call, and adds their slots to ``doubtful``.
        mutating func findLosses() throws(StoreFailure) {
            // A primary that is cut off from its Sentinels goes on accepting writes.
            if usesSentinels { try refresh() }
            for server in try primaries() {
                // If a server does not answer, the next call asks it again.
                guard let reply = try? run([[Array("INFO".utf8)]], at: server).first else { continue }
                if case .error(let text) = reply, text.hasPrefix("NOPERM") || text.contains("unknown command") {
                    evictions.noteRefusal(by: server)
                }
                let info = reply.info
                guard let id = info["run_id"] else { continue }
                let isRestarted = runIDs.updateValue(id, forKey: server) ?? id != id
                if isRestarted { doubt(server) }
                evictions.note(info, of: server, isRestarted: isRestarted)
            }
            for server in evictions.takeDue(at: .now) { doubt(server) }
        }

        private mutating func doubt(_ server: HostAndPort) {
            guard !servers.isEmpty || server == primary else { return }
            doubtful.formUnion((0..<RedisCluster.slotCount).filter { servers.isEmpty || servers[$0] == server })
        }

        /// Closes a connection. Its address may then lead to a server that has restarted, or to another one.
        private mutating func disconnect(from server: HostAndPort) {
            if connections.removeValue(forKey: server) != nil { doubt(server) }
        }

        mutating func doubtAll() { doubtful = Set(0..<RedisCluster.slotCount) }

        /// Removes slots from ``doubtful``. Callers must then write the records of these slots again.
        mutating func trust(_ slots: Set<Int>) { doubtful.subtract(slots) }

        /// Returns the primary servers, which accept writes.
        mutating func primaries() throws(StoreFailure) -> [HostAndPort] {
            if isCluster == nil { try refresh() }
            return isCluster == true ? Array(Set(servers.compactMap(\.self))) : [primary].compactMap(\.self)
        }

        /// Runs commands on one server. If the connection fails, the next call looks up the servers again.
        mutating func run(_ commands: [[[UInt8]]], at server: HostAndPort) throws(StoreFailure) -> [RedisReply] {
            do throws(RedisDisconnection) {
                return try connection(to: server).run(commands)
            } catch {
                disconnect(from: server)
                isCluster = nil
                throw StoreFailure("\(server): \(error.reason)")
            }
        }

        /// Runs each command on the server of its key. Commands without an answer are repeated, so they may run twice.
        mutating func run(_ commands: [RedisCommand]) throws(StoreFailure) -> [RedisReply] {
            var replies = [RedisReply?](repeating: nil, count: commands.count)
            var waiting = Array(commands.indices)
            let end = TimePoint.now + patience
            var trouble = "no server accepts commands"
            while !waiting.isEmpty {
                var groups: [HostAndPort: [Int]] = [:]
                do throws(StoreFailure) {
                    for index in waiting { groups[try server(of: commands[index].slot), default: []].append(index) }
                } catch {
                    trouble = error.description
                }
                var isStale = groups.isEmpty
                for (server, indices) in groups {
                    do throws(RedisDisconnection) {
                        let connection = try connection(to: server)
                        let answers = try connection.run(indices.map { words(commands[$0]) })
                        for (index, answer) in zip(indices, answers) {
                            replies[index] = try settle(answer, commands[index], server, &isStale, &trouble)
                        }
                    } catch {
                        trouble = "\(server): \(error.reason)"
                        disconnect(from: server)
                        isStale = true
                    }
                }
                waiting = waiting.filter { replies[$0] == nil }
                guard !waiting.isEmpty else { break }
                guard TimePoint.now < end else { throw StoreFailure("Redis: \(trouble)") }
                if isStale {
                    RedisConnection.pause()
                    do throws(StoreFailure) { try refresh() } catch { trouble = error.description }
                }
            }
            return replies.map { $0 ?? .null }
        }

        /// Returns the final answer to a command; nil if the command must be sent again.
        private mutating func settle(
            _ answer: RedisReply, _ command: RedisCommand, _ server: HostAndPort, _ isStale: inout Bool,
            _ trouble: inout String
        ) throws(RedisDisconnection) -> RedisReply? {
            guard case .error(let text) = answer else { return answer }
            // Up to Redis 6, a script puts its own words before this error.
            if text.hasPrefix("READONLY") || text.contains("-READONLY") { throw RedisDisconnection(reason: text) }
            let parts = text.split(separator: " ")
            switch parts.first {
            case "MOVED":
                if parts.count == 3, let address = RedisCluster.address(parts[2], beside: server) {
                    assign(command.slot, to: address)
                } else {
                    (trouble, isStale) = ("\(server): \(text)", true)
                }
            case "ASK":
                // The slot is moving to another server, which already handles this key.
                guard parts.count == 3, let address = RedisCluster.address(parts[2], beside: server) else {
                    (trouble, isStale) = ("\(server): \(text)", true)
                    return nil
                }
                let answers = try connection(to: address).run([[Array("ASKING".utf8)], words(command)])
                if case .error? = answers.last { return nil }
                return answers.last
            case "NOSCRIPT": try loadScripts(into: connection(to: server))
            case "TRYAGAIN", "CLUSTERDOWN", "LOADING", "MASTERDOWN", "NOREPLICAS", "BUSY":
                trouble = "\(server): \(text)"
                isStale = true
            default: return answer
            }
            return nil
        }

        // MARK: Servers

        /// Reads the address in a redirection by `server`.
        private static func address(_ text: Substring, beside server: HostAndPort) -> HostAndPort? {
            guard let colon = text.lastIndex(of: ":") else { return nil }
            return address(String(text[..<colon]), Int64(text[text.index(after: colon)...]), beside: server)
        }

        /// - Parameter host: empty if the node has the host of `server`, and `?` if it lacks the name that should stand here.
        private static func address(_ host: String, _ port: Int64?, beside server: HostAndPort) -> HostAndPort? {
            guard host != "?", let port, (1...65_535).contains(port) else { return nil }
            return HostAndPort(host.isEmpty ? server.host : host, Int(port))
        }

        private mutating func server(of slot: Int) throws(StoreFailure) -> HostAndPort {
            if isCluster == nil { try refresh() }
            if isCluster == false, let primary { return primary }
            guard !servers.isEmpty, let server = servers[slot] else { throw StoreFailure("no server has slot \(slot)") }
            return server
        }

        private mutating func assign(_ slot: Int, to server: HostAndPort) {
            if servers.isEmpty { servers = Array(repeating: nil, count: RedisCluster.slotCount) }
            isCluster = true
            if let before = servers[slot], before != server { doubtful.insert(slot) }
            servers[slot] = server
        }

        private mutating func connection(to server: HostAndPort) throws(RedisDisconnection) -> RedisConnection {
            if let known = connections[server] { return known }
            let connection = try RedisConnection(
                server, of: location, isNamedBySentinel: usesSentinels && server == primary)
            try loadScripts(into: connection)
            connections[server] = connection
            return connection
        }

        private mutating func loadScripts(into connection: RedisConnection) throws(RedisDisconnection) {
            let answers = try connection.run(
                scripts.map { [Array("SCRIPT".utf8), Array("LOAD".utf8), $0] })
            let known = answers.compactMap { if case .text(let digest) = $0 { digest } else { nil } }
            // A server that is still starting refuses scripts. They are loaded after its first NOSCRIPT error.
            if known.count == scripts.count { digests = known }
        }

        private func words(_ command: RedisCommand) -> [[UInt8]] {
            guard let script = command.script else { return command.arguments }
            let digest = script < digests.count ? digests[script] : Array("0".utf8)
            return [Array("EVALSHA".utf8), digest] + command.arguments
        }

        /// Finds the primary, or the server of each slot.
        private mutating func refresh() throws(StoreFailure) {
            var trouble = "no server returned the slots of the cluster"
            var replica: HostAndPort?
            // The present primary comes first, because a former one can return as an empty primary.
            let first = usesSentinels ? [] : [primary].compactMap(\.self)
            let others = Set(servers.compactMap(\.self)).subtracting(location.servers)
            for server in first + location.servers.filter({ !first.contains($0) }) + others {
                do throws(RedisDisconnection) {
                    let connection = try connection(to: server)
                    switch try connection.role() {
                    case .clusterMember: if try readSlots(from: connection, at: server) { return }
                    case .primary: return choose(server)
                    case .replica: replica = replica ?? server
                    case .sentinel:
                        let address = try connection.primary(named: location.sentinelName)
                        usesSentinels = true
                        return choose(address)
                    }
                } catch {
                    disconnect(from: server)
                    trouble = "\(server): \(error.reason)"
                }
            }
            // Readers can use a replica. It tells writers that it is one.
            guard let replica else { throw StoreFailure("Redis: \(trouble)") }
            choose(replica)
        }

        private mutating func choose(_ server: HostAndPort) {
            if let primary, primary != server { doubtAll() }
            (primary, isCluster) = (server, false)
        }

        /// Returns false if the server knows no slots.
        private mutating func readSlots(
            from connection: RedisConnection, at server: HostAndPort
        ) throws(RedisDisconnection) -> Bool {
            let answer = try connection.ask(["CLUSTER", "SLOTS"])
            if case .error(let text) = answer { throw RedisDisconnection(reason: text) }
            var isFound = false
            for range in answer.array ?? [] {
                guard let parts = range.array, parts.count >= 3, let first = parts[0].integer,
                    let last = parts[1].integer, let node = parts[2].array, node.count >= 2, first >= 0, first <= last,
                    last < RedisCluster.slotCount
                else { continue }
                // Since Redis 7, the host is empty for a node behind a proxy. It is `?` for a node without a host name.
                // The last element then has the IP address.
                var host = node[0].string ?? ""
                if host == "?" { host = node.last?["ip"]?.string ?? host }
                guard let address = RedisCluster.address(host, node[1].integer, beside: server) else {
                    throw RedisDisconnection(reason: "it names no address for slot \(first)")
                }
                for slot in Int(first)...Int(last) { assign(slot, to: address) }
                isFound = true
            }
            return isFound
        }
    }

    extension RedisReply {
        /// The values in the answer to `INFO`, by their names.
        fileprivate var info: [String: String] {
            guard case .text(let bytes) = self else { return [:] }
            var values: [String: String] = [:]
            for line in bytes.split(whereSeparator: { $0 == UInt8(ascii: "\r") || $0 == UInt8(ascii: "\n") }) {
                let parts = line.split(separator: UInt8(ascii: ":"), maxSplits: 1).map {
                    String(decoding: $0, as: UTF8.self)
                }
                if parts.count == 2 { values[parts[0]] = parts[1] }
            }
            return values
        }
    }
#endif
