import BINCapture
import BINWire
import ManagementProtocol
import ServerFacts

/// The latest examinations of one server, oldest first.
struct ExaminedServer: Sendable {
    private(set) var history: [(time: CaptureTime, result: ServerExamination)]

    /// The number of readings that must show a difference.
    static let readings = 3

    init(_ result: ServerExamination, at time: CaptureTime) { history = [(time, result)] }

    var latest: ServerExamination { history[history.count - 1].result }
    var time: CaptureTime { history[history.count - 1].time }
    var start: CaptureTime? { latest.age.map { time.adding(seconds: -Double($0)) } }

    mutating func add(_ result: ServerExamination, at time: CaptureTime) {
        history = history.suffix(Self.readings - 1) + [(time, result)]
    }
}

/// One ``SharedList`` on all servers that have it. Rows that change between readings are no difference.
struct ListComparison: Sendable {
    let data: SharedData
    let list: SharedList
    /// The nodes whose rows are equal.
    private(set) var equal: Set<Int32> = []
    /// Why the rows of the other nodes are not shown to be equal, as phrases after "because".
    private(set) var obstacles: [Int32: String] = [:]
    /// The rows that have stayed different, with their value on each node that has them.
    private(set) var differences: [(row: String, values: [Int32: String])] = []
    /// The latest rows of the compared nodes.
    private(set) var rows: [Int32: [String: String]] = [:]
    private(set) var isFolded = false

    init(_ list: SharedList, of data: SharedData, on servers: [Int32: ExaminedServer], after former: Self?) {
        (self.data, self.list) = (data, list)
        obstacles = servers.compactMapValues { $0.latest.lists[list.name]?.obstacle }
        var readings = servers.mapValues {
            $0.history.compactMap { $0.result.lists[list.name] }.filter { $0.obstacle == nil }
        }
        .filter { [obstacles] in !$1.isEmpty && obstacles[$0] == nil }
        isFolded = readings.values.joined().contains(where: \.isFolded)
        if isFolded { readings = readings.mapValues { $0.map(\.folded) } }
        rows = readings.compactMapValues(\.last?.rows)
        // A slow server is read rarely, so all its readings can be from before a change that the others show.
        let compared = readings.keys.compactMap { servers[$0] }
        let begin = compared.map { $0.history[0].time }.max()
        let overlap = compared.allSatisfy { $0.time >= begin ?? $0.time }
        let obstacle =
            readings.count > 1 ? compare(readings, overlap: overlap, after: former) : "no other server has listed them"
        guard let obstacle else {
            if differences.isEmpty { equal = Set(readings.keys) }
            return
        }
        for node in readings.keys { obstacles[node] = obstacle }
    }

    /// Finds the lasting differences. Returns why the result is open, or nil.
    /// - Parameter overlap: whether the periods of the readings have a moment in common.
    private mutating func compare(_ readings: [Int32: [ListReading]], overlap: Bool, after former: Self?) -> String? {
        let names = Set(rows.values.flatMap(\.keys))
        let mayBeLocal = readings.values.contains { $0.last?.mayBeLocal == true }
        func values(of row: String, age: Int) -> [Int32: String] {
            readings.compactMapValues { $0.dropLast(age).last?.rows[row] }
        }
        let unequal = names.filter { differ(values(of: $0, age: 0), among: readings.count) }
        if mayBeLocal, !unequal.isEmpty || names.isEmpty { return "the servers do not tell which of them are shared" }
        let depth = readings.values.map(\.count).min() ?? 0
        if !unequal.isEmpty, depth < ExaminedServer.readings { return "a difference counts only after five seconds" }
        if !unequal.isEmpty, !overlap {
            // A confirmed difference holds until a reading contradicts it.
            differences = (former?.differences ?? []).filter {
                unequal.contains($0.row) && values(of: $0.row, age: 0) == $0.values
            }
            return differences.isEmpty ? "a slow server has yet to list them again" : nil
        }
        let repeated = unequal.filter { differ(values(of: $0, age: 1), among: readings.count) }
        let lasting = repeated.filter { row in
            (1..<depth).allSatisfy { values(of: row, age: $0) == values(of: row, age: 0) }
        }
        if !isFolded || !list.hasLocalRows && !list.isCount {
            differences = lasting.sorted().map { ($0, values(of: $0, age: 0)) }.filter {
                !list.hasLocalRows || Set($1.values).count > 1
            }
        }
        guard differences.isEmpty, !repeated.isEmpty else { return nil }
        return lasting.isEmpty
            ? "they change all the time" : "some are not on all servers, which is right unless they are shared"
    }

    private func differ(_ values: [Int32: String], among count: Int) -> Bool {
        guard values.count == count else { return !values.isEmpty }
        let counts = values.values.compactMap { Int32($0).map(Int.init) }
        guard list.isCount, let least = counts.min(), let most = counts.max() else {
            return Set(values.values).count > 1
        }
        // A count arrives a moment after its call.
        return most - least > max(1, most / 5)
    }

    /// Compares each list among the servers that share its data in one cluster.
    static func all(
        on servers: [Int32: ExaminedServer], _ reports: [Int32: ServerReport], after former: [ListComparison]
    ) -> [ListComparison] {
        SharedData.all.flatMap { data in
            let sharing = servers.filter { id, _ in
                reports[id].map { report in
                    data.capability.map { report.capabilities[$0] != nil } ?? !report.tags.isEmpty
                } ?? false
            }
            return data.lists.map { list in
                ListComparison(list, of: data, on: sharing, after: former.first { $0.list.name == list.name })
            }
            .filter { !$0.rows.isEmpty || !$0.obstacles.isEmpty }
        }
    }
}
