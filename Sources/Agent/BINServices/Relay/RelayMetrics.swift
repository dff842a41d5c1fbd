import BINRelay
import Metrics

/// Reports the status of a relay as metrics.
struct RelayMetrics: Sendable {
    private let contacts = Gauge(label: "bin_relay_contacts")
    /// 1 if the next node can be replaced, otherwise 0.
    private let isReady = Gauge(label: "bin_relay_ready")
    private let isActive = Gauge(label: "bin_relay_active")

    func record(_ status: RelayStatus) {
        contacts.record(status.contacts)
        isReady.record(status.obstacles.isEmpty ? 1 : 0)
        isActive.record(status.isActive ? 1 : 0)
        for node in status.nodes {
            let dimensions = [("node", "\(node.id)")]
            Gauge(label: "bin_relay_packets_waiting", dimensions: dimensions).record(node.waiting)
            Gauge(label: "bin_relay_contacts_refused", dimensions: dimensions).record(node.refused)
            guard let check = node.check else { continue }
            Gauge(label: "bin_relay_node_contacts", dimensions: dimensions).record(check.contacts)
            Gauge(label: "bin_relay_node_missing", dimensions: dimensions).record(check.missing + check.outdated)
        }
    }
}
