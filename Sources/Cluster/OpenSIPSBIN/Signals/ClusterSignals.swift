import BINTransport

/// The signals of a ``Cluster``. It ends when the task is cancelled or the cluster is left.
public struct ClusterSignals: AsyncSequence, Sendable {
    let makeFeed: @Sendable () -> Feed<[ClusterSignal]>

    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate let feed: Feed<[ClusterSignal]>
        fileprivate var filter = SignalFilter()
        fileprivate var waiting: ArraySlice<ClusterSignal> = []

        public mutating func next() async throws(ClusterError) -> ClusterSignal? { try await next(isolation: nil) }

        public mutating func next(isolation actor: isolated (any Actor)?) async throws(ClusterError) -> ClusterSignal? {
            while waiting.isEmpty, let batch = try await feed.next() { waiting = filter.take(batch)[...] }
            return waiting.popFirst()
        }
    }

    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(feed: makeFeed()) }
}

/// Turns the whole state after a gap into its difference to what a loop has got.
struct SignalFilter {
    private var known: [[[UInt8]]: ClusterSignal] = [:]
    /// The states that have not been confirmed since the latest gap.
    private var former: [[[UInt8]]: ClusterSignal] = [:]
    private var mark: ClusterSignal?

    mutating func take(_ signals: [ClusterSignal]) -> [ClusterSignal] {
        var passed: [ClusterSignal] = []
        for signal in signals {
            if let key = signal.key {
                let old = former.removeValue(forKey: key)
                known[key] = signal.isRemoval ? nil : signal
                if old == nil || old?.gateway != signal.gateway || old?.entry?.value != signal.entry?.value {
                    passed.append(signal)
                }
                continue
            }
            if signal.kind == .stale { former.merge(exchange(&known, with: [:])) { $1 } }
            if signal.kind == .current { passed += exchange(&former, with: [:]).values.map(\.removal) }
            let isMark = signal.kind == .stale || signal.kind == .current
            if !isMark || exchange(&mark, with: signal) != signal { passed.append(signal) }
        }
        return passed
    }
}

extension Cluster {
    /// Returns the present gateways and entries of the shared cache, then `current`, and then their changes and the messages
    /// of scripts.
    /// - Parameter kinds: `message`, `gateway` or `cache`; none for all.
    public func signals(of kinds: ClusterSignal.Kind...) -> ClusterSignals { signals(of: kinds) }

    /// Returns the stream for kinds in an array.
    public func signals(of kinds: [ClusterSignal.Kind]) -> ClusterSignals {
        ClusterSignals { [access] in
            do throws(ClusterError) {
                return access.signals(of: try ClusterSignal.Kind.checked(kinds))
            } catch {
                return Feed(failing: error)
            }
        }
    }

    /// Sends a generic message to the script of a server, where it raises `E_CLUSTERER_REQ_RECEIVED`.
    public func send(_ text: String, to server: Int32) async throws(ClusterError) {
        try await access.send(ClusterSignal.Message(text, to: server))
    }

    /// Sends a generic message, and returns the reply of the script.
    /// - Throws: ``ClusterError/Kind/notConfirmed`` if none comes within ``Options/timeout``.
    public func request(_ text: String, of server: Int32) async throws(ClusterError) -> String {
        let request = ClusterSignal.Message(text, to: server)
        let silence = ClusterError(.notConfirmed, "node \(server) did not reply in time", nodes: [server])
        do {
            return try await within(timeout, orThrow: silence) {
                var isSent = false
                // The first signal shows that replies would arrive.
                for try await signal in signals(of: .message) {
                    if !exchange(&isSent, with: true) { try await access.send(request) }
                    if let reply = signal.message, reply.tag == request.tag, !reply.isRequest { return reply.text }
                }
                throw ClusterError.ended
            }
        } catch {
            throw error as? ClusterError ?? .ended
        }
    }

    /// Answers the request of a script, where it raises `E_CLUSTERER_RPL_RECEIVED`.
    public func reply(_ text: String, to request: ClusterSignal.Message) async throws(ClusterError) {
        try await reply(text, to: request.node, tag: request.tag)
    }

    package func reply(_ text: String, to server: Int32, tag: String) async throws(ClusterError) {
        try await access.send(ClusterSignal.Message(node: server, text: text, tag: tag, isRequest: false))
    }
}

extension ClusterSignal.Kind {
    /// Returns the kinds of a stream: all for none.
    static func checked(_ kinds: [Self]) throws(ClusterError) -> Set<Self> {
        guard kinds.allSatisfy(subjects.contains) else {
            throw ClusterError(.invalidSetting, "the kinds of signals are message, gateway and cache")
        }
        return Set(kinds.isEmpty ? subjects : kinds)
    }
}
