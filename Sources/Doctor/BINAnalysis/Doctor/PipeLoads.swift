import BINCapture
import BINMessages

/// Finds shared pipes that get more requests than their limit allows (RL-15).
struct PipeLoads: Sendable {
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

    private struct Load {
        var reports: [Report] = []
        /// The latest times between two changes of a count, in seconds. Each is a multiple of the interval.
        var pauses: [Double] = []
        var running: Overload?
        var lasting: Overload?
        /// The median of the pauses, because a single one can be too short after a delay.
        var interval: Int?

        mutating func note(pause: Double) {
            if pauses.count == 15 { pauses.removeFirst() }
            pauses.append(pause)
            guard pauses.count >= 5 else { return }
            interval = Int(max(1, min(pauses.sorted()[pauses.count / 2], 1e6)).rounded())
        }
    }

    private var loads: [String: Load] = [:]

    private static let tailDrop: Int32 = 1
    private static let window: Int32 = 5

    /// The latest lasting overload of each pipe, by name.
    var overloads: [(name: String, overload: Overload)] {
        loads.compactMap { name, load in load.lasting.map { (name, $0) } }.sorted { $0.name < $1.name }
    }

    mutating func note(_ pipe: PipeEntry, named name: String, _ link: NodePair, at time: CaptureTime) {
        guard pipe.algorithm == Self.tailDrop || pipe.algorithm == Self.window, pipe.limit > 0,
            loads.count < ClusterObserver.limit || loads[name] != nil
        else { return }
        Self.note(pipe, link, at: time, in: &loads[name, default: Load()])
    }

    private static func note(_ pipe: PipeEntry, _ link: NodePair, at time: CaptureTime, in load: inout Load) {
        guard load.reports.count < 64 else { return }
        load.reports.removeAll { time.seconds(since: $0.time) >= NodeSettings.counterExpiry }
        let index = load.reports.firstIndex { $0.sender == link.from } ?? load.reports.count
        if index == load.reports.count {
            load.reports.append(Report(sender: link.from, receiver: link.to, count: pipe.counter, time: time))
        }
        var report = load.reports[index]
        guard report.receiver == link.to else { return }
        if report.count != pipe.counter {
            if let before = report.changedAt { load.note(pause: time.seconds(since: before)) }
            report.changedAt = time
        }
        (report.count, report.time) = (pipe.counter, time)
        load.reports[index] = report
        guard let interval = pipe.algorithm == window ? 1 : load.interval else { return }
        let total = load.reports.reduce(0) { $0 + Int($1.count) }
        let capacity = Int(pipe.limit) * interval
        guard total > capacity else {
            load.running = nil
            return
        }
        var period = load.running?.period
        period.add(time)
        let isStarved = load.reports.allSatisfy { total - Int($0.count) >= capacity }
        load.running = period.map { Overload(period: $0, total: total, capacity: capacity, isStarved: isStarved) }
        if period?.duration ?? 0 > max(10, 3 * Double(interval)) { load.lasting = load.running }
    }
}
