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
        /// The node whose copies count. Copies on other links can arrive in another order.
        var receiver: Int32
        var count: Int32
        var time: CaptureTime
        var changedAt: CaptureTime?
    }

    private struct Load {
        var reports: [Int32: Report] = [:]
        /// The latest times between two changes of a count, in seconds. Each is a multiple of the interval.
        var pauses: [Double] = []
        var running: Overload?
        var lasting: Overload?

        /// The median, because a single pause can be too short after a delay.
        var interval: Int? {
            pauses.count < 5 ? nil : max(1, Int(min(pauses.sorted()[pauses.count / 2], 1e6).rounded()))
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
        guard [Self.tailDrop, Self.window].contains(pipe.algorithm), pipe.limit > 0,
            loads[name].map({ $0.reports.count < 64 }) ?? (loads.count < ClusterObserver.limit)
        else { return }
        var load = loads.removeValue(forKey: name) ?? Load()
        defer { loads[name] = load }
        load.reports = load.reports.filter { time.seconds(since: $0.value.time) < NodeSettings.counterExpiry }
        var report = load.reports[link.from] ?? Report(receiver: link.to, count: pipe.counter, time: time)
        guard report.receiver == link.to else { return }
        if report.count != pipe.counter {
            if let before = report.changedAt { load.pauses = load.pauses.suffix(14) + [time.seconds(since: before)] }
            report.changedAt = time
        }
        (report.count, report.time) = (pipe.counter, time)
        load.reports[link.from] = report
        guard let interval = pipe.algorithm == Self.window ? 1 : load.interval else { return }
        let counts = load.reports.values.map { Int($0.count) }
        let (total, capacity) = (counts.reduce(0, +), Int(pipe.limit) * interval)
        guard total > capacity else {
            load.running = nil
            return
        }
        var period = load.running?.period
        period.add(time)
        load.running = period.map {
            Overload(
                period: $0, total: total, capacity: capacity, isStarved: counts.allSatisfy { total - $0 >= capacity })
        }
        if period?.duration ?? 0 > max(10, 3 * Double(interval)) { load.lasting = load.running }
    }
}
