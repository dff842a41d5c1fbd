import BINFailover
import BINMessages
import Metrics

/// The metrics of a ``FailoverNode``. Each has the dimension `cluster`.
struct FailoverMetrics {
    private struct Tag {
        var isOwned: Gauge
        var isActive: Gauge
        var fences: Gauge
    }

    private let cluster: (String, String)
    private let answerTime: Timer
    private let isReady: Gauge
    private let tags: [Tag]

    init(_ cluster: Int32, _ tags: [WireName]) {
        let cluster = ("cluster", "\(cluster)")
        self.cluster = cluster
        answerTime = Timer(label: "bin_failover_server_answer", dimensions: [cluster])
        isReady = Gauge(label: "bin_failover_server_ready", dimensions: [cluster])
        self.tags = tags.map { tag in
            let dimensions = [cluster, ("tag", "\(tag)")]
            return Tag(
                isOwned: Gauge(label: "bin_failover_tag_owned", dimensions: dimensions),
                isActive: Gauge(label: "bin_failover_tag_active", dimensions: dimensions),
                fences: Gauge(label: "bin_failover_fences_unconfirmed", dimensions: dimensions))
        }
    }

    func noteAnswer(after nanoseconds: Int64) { answerTime.recordNanoseconds(nanoseconds) }

    func noteSetback(of tag: WireName, wasOwner: Bool) {
        let label = wasOwner ? "bin_failover_leases_expired" : "bin_failover_candidacies_failed"
        Counter(label: label, dimensions: [cluster, ("tag", "\(tag)")]).increment()
    }

    func noteTrunks(of tag: WireName, areFaulty: Bool) {
        Gauge(label: "bin_failover_trunks_faulty", dimensions: [cluster, ("tag", "\(tag)")]).record(areFaulty ? 1 : 0)
    }

    func record(_ keeper: TagKeeper) {
        isReady.record(keeper.readiness == .ready ? 1 : 0)
        for (gauges, tag) in zip(tags, keeper.tags) {
            gauges.isOwned.record(tag.lease == nil ? 0 : 1)
            gauges.isActive.record(tag.isActive == true ? 1 : 0)
            gauges.fences.record(tag.fences ?? 0)
        }
    }
}
