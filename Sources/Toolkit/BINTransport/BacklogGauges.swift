package import Metrics
import Synchronization

/// The gauges `bin_queue_length` and `bin_lag_seconds` for one peer. They end with this object.
package final class BacklogGauges: Sendable {
    /// The value of the dimension `role`.
    package enum Role: String, Sendable { case sender, listener, table, copy }

    private let length: Gauge
    private let lag: Gauge
    private let estimate = Mutex(LagEstimate())
    private let start = ContinuousClock.now

    package init(_ role: Role, peer: String, factory: any MetricsFactory = MetricsSystem.factory) {
        let dimensions = [("role", role.rawValue), ("peer", peer)]
        length = Gauge(label: "bin_queue_length", dimensions: dimensions, factory: factory)
        lag = Gauge(label: "bin_lag_seconds", dimensions: dimensions, factory: factory)
    }

    deinit {
        length.destroy()
        lag.destroy()
    }

    /// Records a sample of a queue whose elements are numbered.
    /// - Parameters:
    ///   - queued: the number of the last element that has entered the queue.
    ///   - finished: the number of the last element that has left it.
    package func record(queued: UInt64, finished: UInt64) {
        let age = estimate.withLock { $0.lag(queued: queued, finished: finished, at: .now - start) }
        record(length: queued - min(queued, finished), lag: age)
    }

    package func record(length count: UInt64, lag age: Duration) {
        length.record(count)
        lag.record(age / .seconds(1))
    }
}

/// Finds the age of the oldest element in a queue from samples, so that no element needs a time of its own.
struct LagEstimate {
    /// The samples that have seen elements which still wait, oldest first.
    private var samples: [(queued: UInt64, time: Duration)] = []

    private static let limit = 128

    mutating func lag(queued: UInt64, finished: UInt64, at now: Duration) -> Duration {
        if queued > samples.last?.queued ?? 0 { samples.append((queued, now)) }
        samples.removeAll { $0.queued <= finished }
        if samples.count > Self.limit { samples = stride(from: 0, to: samples.count, by: 2).map { samples[$0] } }
        return samples.first.map { now - $0.time } ?? .zero
    }
}
