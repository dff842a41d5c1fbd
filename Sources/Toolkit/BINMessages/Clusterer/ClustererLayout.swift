/// The variants of the clusterer protocol (Spec/clusterer.md, dialects).
///
/// Each combines a dialect (a set of messages with their numbers) with a form of sync packets and capability updates.
package enum ClustererLayout: UInt8, WireLayout, Comparable {
    /// Dialect A: 2.3.
    case a
    /// Dialect B, sync v1: 2.4.0–2.4.6.
    case bSync1
    /// Dialect B with sharing tags, sync v1: 3.0.0.
    case bTagsSync1
    /// Dialect B, sync v2: 2.4.7 to the end of 2.4.
    case bSync2
    /// Dialect B with sharing tags, sync v2: 3.0.1–3.1.6.
    case bTagsSync2
    /// Dialect B with sharing tags and sequenced capability updates, sync v2: 3.1.7 to the end of 3.1.
    case bSequenced
    /// Dialect C, sync v2: 3.2.0–3.2.3.
    case cSync2
    /// Dialect C with sequenced capability updates, sync v2: 3.2.4 to the end of 3.2.
    case cSequenced
    /// Dialect C with sequenced capability updates, sync v3: 3.3 and later.
    case cSync3

    package var name: String { self == .a ? "CL-A" : isDialectC ? "CL-C" : "CL-B" }

    package var releases: ReleaseSet {
        switch self {
        case .a: ReleaseSet(.series(2, 3))
        case .bSync1: ReleaseSet(.series(2, 4, 0...6))
        case .bTagsSync1: ReleaseSet(.series(3, 0, 0...0))
        case .bSync2: ReleaseSet(.series(2, 4, 7...))
        case .bTagsSync2: ReleaseSet(.series(3, 0, 1...), .series(3, 1, 0...6))
        case .bSequenced: ReleaseSet(.series(3, 1, 7...))
        case .cSync2: ReleaseSet(.series(3, 2, 0...3))
        case .cSequenced: ReleaseSet(.series(3, 2, 4...))
        case .cSync3: ReleaseSet(.from((3, 3), through: (4, 1)))
        }
    }

    package var isDialectC: Bool { self >= .cSync2 }

    /// The version of sync packets. Version 2 adds chunk sizes and a data version. Version 3 adds the number of chunks
    /// to SYNC_END.
    package var syncVersion: Int16 {
        switch self {
        case .a, .bSync1, .bTagsSync1: 1
        case .bSync2, .bTagsSync2, .bSequenced, .cSync2, .cSequenced: 2
        case .cSync3: 3
        }
    }

    /// Whether capability updates have a sequence number and a time.
    package var hasSequencedCapabilities: Bool { self == .bSequenced || self >= .cSequenced }

    /// Whether the clusterer announces sharing tags. In 2.4, the modules dialog and presence do so instead.
    package var hasSharingTags: Bool { self == .bTagsSync1 || self == .bTagsSync2 || self >= .bSequenced }

    /// Returns the identity of a message that is flooded or sent to a neighbour. `type` is its number in dialect C.
    func internalIdentity(type: Int32) -> MessageIdentity {
        .packet(self == .a ? "clusterer" : "clusterer-internal", type: number(type), version: 1, routing: .leading)
    }

    /// Returns the identity of a message that nodes can relay; nil in dialect A. `type` is its number in dialect C.
    func extraIdentity(type: Int32, version: Int16 = 1) -> MessageIdentity? {
        self == .a ? nil : .packet("clusterer-extra", type: number(type), version: version, routing: .trailer)
    }

    /// Converts a packet type of dialect C to this layout. In dialect B, types above 6 are lower by one.
    private func number(_ type: Int32) -> Int32 { self > .a && !isDialectC && type > 6 ? type - 1 : type }
}

extension Message where Layout == ClustererLayout {
    /// Returns `layout` for every version, because receivers check the version of SYNC and SYNC_END only.
    package static func reading(version: Int16?, in layout: ClustererLayout) -> ClustererLayout? { layout }
}

/// The limits that receivers of the clusterer protocol enforce (Spec/receiver.md).
package enum ClustererLimits {
    /// The maximum number of nodes in a cluster, and therefore in any list of nodes.
    package static let nodes: Int32 = 128
    /// The maximum number of nodes in the path of a flooded packet. A node forwards a packet if the path has at most 25
    /// nodes, and adds itself to the path.
    package static let path: Int32 = 26
    package static let capabilities: Int32 = 64
    package static let parameters: Int32 = 20
}
