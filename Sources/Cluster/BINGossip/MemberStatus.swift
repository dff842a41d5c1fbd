/// The status of a member (Spec/extensions/gossip.md, members). If nodes report different statuses for the same
/// incarnation, the one with the highest number applies.
@frozen
public enum MemberStatus: Int32, Hashable, Sendable, CaseIterable {
    case alive = 0
    /// The nodes that watch the member get no answer. The member can still contradict the suspicion.
    case suspected = 1
    /// The member did not contradict the suspicion in time. To return, it must use a higher incarnation.
    case down = 2
    /// The member announced that it leaves. To return, it must start a new generation.
    case left = 3
}

/// The incarnation and status of a member as one number. If nodes report different numbers, the highest one applies.
package struct Standing: Hashable, Comparable, Sendable {
    package let raw: Int32

    /// The highest possible incarnation. After it, a node starts a new generation.
    static let maximumIncarnation: Int32 = (1 << 29) - 1

    init(_ status: MemberStatus, incarnation: Int32) {
        raw = incarnation << 2 | status.rawValue
    }

    init(raw: Int32) {
        self.raw = raw
    }

    var incarnation: Int32 { raw >> 2 }
    var status: MemberStatus { MemberStatus(rawValue: raw & 3) ?? .left }

    package static func < (left: Standing, right: Standing) -> Bool { left.raw < right.raw }
}

/// The generation, version and status of a member. Nodes compare these to find outdated records.
package struct Knowledge: Hashable, Sendable {
    var node: Int32
    package var generation: Int32
    package var version: Int32
    package var standing: Standing
    package var status: MemberStatus { standing.status }

    /// The encoded length, in bytes.
    static let size = 20

    /// Whether this contains newer information about a member than `other`.
    func isNewer(than other: Knowledge) -> Bool {
        if generation != other.generation { return generation > other.generation }
        return version > other.version || standing > other.standing
    }
}
