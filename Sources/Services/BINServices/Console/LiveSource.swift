package import BINAnalysis
package import BINCapture
import BINFormats
import BINMessages
import BINNode
package import BINQuestions
import BINReplica
import BINReports
import BINSources
package import BINStore
import BINWeb
import BINWire
import ClusterProtocol
import NIOPosix

/// A live cluster for the console, observed by a ``ClusterDoctor``.
package final class LiveSource: ConsoleSource {
    private let doctor: ClusterDoctor
    private let history: SharedValue<MemberHistory>
    /// The packets that have left the memory; nil to forget them.
    private let file: HistoryFile?
    package let events: EventLog
    private let schedule: SyncSchedule
    private let records = RecentAnswers<ClusterData>()
    private let hosts = HostDirectory()

    /// The pause between two looks at the nodes and findings.
    private static let pause = Duration.seconds(1)
    /// The pause between two syncs of all data. Changes arrive at once, so a sync only finds what got lost.
    private static let syncPause = Duration.seconds(600)
    /// The time before a moment whose packets are read to rebuild its data, in nanoseconds. It contains a whole sync.
    private static let rebuiltTime = 2 * syncPause.components.seconds * 1_000_000_000
    /// The thread that answers questions about the past. A long history takes minutes, which would block the threads that all
    /// others share.
    private static let reader = {
        let pool = NIOThreadPool(numberOfThreads: 1)
        pool.start()
        return pool
    }()
    /// The pause before another sync if a node did not send its data.
    private static let retryPause = Duration.seconds(60)

    /// - Parameters:
    ///   - configuration: its member joins the cluster without data of its own.
    ///   - memory: the maximum number of bytes for the past.
    ///   - file: keeps the packets that leave the memory.
    /// - Throws: see ``BINNode/ClusterNode/init(_:handlers:others:)``.
    package init(
        _ configuration: ClusterDoctor.Configuration, memory: Int = 1 << 30, history file: HistoryFile? = nil
    ) throws {
        var configuration = configuration
        var past = MemberHistory(
            at: configuration.address, release: configuration.release, memory: memory, since: .now)
        past.keepsForgotten = file != nil
        let history = SharedValue(past)
        let events = EventLog()
        configuration.readsSingleNode = true
        let receiver: PassiveLook.Receiver = { packet, header, source in
            let isWanted = events.isWanted
            let changes = history.act { history in
                history.recordsChanges = isWanted
                history.receive(packet, header, from: source, at: .now)
                return history.takeChanges()
            }
            for change in changes { events.append(change) }
        }
        configuration.member?.observePacket = receiver
        schedule = configuration.schedule
        configuration.member?.report(to: schedule)
        configuration.receiver = receiver
        self.history = history
        self.file = file
        self.events = events
        doctor = try ClusterDoctor(configuration)
    }

    /// Observes the cluster until the task is cancelled.
    /// - Parameter report: called when a part of the cluster cannot be observed, with a phrase after "not checked".
    /// - Throws: ``BINNode/SessionError``.
    package func run(report: @escaping @Sendable (String) -> Void = { _ in }) async throws {
        try await doctor.run { [self] in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await self.fetchData(report) }
                group.addTask { try await self.observe() }
                if let stream = doctor.events() { group.addTask { await self.reportEvents(stream) } }
                if let file = self.file { group.addTask { try await self.save(to: file) } }
                group.addTask {
                    while true {
                        try await Task.sleep(for: .seconds(10))
                        self.events.wakeClients()
                    }
                }
                try await group.next()
                group.cancelAll()
            }
        }
    }

    /// Gets the data of all nodes now, after a gap, when a new node has data, and again at times.
    private func fetchData(_ report: (String) -> Void) async throws {
        var cost = try await ContinuousClock().measure { try await doctor.look(for: .seconds(1)) }
        var reported: Set<String> = []
        var last = ContinuousClock.now
        /// The nodes that had data at the latest sync.
        var asked = doctor.passive == nil ? [] : Set(history.act { $0.data(at: nil, now: .now) }.nodes.map(\.id))
        while true {
            // Waits five seconds, unless a member must read again earlier.
            for _ in 0..<10 {
                try await Task.sleep(for: .milliseconds(500))
                if doctor.passive == nil, schedule.isDue { break }
            }
            let cluster = doctor.cluster
            let spots = doctor.blindSpots(of: cluster, beside: cluster.findings())
            for spot in spots where !reported.contains(spot) {
                report(spot)
                events.append("not_checked", [("text", .string("not checked: \(spot)"))], at: .now)
            }
            reported = Set(spots)
            let known = Set(history.act { $0.data(at: nil, now: .now) }.nodes.map(\.id))
            let running = await doctor.picture.nodes.filter { node in
                node.isRunning && node.capabilities.contains { ClusterDoctor.capabilities.contains($0.key) && $0.value }
            }
            let holders = Set(running.map(\.id))
            // A node that stopped is asked again after its return.
            asked.formIntersection(holders)
            var pause = known.isSuperset(of: holders) ? LiveSource.syncPause : LiveSource.retryPause
            // Without the traffic, only lists show changes. They may take a twentieth of the server's time.
            if doctor.passive != nil {
                pause = max(schedule.gap == nil ? pause : .seconds(10), cost * 20)
            } else if schedule.isDue {
                pause = .zero
            }
            guard !asked.isSuperset(of: holders) || .now - last > pause else { continue }
            cost = try await ContinuousClock().measure { try await doctor.compareData() }
            asked = holders
            last = .now
        }
    }

    private func observe() async throws {
        var watch = FindingWatch()
        var (gapCount, lastReason) = (0, staleness)
        while true {
            if let passive = doctor.passive, passive.gapCount != gapCount {
                let reason =
                    passive.gapCount == nil
                    ? "no traffic shows the changes between two lists" : "the capture has lost frames"
                schedule.note(ClusterGap(reason))
                gapCount = passive.gapCount ?? gapCount
            }
            if case let reason = staleness, reason != lastReason {
                let report = EventReport(staleBecause: reason)
                events.append(report.name, report.values + [("text", .string(report.sentence))], at: .now)
                lastReason = reason
            }
            let picture = await doctor.picture
            hosts.note(doctor.cluster, picture.nodes)
            history.act { $0.note(picture) }
            for event in watch.update(picture.findings, at: picture.time) {
                switch event {
                case .found(let finding): events.append("found", finding, "found: ", at: picture.time)
                case .over(let finding): events.append("over", finding, "over: ", at: picture.time)
                }
            }
            try await Task.sleep(for: LiveSource.pause)
        }
    }

    /// Writes the packets that have left the memory.
    private func save(to file: HistoryFile) async throws {
        while true {
            try await Task.sleep(for: .seconds(1))
            for packets in history.act({ $0.takeForgotten() }) {
                try await NIOThreadPool.singleton.runIfActive {
                    try file.append(packets.bytes, from: packets.start.nanosecondsSinceEpoch)
                }
            }
        }
    }

    private func reportEvents(_ stream: AsyncStream<NodeEvent>) async {
        for await event in stream {
            // The steps between up and down change several times a second.
            if case .linkChanged(_, let state) = event.event, state != .up, state != .down { continue }
            guard let report = event.event.report else { continue }
            events.append(report.name, report.values + [("text", .string(report.sentence))], at: .now)
        }
    }

    // MARK: State

    package var isLive: Bool { true }
    package var staleness: String? { schedule.gap?.reason }
    package var rates: TrafficRates { history.act { $0.rates } }

    package var period: ClosedRange<CaptureTime> {
        let inMemory = history.act { $0.start }
        let start = file?.start.map { min(inMemory, CaptureTime(nanosecondsSinceEpoch: $0)) } ?? inMemory
        return start...max(start, .now)
    }

    package func hostNames() -> [Int32: String] { hosts.names }

    package func picture(at time: CaptureTime?) async throws -> ClusterPicture { history.act { $0.picture(at: time) } }

    package func data(at time: CaptureTime?) async throws -> any ConsoleData {
        guard let time else { return history.act { $0.data(at: nil, now: .now) } }
        return try await records.answer(at: time) { [history, file] time in
            // Works on a copy, so that the member can go on.
            let copy = history.act { $0 }
            return try await LiveSource.reader.runIfActive {
                guard let file, time < copy.start else { return copy.data(at: time, now: time) }
                var past = copy.forgottenData()
                let end = time.nanosecondsSinceEpoch
                let start = max(end, .min + LiveSource.rebuiltTime) - LiveSource.rebuiltTime
                try file.forEachPart(in: start...end) { past.read($0, to: time) }
                return past.data(at: time)
            }
        }
    }

    package func story(of subject: Timeline.Subject) async throws -> ClusterStory {
        let copy = history.act { $0 }
        return try await LiveSource.reader.runIfActive { [file] in
            let end = copy.start.nanosecondsSinceEpoch - 1
            return try copy.story(of: subject) { body throws(StoreFailure) in
                try file?.forEachPart(in: .min...end, body)
            }
        }
    }
}

