/// A step of the stream that keeps a copy equal to the state of a cluster.
public enum ClusterChange: Hashable, Sendable {
    case added(ClusterRecord)
    case updated(ClusterRecord)
    /// A record was deleted. The value is its last known state.
    case removed(ClusterRecord)
    /// A record was not refreshed in time, or a counter is no longer used.
    case expired(ClusterRecord)
    /// The changes so far add up to the state of the cluster.
    case current
    /// Changes may be missing. A live stream delivers the difference when it can, and then ``current``.
    case stale(ClusterGap)

    /// The changed record; nil for ``current`` and ``stale(_:)``.
    public var record: ClusterRecord? {
        switch self {
        case .added(let record), .updated(let record), .removed(let record), .expired(let record): record
        case .current, .stale: nil
        }
    }

    /// Brings a copy up to date.
    public func apply(to copy: inout [ClusterRecord.ID: ClusterRecord]) {
        switch self {
        case .added(let record), .updated(let record): copy[record.id] = record
        case .removed(let record), .expired(let record): copy[record.id] = nil
        case .current, .stale: break
        }
    }

    package enum Name: String, Codable {
        case added, updated, removed, expired, current, stale
    }

    package var name: Name {
        switch self {
        case .added: .added
        case .updated: .updated
        case .removed: .removed
        case .expired: .expired
        case .current: .current
        case .stale: .stale
        }
    }
}

/// The reason why changes may be missing.
public struct ClusterGap: Hashable, Codable, Sendable, CustomStringConvertible {
    /// A sentence for people. Its wording can change.
    public var reason: String
    /// The node whose changes may be missing; nil if the gap concerns no single node.
    public var node: Int32?

    public init(_ reason: String, node: Int32? = nil) {
        self.reason = reason
        self.node = node
    }

    public var description: String { reason }
}

extension ClusterChange: Codable, CustomStringConvertible {
    private enum CodingKeys: CodingKey {
        case change
    }

    public init(from decoder: any Swift.Decoder) throws {
        switch try decoder.container(keyedBy: CodingKeys.self).decode(Name.self, forKey: .change) {
        case .added: self = .added(try ClusterRecord(from: decoder))
        case .updated: self = .updated(try ClusterRecord(from: decoder))
        case .removed: self = .removed(try ClusterRecord(from: decoder))
        case .expired: self = .expired(try ClusterRecord(from: decoder))
        case .current: self = .current
        case .stale: self = .stale(try ClusterGap(from: decoder))
        }
    }

    public func encode(to encoder: any Swift.Encoder) throws {
        var values = encoder.container(keyedBy: CodingKeys.self)
        try values.encode(name, forKey: .change)
        try record?.encode(to: encoder)
        if case .stale(let gap) = self { try gap.encode(to: encoder) }
    }

    public var description: String {
        if case .stale(let gap) = self { return "stale: \(gap)" }
        return record.map { "\(name.rawValue) \($0)" } ?? name.rawValue
    }
}
