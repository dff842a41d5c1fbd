package import Metrics
import Synchronization

/// The counters that this module reports as metrics.
///
/// Each counter has the dimension `transport`: `tcp`, `tls` or `udp`. For ``acceptsFailed``, it can also be `http`.
/// The dimension `peer` is the target of a sender, and otherwise empty. Counters with reasons also have the dimension `reason`.
public enum TransportMetric: String, Hashable, Sendable, CaseIterable {
    /// The number of connections that were accepted or opened.
    case connectionsOpened = "bin_connections_opened"
    /// Closed connections. Reasons: ``CloseReason``.
    case connectionsClosed = "bin_connections_closed"
    /// Refused connections. Reasons: `total_limit`, `address_limit`, `tls`, and `gone` if the peer had already disconnected.
    case connectionsRefused = "bin_connections_refused"
    /// Failures to accept a connection, for example because of too many open files.
    case acceptsFailed = "bin_accepts_failed"
    /// Failed attempts to connect.
    case connectsFailed = "bin_connects_failed"
    /// Packets delivered to the inbox. An unpacked envelope counts as its packets, but with its own bytes.
    case packetsReceived = "bin_packets_received"
    case bytesReceived = "bin_received_bytes"
    /// Refused packets. Reasons: the code of the `WireError`, and `rate_limit` for datagrams.
    case packetsRefused = "bin_packets_refused"
    /// Pauses in reading from a connection. Reasons: `unread`, `rate_limit`.
    case readsPaused = "bin_reads_paused"
    /// Packets that the operating system accepted.
    case packetsSent = "bin_packets_sent"
    case bytesSent = "bin_sent_bytes"
    /// Queued packets that could not be sent, with the reasons of ``PacketLossReason``. For a listener, `receive_buffer`
    /// counts the datagrams that the kernel has dropped, and `unread` the packets that the consumer has left.
    case packetsLost = "bin_packets_lost"
}

/// The counters of a transport, reported to swift-metrics and readable for status commands.
public final class TransportCounters: Sendable {
    private struct Entry {
        let metric: TransportMetric
        let reason: String?
        let counter: Counter
        var value = 0
    }

    private let transport: String
    private let peer: String
    private let factory: any MetricsFactory
    /// A transport has few counters, so searching them is faster than hashing.
    private let entries = Mutex<[Entry]>([])

    package init(transport: String, peer: String = "", factory: any MetricsFactory = MetricsSystem.factory) {
        self.transport = transport
        self.peer = peer
        self.factory = factory
    }

    /// Returns the value of a counter. Without `reason`, this is the sum over all reasons.
    public func value(_ metric: TransportMetric, reason: String? = nil) -> Int {
        entries.withLock { entries in
            entries.reduce(0) { $1.metric == metric && (reason == nil || $1.reason == reason) ? $0 + $1.value : $0 }
        }
    }

    /// Increases a counter and returns its new value. ``Swift/Int/isWorthALine`` tells whether to log the event.
    @discardableResult
    func add(_ metric: TransportMetric, _ count: Int = 1, reason: String? = nil) -> Int {
        entries.withLock { entries in
            let index = entries.indices.first { entries[$0].metric == metric && entries[$0].reason == reason }
            let place = index ?? entries.count
            if index == nil {
                entries.append(Entry(metric: metric, reason: reason, counter: makeCounter(metric, reason)))
            }
            entries[place].value += count
            entries[place].counter.increment(by: count)
            return entries[place].value
        }
    }

    private func makeCounter(_ metric: TransportMetric, _ reason: String?) -> Counter {
        var dimensions = [("transport", transport), ("peer", peer)]
        if let reason { dimensions.append(("reason", reason)) }
        return Counter(label: metric.rawValue, dimensions: dimensions, factory: factory)
    }
}

/// The reason why a connection ended.
public enum CloseReason: String, Hashable, Sendable {
    case peer
    /// The peer or the network broke the connection.
    case broken
    /// The peer sent bytes that break the framing.
    case framing
    /// The peer sent nothing until the idle timeout.
    case idle
    /// The rest of a packet has not arrived in time.
    case incompletePacket = "incomplete_packet"
    /// The peer read nothing until the write timeout.
    case writeTimeout = "write_timeout"
    case tls
    /// This side closed the connection.
    case shutdown
}

extension Int {
    /// Whether to log the event with this number: true for the 1st, 2nd, 4th, 8th and so on.
    var isWorthALine: Bool { self > 0 && self & (self - 1) == 0 }
}