extension EventLog {
    fileprivate func append(_ name: String, _ finding: Finding, _ prefix: String, at time: CaptureTime) {
        append(name, [("finding", finding.json), ("text", .string(prefix + finding.summary))], at: time)
    }

    /// Appends a change of a contact or dialog, with the most important fields.
    fileprivate func append(_ change: MemberHistory.Change) {
        let words: (subject: String, verb: String)? =
            switch change.kind {
            case .contactInsert: ("aor", "registers")
            case .contactUpdate: ("aor", "registers again")
            case .contactDelete: ("aor", "leaves")
            case .dialogCreated: ("callid", "begins")
            case .dialogUpdated: ("callid", "goes on")
            case .dialogDeleted: ("callid", "ends")
            default: nil
            }
        guard let words else { return }
        let record = ListedRecord(bytes: change.bytes, fields: change.fields)
        var values: [(name: String, value: JSONValue)] = [("node", .of(change.node))]
        let known = Set(change.fields.map(\.name.description))
        for name in ["aor", "contact", "callid", "expires", "fromUri", "toUri", "state"] where known.contains(name) {
            values.append((name, record.json(of: name)))
        }
        values.append(("text", .string("\(record.cell(words.subject)) \(words.verb) on node \(change.node)")))
        append(change.kind.name, values, at: change.time)
    }
}
