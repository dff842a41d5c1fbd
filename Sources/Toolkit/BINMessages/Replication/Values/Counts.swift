import BINWire

/// The number of dialogs that one node has in a profile, or in a profile with a certain value (Spec/dialog.md).
public struct ProfileCount: Hashable, Sendable {
    /// The name of the profile without the suffix `/b`, which producers remove. Never empty.
    public var profile: String
    /// The counted value; nil for profiles without values. Never empty.
    ///
    /// - Warning: A count without a value crashes servers if the profile has values (DL-36).
    public var value: String?
    /// The sender's current count, which replaces its previous one. 0 removes the value (DL-29).
    public var count: Int32

    @inlinable
    public init(profile: String, value: String? = nil, count: Int32) {
        self.profile = profile
        self.value = value
        self.count = count
    }
}

/// The number of calls in a rate-limit pipe, on one node or in a whole cluster (Spec/ratelimit.md, type 0).
public struct PipeCount: Hashable, Sendable {
    /// The name of the pipe, in 3.3 and later without the suffix `/b`. Never empty.
    public var name: String
    /// The ways in which the pipe is replicated. Always ``PipeFlags/bin`` if received from a release before 3.3.
    public var flags: PipeFlags
    public var algorithm: PipeAlgorithm
    /// The limit that the script set last: calls per second, or per interval if `limit_per_interval` is set. For
    /// ``PipeAlgorithm/slidingWindow``, calls per window.
    public var limit: Int32
    /// The number of calls in the last complete interval, or in the window of ``PipeAlgorithm/slidingWindow`` (RL-1).
    public var count: Int32

    @inlinable
    public init(
        name: String, algorithm: PipeAlgorithm, limit: Int32, count: Int32, flags: PipeFlags = .bin
    ) {
        self.name = name
        self.flags = flags
        self.algorithm = algorithm
        self.limit = limit
        self.count = count
    }
}

/// The algorithm that limits a pipe (Spec/ratelimit.md, flags and algorithm).
public enum PipeAlgorithm: Int32, Hashable, Codable, Sendable, CaseIterable {
    case none = 0
    /// TAILDROP: limits the number of calls in the whole cluster per interval.
    case tailDrop = 1
    /// RED: accepts every n-th call in the whole cluster, where n depends on the load.
    case red = 2
    /// FEEDBACK: limits calls according to the processor load of the node.
    case feedback = 3
    /// NETWORK: limits calls according to the network queues of the node.
    case network = 4
    /// SBT: limits the number of calls in the whole cluster in a sliding window.
    case slidingWindow = 5

    /// The name in the script of a server.
    package var scriptName: String? {
        switch self {
        case .none: nil
        case .tailDrop: "TAILDROP"
        case .red: "RED"
        case .feedback: "FEEDBACK"
        case .network: "NETWORK"
        case .slidingWindow: "SBT"
        }
    }
}

/// The ways in which a pipe is replicated (Spec/ratelimit.md, flags and algorithm).
public struct PipeFlags: OptionSet, Hashable, Codable, Sendable {
    public let rawValue: Int32

    @inlinable
    public init(rawValue: Int32) { self.rawValue = rawValue }

    public static let bin = PipeFlags(rawValue: 1)
    public static let cachedb = PipeFlags(rawValue: 2)
}

/// The pipe counts of a whole cluster, sent to another cluster (Spec/ratelimit.md, types 10 and 11; 4.0 and later).
public struct BridgeAggregate: Hashable, Sendable {
    /// One of the two steps in which the counts reach all nodes of another cluster.
    public enum Hop: Hashable, Sendable {
        /// To one node of the receiving cluster, which forwards the counts to the others (type 10, RL-4).
        case edge
        /// To the other nodes of the receiving cluster, which do not forward the counts (type 11).
        case core
    }

    public var hop: Hop
    /// The id of the cluster whose calls are counted.
    public var sourceCluster: Int32
    public var pipes: [PipeCount]

    public init(_ hop: Hop, sourceCluster: Int32, pipes: [PipeCount]) {
        self.hop = hop
        self.sourceCluster = sourceCluster
        self.pipes = pipes
    }
}

extension String {
    /// The name of a profile or pipe as packets have it. Scripts add `/b` to the names of replicated ones.
    package var withoutReplicationSuffix: String {
        withBytes { $0.hasReplicationSuffix } ? String(decoding: utf8.dropLast(2), as: UTF8.self) : self
    }
}

extension RawSpan {
    @inline(always)
    var hasReplicationSuffix: Bool {
        byteCount >= 2
            && uint16(uncheckedAt: byteCount &- 2) == UInt16(UInt8(ascii: "b")) << 8 | UInt16(UInt8(ascii: "/"))
    }

    var withoutReplicationSuffix: RawSpan {
        @inline(always) @_lifetime(copy self) get { hasReplicationSuffix ? extracting(droppingLast: 2) : self }
    }
}
