import BINMember
package import BINMessages
package import BINReplica
package import ClusterProtocol

/// A follower without records, for a program that keeps those of each node by itself. It tells when to read them again.
package final class SyncSchedule: LinkObserver {
    private static let kinds: [ClusterRecord.Kind] = [.contact, .dialog]

    private let follower = LiveFollower(Follower(release: nil, seed: 0))
    private let roster = SharedValue(Roster())

    package init() { follower.act { $0.follow(Self.kinds) } }

    /// Why the records may be stale; nil if they are current.
    package var gap: ClusterGap? { follower.act { $0.gap(in: Self.kinds) } }

    /// Whether a read would make the records current.
    package var isDue: Bool {
        follower.tick()
        return follower.act { !$0.due.isEmpty }
    }

    package func note(_ gap: ClusterGap) { follower.act { $0.note(gap) } }

    /// Runs a read of all records.
    /// - Parameter body: returns why the read is incomplete; nil if it is complete.
    package func read(_ body: () async throws -> ClusterGap?) async rethrows {
        follower.act { for kind in Self.kinds { $0.beginReading(kind) } }
        let failure = try await body()
        follower.tick()
        follower.act {
            // A routine read that fails leaves current records as they are.
            for kind in Self.kinds { $0.endReading(kind, failure: failure) }
        }
    }

    package func tick(_ member: inout ClusterMember, at now: Instant) {
        let gap = roster.act { roster in
            roster.update(from: member)
            // The records of a server that has not synced are what it has.
            return roster.obstacle(to: .contact, needsDonor: false)
        }
        if let gap { note(gap) }
        follower.tick()
    }

    package func noteBreak(of node: Int32) {
        guard roster.act({ $0.peers.contains { $0.id == node && $0.isServer } }) else { return }
        note(ClusterGap("the link with node \(node) was interrupted", node: node))
    }
}
