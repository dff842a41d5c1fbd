package import BINCapture
package import BINReplica

/// The contacts, dialogs and counters of a cluster at one moment.
package struct ClusterData: Sendable {
    /// The data of one node.
    package struct Node: Sendable {
        package var id: Int32
        /// The node id or, for OpenSIPS 2.1 and 2.2, the address.
        package var name: String
        package var contacts: ContactStore
        package var dialogs: DialogStore
        /// Why the latest sync of a kind is not complete.
        package var losses: [ReplicaChunks.Subject: ReplicaChange.Reason] = [:]

        package init(id: Int32, name: String, contacts: ContactStore, dialogs: DialogStore) {
            (self.id, self.name, self.contacts, self.dialogs) = (id, name, contacts, dialogs)
        }
    }

    package var time: CaptureTime
    package var nodes: [Node]
    /// The nodes that may have records which were not observed.
    package var partlySeen: Set<Int32> = []
    /// Replicas that received the counters of all or some nodes.
    private let counters: [Replica]

    package init(_ nodes: [Node], counters: [Replica] = [], at time: CaptureTime) {
        self.time = time
        self.nodes = nodes
        self.counters = counters
    }

    /// Returns the data of some nodes, in their order.
    package func only(_ ids: [Int32]) -> ClusterData {
        ClusterData(ids.compactMap { id in nodes.first { $0.id == id } }, counters: counters, at: time)
    }

    /// The number of dialogs in each profile, by name and value.
    package var profiles: [ProfileRecord] {
        var joined: [String: ProfileRecord] = [:]
        for record in counters.flatMap({ $0.profiles.records(at: ReplicaTime(time)) }) {
            // A node does not send its counts to itself, so the records of all replicas are joined.
            joined["\(record.profile)\n\(record.value ?? "")", default: record].nodes.merge(
                record.nodes, uniquingKeysWith: max)
        }
        return joined.sorted { $0.key < $1.key }.map { _, record in
            var record = record
            record.total = record.nodes.values.reduce(0, +)
            return record
        }
    }

    /// The rate-limit pipes, ordered by name.
    package var pipes: [PipeRecord] {
        var joined: [String: PipeRecord] = [:]
        for record in counters.flatMap({ $0.pipes.records(at: ReplicaTime(time)) }) {
            joined[record.name, default: record].nodes.merge(record.nodes, uniquingKeysWith: max)
        }
        return joined.sorted { $0.key < $1.key }.map { _, record in
            var record = record
            record.total = record.nodes.values.reduce(0, +)
            return record
        }
    }
}
