public import BINMessages
package import BINReplica

/// The state of a ``Relay``, and whether the next node can be replaced.
public struct RelayStatus: Hashable, Sendable {
    public struct Node: Hashable, Sendable {
        public var id: Int32
        public var release: Release
        package var isReachable: Bool
        /// Whether the node has all contacts and dialogs, as far as it knows.
        package var isSynced: Bool
        /// The result of the last comparison; nil if the node was not compared since it became reachable.
        public var check: RelayCheck?
        /// The number of packets and contacts that wait to be sent to the node.
        package var waiting: Int
        /// The number of records that the release of the node cannot represent.
        public var refused: Int
    }

    /// The number of registered contacts.
    public var contacts: Int
    public var dialogs: Int
    /// Whether this relay translates. Of several relays, only one does.
    package var isActive: Bool
    public var nodes: [Node]
    /// The reasons to wait before the next node is replaced; empty if it can be replaced now.
    package var obstacles: [Obstacle]
    /// Why the records of the relay may be stale; nil if it has heard everything since it read them.
    package var gap: ClusterGap?

    /// A reason to wait before the next node is replaced.
    package enum Obstacle: Hashable, Sendable {
        /// The relay has not read the contacts of all nodes yet.
        case incomplete
        /// Another relay translates. Only that one compares servers that return.
        case passive
        /// The node sends packets to the relay, which refuses them because it does not know the node.
        case stranger(Int32)
        case down(Int32)
        /// The node does not have the contacts or dialogs of the others yet.
        case notSynced(Int32)
        case notChecked(Int32)
        /// The node does not send its contacts to the relay.
        case unreadable(Int32)
        /// The branch flags of servers contradict the known order. Contacts with flags are not translated.
        case contradictedFlags
        /// The relay is sending contacts that the node lacks.
        case repairing(Int32, RelayCheck)
        /// The node does not read fast enough.
        case waiting(Int32, packets: Int)
        /// These branch flags have no known bit, so contacts with them cannot be translated.
        case unknownFlags([String])
        /// Contacts of releases up to 3.5 have flags whose names are unknown.
        case unnamedFlags
    }
}

extension RelayStatus.Obstacle: CustomStringConvertible {
    package var description: String {
        switch self {
        case .incomplete: "the relay has not read the present contacts and dialogs of the nodes yet"
        case .passive: "another relay translates: ask that one"
        case .stranger(let node): "node \(node) is unknown to the relay: name it with --from or in the file"
        case .down(let node): "node \(node) is not reachable"
        case .notSynced(let node): "node \(node) does not have all contacts and dialogs yet"
        case .unreadable(let node):
            "node \(node) does not send its contacts to the relay: see whether its clusterer_list shows the relay as Up"
        case .contradictedFlags:
            "the order of the branch flags is wrong, so contacts with flags are not translated. Correct it and restart the relay"
        case .notChecked(let node): "the contacts of node \(node) are not compared yet"
        case .repairing(let node, let check):
            "node \(node) lacked \(check.missing + check.outdated) contacts, which are being sent"
        case .waiting(let node, let packets): "\(packets) packets wait for node \(node)"
        case .unknownFlags(let names):
            "the bits of these branch flags are unknown: \(names.joined(separator: ", ")). Name all flags in their order"
        case .unnamedFlags: "the names of some branch flags are unknown. Name all flags in their order"
        }
    }
}
