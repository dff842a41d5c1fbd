import BINWire
import NIOCore

/// The unread batches of an inbox. Hosts take turns, so that each waits for at most one batch of every other host.
struct UnreadBatches {
    /// The first batch of all, if it has arrived alone. A consumer that keeps up thus needs no queue per host.
    private var first: InboundPackets?
    private var batches: [IPAddress: CircularBuffer<InboundPackets>] = [:]
    /// The hosts with unread batches, in the order of their turns.
    private var turns = CircularBuffer<IPAddress>()

    /// The number of packets whose senders will not repeat them.
    var unacknowledgedPackets: Int {
        (Array(batches.values.joined()) + (first.map { [$0] } ?? [])).reduce(0) { sum, batch in
            sum + (batch.receipt?.stream.isAcknowledged == true ? 0 : batch.receipt?.numbers.count ?? batch.count)
        }
    }

    mutating func append(_ batch: InboundPackets) {
        if case nil = first, turns.isEmpty { return first = batch }
        let host = batch.host
        if batches[host] == nil { turns.append(host) }
        batches[host, default: CircularBuffer()].append(batch)
    }

    mutating func popFirst() -> InboundPackets? {
        if let batch = first.take() { return batch }
        guard let host = turns.popFirst() else { return nil }
        let batch = batches[host]?.popFirst()
        if batches[host]?.isEmpty == true { batches[host] = nil } else { turns.append(host) }
        return batch
    }
}
