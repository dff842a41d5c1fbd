package import BINMessages
package import BINWire

/// The records that one node has sent or listed, exactly as it has them. Expired ones are kept, too.
package struct ExactCopy: Sendable {
    package private(set) var replica: Replica
    /// The reason why the first record was not kept.
    package private(set) var loss: ReplicaChange.Reason?
    private var releases = SenderReleases()
    private var changes = ReplicaChanges()

    /// - Parameter release: the release of the node; nil to detect it.
    package init(release: Release?) {
        var rules = ReplicaConfiguration.exact(release ?? .newest)
        // A server has that many labels for the contacts of one AoR.
        rules.contactLimits.contactsPerAoR = 1 << 14
        replica = Replica(rules)
        releases.common = release
    }

    /// Applies a packet of a sync.
    package mutating func apply(_ bytes: RawSpan, _ header: PacketHeader, from node: Int32) {
        let release = releases.release(of: node, bytes, header, looksCloser: true)
        changes.removeAll()
        replica.apply(bytes, header, from: node, release: release, at: ReplicaTime(milliseconds: 0), into: &changes)
        loss = loss ?? changes.loss
    }

    /// Adds a contact or dialog of a list.
    package mutating func insert(_ record: ClusterRecord) {
        changes.removeAll()
        replica.insert(listed: record, from: 0, keepsBucket: true, into: &changes)
        loss = loss ?? changes.loss
    }
}

extension ReplicaConfiguration {
    /// Returns the rules of a copy that keeps each readable record, in whatever order its packets come.
    package static func exact(_ release: Release) -> ReplicaConfiguration {
        var rules = ReplicaConfiguration(release: release, seed: commonSeed)
        rules.hasStrictContacts = true
        rules.keepsDialogTwins = true
        rules.refusesOtherVersions = false
        return rules
    }

    /// With the same seed, the copies of all nodes have their records in the same order.
    private static let commonSeed = UInt64.random(in: 0 ... .max)
}
