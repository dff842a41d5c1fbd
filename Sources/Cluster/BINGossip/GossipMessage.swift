package import BINMessages

/// A decoded gossip message.
package enum GossipMessage: Sendable {
    case summary([RangeSums])
    case digest(ranges: [HashRange], members: [Knowledge])
    case delta(Delta)
    case heartbeatRequest(HeartbeatRequest)
    case heartbeat(Heartbeat)
    case probeRequest(ProbeRequest)
    case probeResult(ProbeResult)
    case leaseRequest(sequence: Int32, purpose: LeasePurpose, flag: WireName, fence: UInt64)
    case leaseAnswer(sequence: Int32, outcome: LeaseOutcome, flag: WireName, highestFence: UInt64)

    /// A range of members, and a checksum for each of its sixteen parts.
    package struct RangeSums: Sendable {
        var range: HashRange
        var sums: [UInt64]
        static let size = 138
    }

    /// Updates about some members, and requests for updates about others.
    package struct Delta: Sendable {
        var hasMore = false
        var updates: [MemberUpdate] = []
        var wants: [Knowledge] = []

        /// Whether the message is about tables, which have the negative ids of their nodes (GS-62).
        var isOfTables: Bool { (updates.first?.knowledge ?? wants.first).map { $0.node < 0 } ?? false }
    }

    package enum LeasePurpose: Int32, Sendable { case ask = 0, acquire = 1, release = 2, renew = 3, offer = 4 }
    package enum LeaseOutcome: Int32, Sendable { case refused = 0, granted = 1, notReady = 2 }

    var kind: MessageKind {
        switch self {
        case .summary: .gossipSummary
        case .digest: .gossipDigest
        case .delta: .gossipDelta
        case .heartbeatRequest: .heartbeatRequest
        case .heartbeat: .heartbeat
        case .probeRequest: .probeRequest
        case .probeResult: .probeResult
        case .leaseRequest: .leaseRequest
        case .leaseAnswer: .leaseAnswer
        }
    }

    /// The length of a packet with an empty message, in bytes: header, capability name, message type and trailer.
    static let frame = 12 + 10 + 4 + 12

    /// The length of the packet with this message, in bytes.
    package var size: Int {
        GossipMessage.frame
            + {
                switch self {
                case .summary(let ranges): 4 + ranges.count * RangeSums.size
                case .digest(let ranges, let members): 8 + ranges.count * 8 + members.count * Knowledge.size
                case .delta(let delta):
                    12 + delta.updates.reduce(0) { $0 + $1.size } + delta.wants.count * Knowledge.size
                case .heartbeatRequest: 16
                case .heartbeat: 12
                case .probeRequest: 8
                case .probeResult: 20
                case .leaseRequest(_, _, let flag, _), .leaseAnswer(_, _, let flag, _): 20 + flag.bytes.count
                }
            }()
    }
}

/// The changes in a member's state since a version that the receiver already has.
struct MemberUpdate: Sendable {
    /// The member, and the version of its state after the changes are applied.
    var knowledge: Knowledge
    /// The version on which the changes build; 0 if the update contains the complete state.
    var base: Int32
    var floor: Int32
    var entries: [StateEntry]

    /// The encoded length of an update without entries, in bytes.
    static let size = Knowledge.size + 12
    var size: Int { entries.reduce(MemberUpdate.size) { $0 + $1.size } }
}
