package import BINMessages

// Read access to internal state, used by the simulator to check the results of a run.

extension GossipMember {
    /// Returns the shared state of a node by key, as this member knows it; nil if the node is unknown.
    package func state(of node: Int32) -> [[UInt8]: StateEntry]? {
        table.slot(of: node).map { slot in
            Dictionary(table.records[slot].entries.map { ($0.key, $0) }) { first, _ in first }
        }
    }

    /// Returns the version and status of a node, as this member knows them; nil if the node is unknown.
    package func view(of node: Int32) -> Knowledge? { table.slot(of: node).map { table.records[$0].knowledge } }

    /// A checksum of all known versions and statuses. Members with the same knowledge have the same sum.
    package var knowledgeSum: UInt64 { table.total }
    package var memberCount: Int { table.count }
    /// The number of members that are alive or suspected.
    package var presentCount: Int { table.presentCount }
    package var ownVersion: Int32 { own.version }
    /// Whether this node is ready to vote on all flags that list it as a voter.
    package var votesOnAll: Bool {
        flags.allSatisfy { flag in
            flag.isReady || !flag.isVoter || !flag.configuration.electors.contains(flag.node)
        }
    }

    /// Adds other members with their complete state. Large simulations use this to begin without a long exchange.
    package mutating func know(_ others: [GossipMember], at now: Instant) {
        self.now = now
        table.reserve(others.count)
        for other in others where other.configuration.node != configuration.node {
            var record = other.own
            record.since = now.nanoseconds
            table.insert(record)
        }
        _ = table.takeChanges()
        hasJoined = true
        membersChanged = false
    }
}
