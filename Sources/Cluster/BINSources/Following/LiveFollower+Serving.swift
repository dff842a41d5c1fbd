import BINCluster
import BINMember
import BINMessages
package import BINReplica

// Other nodes can sync from the copy of a follower, through a `MemberSource`.

extension LiveFollower {
    package var offeredKinds: [ClusterRecord.Kind] { ClusterRecord.Kind.allCases.filter(offers) }

    func offers(_ kind: ClusterRecord.Kind) -> Bool { reads.act { $0[kind]?.offer != nil } }

    /// Tells the cluster which kinds it may sync from this copy now.
    /// - Parameter reading: the kinds that the member is getting. If it called itself synced, that sync would end.
    func updateOffers(
        of member: inout ClusterMember, _ roster: Roster, reading: Set<ClusterRecord.Kind>, at now: Instant
    ) {
        for kind in offeredKinds {
            let (isCurrent, isReading) = act { ($0.gap(in: [kind]) == nil, $0.isReading(kind)) }
            let holders = roster.servers(of: kind.capability).filter {
                $0.isAlive && $0.capabilities[kind.capability] == true
            }
            let step = reads.act {
                $0[kind]?.offer?.update(
                    isCurrent: isCurrent, hasServer: holders.contains { !$0.isGuest }, hasDonor: !holders.isEmpty,
                    at: now)
            }
            let name = WireName(kind.capability)
            member.setSynced(name, step != .withhold && !isReading && !reading.contains(kind), at: now)
            if step == .seed { member.actions.append(.event(.sync(name, .finished(from: nil, chunks: 0)))) }
        }
    }

    /// Returns all records of a kind for a node that has asked for them; nil while the copy is withheld as stale.
    func chunks(of kind: ClusterRecord.Kind, for node: Int32) -> SyncChunkSource? {
        guard let subject = kind.subject, let history = reads.act({ $0[kind] }), let offer = history.offer else {
            return nil
        }
        let (replica, releases, isCurrent) = act { ($0.replica, $0.releases, $0.gap(in: [kind]) == nil) }
        guard isCurrent || offer.isOffered && offer.isAlone else { return nil }
        // A server that has just started has shown little of its release. It most likely has that of the records.
        let likely = history.origin?.releases.releases.first ?? Release(3, 4, 0)
        let release = releases.safest(for: node, from: max(Release(3, 3, 0), likely))
        guard let chunks = try? ReplicaChunks(of: subject, in: replica, for: release, at: replica.time) else {
            return nil
        }
        return SyncChunkSource(chunks)
    }
}
