public import BINCapture
import BINMessages
public import BINReplica
import BINWire

/// The contacts, dialogs and counters of a cluster at one moment.
public struct ClusterData: Sendable {
    /// The data of one node.
    public struct Node: Sendable {
        public var id: Int32
        /// The node id or, for OpenSIPS 2.1 and 2.2, the address.
        public var name: String
        public var contacts: ContactStore
        public var dialogs: DialogStore
    }

    public var time: CaptureTime
    public var nodes: [Node]
    /// The nodes that may have records which were not observed.
    package var partlySeen: Set<Int32> = []
    /// Replicas that received the counters of all or some nodes.
    private let counters: [Replica]

    init(_ nodes: [Node], counters: [Replica], at time: CaptureTime) {
        self.time = time
        self.nodes = nodes
        self.counters = counters
    }

    /// The number of dialogs in each profile, by name and value.
    public var profiles: [ProfileRecord] {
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
    public var pipes: [PipeRecord] {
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

/// The states of all nodes, rebuilt from their captured packets.
struct CapturedNodeStates: CollectingSink, Sendable {
    var problems = CaptureProblems()
    private var states: [CapturedState]
    private var routes: PacketRoutes

    init(of nodes: CaptureNodes, in period: ClosedRange<CaptureTime>) {
        states = nodes.nodes.map { node in
            CapturedState(of: node, in: nodes, nodes.rules(of: node), period)
        }
        routes = PacketRoutes(nodes)
    }

    /// The memory of all data, in bytes.
    var size: Int { states.reduce(0) { $0 + $1.replica.contacts.reservedBytes + $1.replica.dialogs.bytes } }

    mutating func apply(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        guard let route = routes.route(bytes, header, origin) else { return }
        for index in states.indices { states[index].apply(bytes, header, on: route, at: origin.time) }
    }

    func data(at time: CaptureTime) -> ClusterData {
        let states = states.map { state in
            var state = state
            state.finish(at: time)
            return state
        }
        return ClusterData(
            states.map {
                ClusterData.Node(
                    id: $0.node.id, name: $0.node.name, contacts: $0.replica.contacts, dialogs: $0.replica.dialogs)
            }, counters: states.map(\.replica), at: time)
    }
}
