import BINCapture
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
    /// The time from the start of the server to the latest reading.
    var run: ClosedRange<CaptureTime>? { start.map { min($0, time)...time } }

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
    /// Whether a server keeps only the rows that it needs, so that there is nothing to compare.
    private(set) var isUnshared = false
    /// The number of rows that agents have found to differ; nil if the differences come from the lists.
    private(set) var agentsCount: Int?
    /// Whether the lists have stayed different, although agents have found the rows equal.
    private(set) var isDisputed = false

    init(_ list: SharedList, of data: SharedData, on servers: [Int32: ExaminedServer], after former: Self?) {
        (self.data, self.list) = (data, list)
        isUnshared = servers.values.contains { $0.latest.lists[list.name]?.isUnshared == true }
        guard !isUnshared else { return }
        compareLists(on: servers, after: former?.agentsCount == nil ? former : nil)
        adoptVerdicts(on: servers)
    }

    private mutating func compareLists(on servers: [Int32: ExaminedServer], after former: Self?) {
        let list = list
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

    /// Prefers what agents have found row by row. They know lifetimes and the latest changes, which lists lack.
    private mutating func adoptVerdicts(on servers: [Int32: ExaminedServer]) {
        let verdicts = servers.compactMapValues { $0.latest.lists[data.lists[0].name]?.verdict }
        let areAllAble = verdicts.values.count { $0.obstacle == nil } == servers.count
        if areAllAble, servers.count > 1 {
            isDisputed = !differences.isEmpty
            differences = []
            equal = []
            obstacles = [:]
        }
        var found: [String: [Int32: String]] = [:]
        for (node, verdict) in verdicts.sorted(by: { $0.key < $1.key }) where !equal.contains(node) {
            let peers = servers.keys.filter { $0 != node && (areAllAble || verdicts[$0] != nil) }.sorted()
            var obstacle = verdict.obstacle
            for peer in peers {
                switch verdict.peers[peer] ?? .open("the agent has yet to compare them with node \(peer)") {
                case .equal: continue
                case .open(let reason): obstacle = obstacle ?? reason
                case .different(let examples, let count):
                    obstacle = "they differ"
                    guard !list.isDetail, differences.isEmpty else { continue }
                    agentsCount = max(agentsCount ?? 0, count)
                    for row in examples {
                        found[row.name, default: [:]].merge([node: row.own, peer: row.other]) { first, _ in first }
                    }
                }
            }
            if obstacle != nil || !peers.isEmpty { obstacles[node] = obstacle }
            if obstacle == nil, !peers.isEmpty, differences.isEmpty { equal.insert(node) }
        }
        guard !found.isEmpty else { return }
        differences = found.sorted { $0.key < $1.key }.map { ($0, $1) }
        rows = Dictionary(found.values.flatMap(\.keys).map { ($0, [:]) }) { first, _ in first }
        isFolded = false
        isDisputed = false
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
        let repeated = unequal.filter { row in
            let (new, old) = (values(of: row, age: 0), values(of: row, age: 1))
            // A row that has changed on each node is being replicated, and was only read at different times.
            let isMoving = list.grows && !isFolded && readings.keys.allSatisfy { new[$0] != old[$0] }
            // The first list of the data judges the rows that a node lacks.
            let isMissing = list.isDetail && list.hasLocalRows && !isFolded && new.count < readings.count
            return differ(old, among: readings.count) && !isMoving && !(isMissing && Set(new.values).count == 1)
        }
        let lasting = repeated.filter { row in
            (1..<depth).allSatisfy { values(of: row, age: $0) == values(of: row, age: 0) }
        }
        if !isFolded || !list.hasLocalRows && !list.isCount {
            differences = lasting.sorted().map { ($0, values(of: $0, age: 0)) }.filter {
                (!list.hasLocalRows || Set($1.values).count > 1)
                    && !(list.form == .hash && $1.values.allSatisfy(ListReading.isCounter(disguised:)))
            }
        }
        guard differences.isEmpty, !repeated.isEmpty else { return nil }
        if list.form == .hash {
            return
                "values differ, which is right only for counters of cache_add; agents with the loopback node tell these apart"
        }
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
            let all = data.lists.map { list in
                ListComparison(list, of: data, on: sharing, after: former.first { $0.list.name == list.name })
            }
            return all.filter { !$0.rows.isEmpty || !$0.obstacles.isEmpty || !$0.equal.isEmpty || $0.isUnshared }
                .filter { !$0.list.isDetail || all[0].differences.isEmpty }
        }
    }
}

extension ObservedCluster {
    /// The capabilities whose lists have stayed different, although agents have found their rows equal.
    package var disputedCapabilities: Set<String> {
        Set(live.lists.filter(\.isDisputed).compactMap(\.data.capability))
    }
}
