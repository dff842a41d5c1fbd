#if Redis
    import BINTransport
    import BINWire
    import CHiredis
    import LibC

    enum RedisReply: Hashable, Sendable {
        case null
        case integer(Int64)
        case text([UInt8])
        case array([RedisReply])
        case error(String)

        var string: String? { if case .text(let bytes) = self { String(decoding: bytes, as: UTF8.self) } else { nil } }
        var array: [RedisReply]? { if case .array(let replies) = self { replies } else { nil } }
        var integer: Int64? { if case .integer(let value) = self { value } else { nil } }
    }

    /// The reason why a connection can no longer be used.
    struct RedisDisconnection: Error {
        var reason: String
    }

    extension RedisLogin {
        /// The reason for a TLS connection that the server ended before its first answer.
        fileprivate var certificateRefusal: String {
            certificate.map { "the server ended the TLS connection; check that it trusts the client certificate \($0)" }
                ?? "the server ended the TLS connection; by default it needs a client certificate: add ?cert=FILE&key=FILE"
        }
    }

    /// A connection to one Redis server. Calls block the thread.
    final class RedisConnection {
        private let context: UnsafeMutablePointer<redisContext>

        /// The timeout for connecting and for each answer, in seconds.
        static let patience = 2

        /// Connects without logging in.
        init(unauthenticated address: HostAndPort, _ login: RedisLogin) throws(RedisDisconnection) {
            let wait = timeval(tv_sec: RedisConnection.patience, tv_usec: 0)
            let opened =
                login.usesTLS
                ? redisConnectFd(try RedisConnection.secureSocket(address, login))
                : redisConnectWithTimeout(address.host, CInt(address.port), wait)
            guard let context = opened else { throw RedisDisconnection(reason: "not enough memory for a connection") }
            // `deinit` frees the context, even if this initializer throws later.
            self.context = context
            guard context.pointee.err == 0 else { throw RedisDisconnection(reason: RedisConnection.reason(context)) }
            redisSetTimeout(context, wait)
            // In TLS 1.3, a server refuses a client only after the handshake has ended for that client.
            if login.usesTLS, (try? ask(["PING"])) == nil {
                let isSilent = context.pointee.err == REDIS_ERR_IO && errno == EAGAIN
                throw RedisDisconnection(reason: isSilent ? RedisConnection.reason(context) : login.certificateRefusal)
            }
        }

        func ask(_ words: [String]) throws(RedisDisconnection) -> RedisReply {
            try run([words.map { Array($0.utf8) }]).first ?? .null
        }

        /// Returns the local socket of a TLS tunnel to the server, because older versions of hiredis lack TLS.
        private static func secureSocket(
            _ address: HostAndPort, _ login: RedisLogin
        ) throws(RedisDisconnection) -> CInt {
            #if TLS
                let key = login.privateKey ?? login.certificate
                for path in [login.trustRoots, login.certificate, key].compactMap(\.self) where access(path, R_OK) != 0
                {
                    throw RedisDisconnection(reason: "cannot read \(path): \(SystemError.last)")
                }
                let options = TLSOptions(
                    certificateChain: login.certificate.map { .file($0) }, privateKey: key.map { .file($0) },
                    trustRoots: login.trustRoots.map { .file($0) }, verification: .chainAndHost)
                do {
                    return try TLSTunnel.open(host: address.host, port: address.port, options, withinSeconds: patience)
                } catch {
                    let reason = "\(SocketFailure(error))"
                    // An alert comes from the server. It may also have closed the connection before the tunnel was ready.
                    let signs = ["_ALERT_", "closed channel", "ioOnClosedChannel"]
                    throw RedisDisconnection(
                        reason: signs.contains(where: reason.contains) ? login.certificateRefusal : reason)
                }
            #else
                throw RedisDisconnection(reason: "this build has no TLS: build it with --traits TLS,Redis")
            #endif
        }

        deinit { redisFree(context) }

        /// Blocks the thread for 0.1 seconds before the next attempt.
        static func pause() { usleep(100_000) }

        private static func reason(_ context: UnsafeMutablePointer<redisContext>) -> String {
            withUnsafeBytes(of: context.pointee.errstr) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
        }

        func run(_ commands: [[[UInt8]]]) throws(RedisDisconnection) -> [RedisReply] {
            var replies: [RedisReply] = []
            replies.reserveCapacity(commands.count)
            // Reads the answers to 256 commands before sending more. Otherwise, full buffers could block both sides.
            var rest = commands[...]
            while !rest.isEmpty {
                let part = rest.prefix(256)
                rest = rest.dropFirst(part.count)
                for command in part { append(command) }
                for _ in part { replies.append(try next()) }
            }
            return replies
        }

        private func append(_ command: [[UInt8]]) {
            let joined = command.flatMap { $0 }
            joined.withUnsafeBytes { bytes in
                var arguments: [UnsafePointer<CChar>?] = []
                var lengths: [Int] = []
                var offset = 0
                for part in command {
                    // If all parts are empty, `baseAddress` is nil.
                    let start = bytes.baseAddress.map { $0 + offset }
                    arguments.append(start?.assumingMemoryBound(to: CChar.self))
                    lengths.append(part.count)
                    offset += part.count
                }
                redisAppendCommandArgv(context, Int32(command.count), &arguments, lengths)
            }
        }

        private func next() throws(RedisDisconnection) -> RedisReply {
            var raw: UnsafeMutableRawPointer?
            guard redisGetReply(context, &raw) == REDIS_OK, let raw else {
                throw RedisDisconnection(reason: RedisConnection.reason(context))
            }
            defer { freeReplyObject(raw) }
            return RedisConnection.reply(raw.assumingMemoryBound(to: redisReply.self).pointee, depth: 0)
        }

        private static func reply(_ reply: redisReply, depth: Int) -> RedisReply {
            func bytes() -> [UInt8] {
                guard let text = reply.str else { return [] }
                return Array(UnsafeRawBufferPointer(start: text, count: reply.len))
            }
            switch reply.type {
            case REDIS_REPLY_INTEGER: return .integer(reply.integer)
            case REDIS_REPLY_STRING, REDIS_REPLY_STATUS: return .text(bytes())
            case REDIS_REPLY_ERROR: return .error(String(decoding: bytes(), as: UTF8.self))
            case REDIS_REPLY_ARRAY:
                guard depth < 8, let elements = reply.element else { return .array([]) }
                return .array(
                    (0..<reply.elements).map { index in
                        elements[index].map { RedisConnection.reply($0.pointee, depth: depth + 1) } ?? .null
                    })
            default: return .null
            }
        }
    }
#endif
