import BINCluster
import BINMessages
package import Metrics
import Synchronization

/// The metrics of a ``ClusterNode``. Each has the dimension `cluster`.
final class NodeMetrics: Sendable {
    /// The number of packets passed to the transport.
    let sent: Counter
    /// The number of packets without a handler for their capability.
    let unhandled: Counter
    let chunksApplied: Counter
    private let cluster: String
    private let counters: CounterTable
    private let up: Gauge
    private let links: Gauge
    private let state = Mutex(State())

    private struct State {
        var roundTrips: [Int32: Timer] = [:]
        var nodesUp = 0
        var linksUp: Set<Int32> = []
    }

    init(cluster: Int32) {
        self.cluster = "\(cluster)"
        counters = CounterTable(cluster: cluster)
        let dimensions = [("cluster", self.cluster)]
        sent = Counter(label: "bin_node_packets_sent", dimensions: dimensions)
        unhandled = Counter(label: "bin_node_packets_unhandled", dimensions: dimensions)
        chunksApplied = Counter(label: "bin_node_sync_chunks_applied", dimensions: dimensions)
        up = Gauge(label: "bin_node_nodes_up", dimensions: dimensions)
        links = Gauge(label: "bin_node_links_up", dimensions: dimensions)
    }

    func received(_ capability: String) -> Counter { counters["bin_node_packets_received", "capability", capability] }

    func refused(_ refusal: Refusal) {
        counters["bin_node_packets_refused", "reason", refusal.reason.rawValue].increment(
            by: 1 + Int(clamping: refusal.unreported))
    }

    /// Updates the numbers of reachable nodes and links, and the round-trip times.
    func noted(_ event: ClusterEvent) {
        switch event {
        case .nodeUp(let node):
            gauge("bin_node_up", of: node).record(1)
            state.withLock { countNodes(&$0, 1) }
        case .nodeDown(let node):
            gauge("bin_node_up", of: node).record(0)
            state.withLock { countNodes(&$0, -1) }
        case .nodeRemoved(let node):
            // Otherwise the node would count as down for ever.
            for label in ["bin_node_up", "bin_node_link_up"] { gauge(label, of: node).destroy() }
        case .linkChanged(let node, let link):
            gauge("bin_node_link_up", of: node).record(link == .up ? 1 : 0)
            state.withLock { state in
                if link == .up { state.linksUp.insert(node) } else { state.linksUp.remove(node) }
                links.record(state.linksUp.count)
            }
        case .pong(let node, _, let roundTrip):
            state.withLock { timer(of: node, &$0).recordNanoseconds(roundTrip.wholeNanoseconds) }
        default: break
        }
    }

    private func gauge(_ label: String, of node: Int32) -> Gauge {
        Gauge(label: label, dimensions: [("cluster", cluster), ("node", "\(node)")])
    }

    private func countNodes(_ state: inout State, _ change: Int) {
        state.nodesUp += change
        up.record(state.nodesUp)
    }

    private func timer(of node: Int32, _ state: inout State) -> Timer {
        if let timer = state.roundTrips[node] { return timer }
        let timer = Timer(label: "bin_node_round_trip", dimensions: [("cluster", cluster), ("node", "\(node)")])
        state.roundTrips[node] = timer
        return timer
    }
}

/// Creates counters on first use. Each has the dimension `cluster` and one more.
package final class CounterTable: Sendable {
    private let cluster: String
    private let counters = Mutex<[String: Counter]>([:])

    package init(cluster: Int32) { self.cluster = "\(cluster)" }

    package subscript(label: String, dimension: String, value: String) -> Counter {
        counters.withLock { counters in
            let key = label + value
            if let counter = counters[key] { return counter }
            let counter = Counter(label: label, dimensions: [("cluster", cluster), (dimension, value)])
            counters[key] = counter
            return counter
        }
    }
}
