public import BINReplica
import BINWire

/// Something that servers tell besides their records: a message, the state of a gateway, or an entry of the shared cache.
///
/// Later versions may add kinds and members, so ignore the signals that you do not know.
public struct ClusterSignal: Hashable, Sendable, CustomStringConvertible {
    public struct Kind: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
        public let rawValue: String

        public init(rawValue: String) { self.rawValue = rawValue }

        public static let message = Kind(rawValue: "message")
        public static let gateway = Kind(rawValue: "gateway")
        public static let cache = Kind(rawValue: "cache")
        /// Signals may be missing until the next ``current``. Messages are not repeated.
        public static let stale = Kind(rawValue: "stale")
        /// The signals so far add up to the state of the gateways and of the cache.
        public static let current = Kind(rawValue: "current")

        /// The kinds that a program can ask for.
        package static let subjects: [Kind] = [.message, .gateway, .cache]

        public var description: String { rawValue }
    }

    /// A generic message from or to the script of a server.
    public struct Message: Hashable, Sendable {
        /// The server.
        public let node: Int32
        public let text: String
        /// A text that a request and its reply share.
        public let tag: String
        public let isRequest: Bool
    }

    /// A gateway or carrier of `drouting`, or a destination of `dispatcher` or `load_balancer`.
    public struct Gateway: Hashable, Sendable {
        public struct State: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
            public let rawValue: String

            public init(rawValue: String) { self.rawValue = rawValue }

            public static let working = State(rawValue: "working")
            /// Probes or calls have failed.
            public static let failed = State(rawValue: "failed")
            /// An operator or a script has disabled it.
            public static let off = State(rawValue: "off")
            /// The servers no longer have it.
            public static let removed = State(rawValue: "removed")

            public var description: String { rawValue }
        }

        /// `dispatcher`, `load_balancer`, `drouting`, or `drouting-carrier`.
        public let module: String
        public let partition: String
        /// The set of `dispatcher` or the group of `load_balancer`; otherwise 0.
        public let set: Int32
        /// The URI, or the id in `drouting`.
        public let name: String
        public internal(set) var state: State
    }

    /// An entry of a replicated collection of `cachedb_local`.
    public struct CacheEntry: Hashable, Sendable {
        public let collection: String
        public let key: String
        /// Nil if the entry was removed, or has expired.
        public internal(set) var value: String?
        /// Nil if it never expires.
        public internal(set) var expires: ReplicaTime?
    }

    public let kind: Kind
    /// The server that has sent it; nil for a state that was read.
    public internal(set) var node: Int32?
    public internal(set) var message: Message?
    public internal(set) var gateway: Gateway?
    public internal(set) var entry: CacheEntry?
    /// Why signals may be missing, for ``Kind/stale``.
    public internal(set) var reason: String?

    static func stale(_ reason: String) -> ClusterSignal { ClusterSignal(kind: .stale, reason: reason) }

    /// The identity of its gateway or entry; nil for other kinds.
    var key: [[UInt8]]? {
        let parts =
            gateway.map { [$0.module, $0.partition, "\($0.set)", $0.name] } ?? entry.map { [$0.collection, $0.key] }
        return parts?.map(\.wireBytes)
    }

    var isRemoval: Bool { gateway?.state == .removed || entry.map { $0.value == nil } == true }

    /// The signal that ends its gateway or entry.
    var removal: ClusterSignal {
        var signal = self
        signal.node = nil
        signal.gateway?.state = .removed
        signal.entry?.value = nil
        signal.entry?.expires = nil
        return signal
    }

    public var description: String {
        if let message {
            return "\(message.isRequest ? "request" : "reply") of node \(message.node): \(message.text)".printable
        }
        if let gateway { return "\(gateway.module) \(gateway.name) is \(gateway.state)".printable }
        guard let entry else { return reason.map { "\(kind): \($0)".printable } ?? "\(kind)" }
        let state = entry.value.map { "= \($0)" } ?? "is gone"
        return "cache \(entry.collection) \(entry.key) \(state)".printable
    }
}
