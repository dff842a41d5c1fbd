import BINCapture
import BINMessages

/// Finds out whether a shared pipe gets more requests than its limit allows (RL-15).
struct PipeLoad: Sendable {
    struct Overload: Sendable {
        var period: Attempts
        var total: Int
        var capacity: Int
        /// Whether, for each node, the others alone fill the pipe.
        var isStarved: Bool
    }

    private struct Report {
        let sender: Int32
        /// The node whose copies count. Copies on other links can arrive in another order.
        var receiver: Int32
        var count: Int32
        var time: CaptureTime
        var changedAt: CaptureTime?
    }

    private var reports: [Report] = []
    /// The latest times between two changes of a count, in seconds. Each is a multiple of the interval.
    private var pauses: [Double] = []
    private var running: Overload?
    /// The latest overload that has lasted.
    private(set) var lasting: Overload?
    /// The median of the pauses, because a single one can be too short after a delay.
    private var interval: Int?

    private static let tailDrop: Int32 = 1
    private static let window: Int32 = 5

    private mutating func note(pause: Double) {
        if pauses.count == 15 { pauses.removeFirst() }
        pauses.append(pause)
        guard pauses.count >= 5 else { return }
        interval = Int(max(1, min(pauses.sorted()[pauses.count / 2], 1e6)).rounded())
    }

    mutating func note(_ pipe: PipeEntry, _ link: NodePair, at time: CaptureTime) {
        guard pipe.algorithm == Self.tailDrop || pipe.algorithm == Self.window, pipe.limit > 0, reports.count < 64
        else { return }
        reports.removeAll { time.seconds(since: $0.time) >= NodeSettings.counterExpiry }
        let index = reports.firstIndex { $0.sender == link.from } ?? reports.count
        if index == reports.count {
            reports.append(Report(sender: link.from, receiver: link.to, count: pipe.counter, time: time))
        }
        var report = reports[index]
        guard report.receiver == link.to else { return }
        if report.count != pipe.counter {
            if let before = report.changedAt { note(pause: time.seconds(since: before)) }
            report.changedAt = time
        }
        (report.count, report.time) = (pipe.counter, time)
        reports[index] = report
        guard let interval = pipe.algorithm == Self.window ? 1 : interval else { return }
        let total = reports.reduce(0) { $0 + Int($1.count) }
        let capacity = Int(pipe.limit) * interval
        guard total > capacity else {
            running = nil
            return
        }
        var period = running?.period
        period.add(time)
        let isStarved = reports.allSatisfy { total - Int($0.count) >= capacity }
        running = period.map { Overload(period: $0, total: total, capacity: capacity, isStarved: isStarved) }
        if period?.duration ?? 0 > max(10, 3 * Double(interval)) { lasting = running }
    }
}
