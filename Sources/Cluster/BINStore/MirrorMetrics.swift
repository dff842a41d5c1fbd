package import BINReplica
import Metrics

/// The number of records of each kind in a replica.
package struct MirroredCounts: Sendable {
    package let counts: [(name: String, count: Int)]

    package init(_ replica: borrowing Replica) {
        counts = [
            ("contacts", replica.contacts.count), ("dialogs", replica.dialogs.count),
            ("profiles", replica.profiles.count), ("pipes", replica.pipes.count),
        ]
    }
}

/// Reports the status of a mirror as metrics.
package struct MirrorMetrics {
    private let refused = Gauge(label: "bin_mirror_records_refused")
    private let waiting = Gauge(label: "bin_mirror_records_waiting")
    private let isFailing = Gauge(label: "bin_mirror_failing")

    package init() {}

    package func record(_ status: MirrorStatus, _ held: MirroredCounts) {
        refused.record(status.refused)
        waiting.record(status.waiting)
        isFailing.record(status.failure == nil ? 0 : 1)
        for (name, count) in held.counts { Gauge(label: "bin_mirror_held", dimensions: [("kind", name)]).record(count) }
    }
}
