import BINCapture
import BINReplica
import BINWire

/// The states of the chosen nodes, rebuilt from their captured packets.
struct CapturedNodeStates: CollectingSink, Sendable {
    var problems = CaptureProblems()
    private var states: [CapturedState]
    private var routes: PacketRoutes

    init(
        of chosen: [CapturedNode], among nodes: CaptureNodes, in period: ClosedRange<CaptureTime>,
        _ configure: (inout ReplicaConfiguration) -> Void
    ) {
        states = chosen.map { node in
            var rules = nodes.rules(of: node)
            configure(&rules)
            return CapturedState(of: node, in: nodes, rules, period)
        }
        routes = PacketRoutes(nodes)
    }

    /// The memory of all data, in bytes.
    var size: Int { states.reduce(0) { $0 + $1.replica.contacts.reservedBytes + $1.replica.dialogs.bytes } }

    mutating func apply(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        guard let route = routes.route(bytes, header, origin) else { return }
        for index in states.indices { states[index].apply(bytes, header, on: route, at: origin.time) }
    }

    /// Returns the states at the end of their period. They are changed in place, because a copy would double the memory.
    mutating func finished(at time: CaptureTime) -> [CapturedState] {
        for index in states.indices {
            states[index].finish(at: time)
            states[index].problems = problems
        }
        return states
    }

    func data(at time: CaptureTime) -> ClusterData {
        var copy = self
        let states = copy.finished(at: time)
        return ClusterData(
            states.map {
                ClusterData.Node(
                    id: $0.node.id, name: $0.node.name, contacts: $0.replica.contacts, dialogs: $0.replica.dialogs)
            }, counters: states.map(\.replica), at: time)
    }
}
