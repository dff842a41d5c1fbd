import BINGossip
import BINMessages
import Metrics

/// The metrics of a ``GossipNode``. Each has the dimension `cluster`.
final class GossipMetrics: Sendable {
    private let counters: CounterTable
    private let members: [Gauge]
    private let owned: Gauge
    private let writeTime: Timer
    private let slowWrites: Counter

    init(cluster: Int32) {
        counters = CounterTable(cluster: cluster)
        members = ["alive", "suspected", "down", "left"].map {
            Gauge(label: "bin_gossip_members", dimensions: [("cluster", "\(cluster)"), ("status", $0)])
        }
        owned = Gauge(label: "bin_gossip_flags_owned", dimensions: [("cluster", "\(cluster)")])
        writeTime = Timer(label: "bin_gossip_memory_write", dimensions: [("cluster", "\(cluster)")])
        slowWrites = Counter(label: "bin_gossip_slow_writes", dimensions: [("cluster", "\(cluster)")])
    }

    func noteWrite(taking time: Duration, isSlow: Bool) {
        writeTime.recordNanoseconds(time.wholeNanoseconds)
        if isSlow { slowWrites.increment() }
    }

    func note(_ packet: GossipTraffic) {
        let (direction, message) = (packet.isSent ? "sent" : "received", packet.kind.name)
        counters["bin_gossip_packets_\(direction)", "message", message].increment()
        counters["bin_gossip_\(direction)_bytes", "message", message].increment(by: packet.bytes)
    }

    func note(_ refusal: GossipRefusal) {
        counters["bin_gossip_packets_refused", "reason", "\(refusal)"].increment()
    }

    /// - Parameter counts: the numbers of members that are alive, suspected, down and left, in this order.
    func note(members counts: [Int], owned count: Int) {
        for (gauge, count) in zip(members, counts) { gauge.record(count) }
        owned.record(count)
    }
}
