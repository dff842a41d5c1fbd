package import BINAnalysis
package import BINCapture
import BINFormats
import BINMessages
import BINNode
import BINQuestions
import BINReplica
import BINReports
import BINSources
import BINStore
import BINTransport
import BINWeb
import BINWire
import ClusterProtocol
import NIOHTTP1
import NIOPosix
import Scheduling

/// A live cluster for the console, observed by a ``ClusterDoctor``.
package final class LiveConsole: ConsoleModel {
    let doctor: ClusterDoctor
    private let history: SharedValue<MemberHistory>
    /// The packets that have left the memory; nil to forget them.
    private let file: HistoryFile?
    package let events: EventLog
    private let records = RecentAnswers<ClusterData>()
    private let isUnattended: Bool
    private let hosts = HostDirectory()
    private let needsCheck = SharedValue(false)
    private let readingStart = SharedValue(TimePoint.now)
    /// How far a long reading has come.
    private let progress = SharedValue<String?>(nil)
    private let pastIncidents = SharedValue<[Incident]>([])

    /// The pause between two looks at the nodes and findings.
    private static let pause = Duration.seconds(1)
    /// The pause between two syncs of all data. Changes arrive at once, so a sync only finds what got lost.
    private static let syncPause = Duration.seconds(600)
    /// The time before a moment whose packets are read to rebuild its data, in nanoseconds. It contains a whole sync.
    private static let rebuiltTime = 2 * syncPause.components.seconds * 1_000_000_000
    /// The thread that answers questions about the past. A long history takes minutes, which would block the threads that all
    /// others share.
    private static let reader = NIOThreadPool.oneThread()

    /// Begins to observe one cluster of a source that does not run yet.
    /// - Parameters:
    ///   - cluster: nil for the first one.
    ///   - release: the release of all nodes; nil to detect it.
    ///   - memory: the maximum number of bytes for the past.
    ///   - file: keeps the packets that leave the memory.
    ///   - isUnattended: whether the console runs for good. It then asks for no long list, and reports less.
    init(
        of source: any ClusterSource, cluster: Int32? = nil, release: Release?, memory: Int, history file: HistoryFile?,
        events: EventLog = EventLog(), isUnattended: Bool = false
    ) {
        var past = MemberHistory(at: source.endpoint, release: release, memory: memory, since: .now)
        past.keepsForgotten = file != nil
        let history = SharedValue(past)
        let keeper = LiveCopies.Keeper { packet, header, address in
            let isWanted = events.isWanted
            let changes = history.act { history in
                history.recordsChanges = isWanted
                history.receive(packet, header, from: address, at: .now)
                return history.takeChanges()
            }
            for change in changes { events.append(change) }
        } anticipate: { packet, header, address in
            history.act { $0.anticipate(packet, header, from: address, at: .now) }
        } data: {
            history.act { $0.data(at: nil, now: .now) }
        }
        (self.history, self.file, self.events, self.isUnattended) = (history, file, events, isUnattended)
        doctor = ClusterDoctor(
            of: cluster ?? source.clusters.first ?? 1, in: source, release: release, isAgent: isUnattended,
            keeper: keeper)
    }

    /// Returns the services that keep the console up to date.
    /// - Parameters:
    ///   - complete: adds to each picture what other hosts know.
    ///   - report: receives findings that appear or end, and what cannot be observed.
    func jobs(
        completing complete: @escaping @Sendable (inout ClusterPicture, ObservedCluster) -> Void = { _, _ in },
        report: @escaping @Sendable (DiagnosisReport) -> Void
    ) -> [Job] {
        let stream = doctor.events()
        return [
            Job { try await self.fetchData(report) }, Job { try await self.observe(complete, report) },
            Job.once { if let stream { await self.reportEvents(stream) } },
            Job.once { if let file = self.file { try await self.save(to: file) } },
            Job {
                while true {
                    try await Task.wait(for: .seconds(10))
                    self.events.wakeClients()
                }
            },
        ]
    }

    /// Lets the data be read again soon. They stay current meanwhile.
    func requestCheck() { needsCheck.act { $0 = true } }

    /// The start of the latest complete reading (AG-20).
    var readAt: TimePoint { readingStart.act { $0 } }

    /// Gets the data of all nodes now, after a gap, when a new node has data, and again at times.
    private func fetchData(_ report: @escaping @Sendable (DiagnosisReport) -> Void) async throws {
        var known: Set<Int32> { Set(latest.nodes.map(\.id)) }
        try await read(report) { try await doctor.look(for: .seconds(1)) }
        var (last, asked) = (TimePoint.now, known)
        while true {
            // Waits five seconds, unless the data must be read again earlier.
            for _ in 0..<10 {
                try await Task.wait(for: .milliseconds(500))
                if doctor.copies.isDue || needsCheck.act({ $0 }), .now - last > doctor.copies.rest { break }
            }
            if doctor.copies.isBehind { continue }
            let donors = [ClusterRecord.Kind.contact, .dialog].flatMap(doctor.donors)
            let running = Set(await doctor.picture.nodes.filter(\.isRunning).map(\.id))
            let holders = running.intersection(donors.compactMap(\.id))
            // A node that stopped is asked again after its return.
            asked.formIntersection(holders)
            var pause = known.isSuperset(of: holders) ? routinePause : LiveCopies.retryPause
            // Without the traffic, only readings show changes. Servers log each sync.
            if staleness != nil, doctor.source.member == nil, !donors.isEmpty {
                pause = donors.contains(where: \.isListed) ? .seconds(10) : routinePause / 10
            }
            if doctor.copies.isDue || needsCheck.act({ $0 }) { pause = .zero }
            guard !asked.isSuperset(of: holders) || .now - last > max(pause, doctor.copies.rest) else { continue }
            needsCheck.act { $0 = false }
            let start = TimePoint.now
            try await read(report, doctor.compareData)
            if doctor.copies.wereAllRead { readingStart.act { $0 = start } }
            (asked, last) = (holders, .now)
        }
    }

    /// The pause between two syncs without a cause. An agent spares a large server: a million phones are read every six hours.
    private var routinePause: Duration {
        let count = isUnattended ? latest.nodes.map(\.contacts.count).max() ?? 0 : 0
        return max(Self.syncPause, .microseconds(21_600) * count)
    }

    /// Runs a reading, and reports the progress of a long one that a stale copy waits for.
    private func read(_ report: @escaping @Sendable (DiagnosisReport) -> Void, _ reading: () async throws -> Void)
        async throws
    {
        defer { progress.act { $0 = nil } }
        try await ReadProgress.watch(every: .seconds(3), during: reading) { [self] text in
            progress.act { $0 = text }
            if staleness != nil { report(.remark("reading the records: \(text)")) }
        }
    }

    private func observe(
        _ complete: (inout ClusterPicture, ObservedCluster) -> Void, _ report: (DiagnosisReport) -> Void
    ) async throws {
        var (watch, spots) = (FindingWatch(), BlindSpotWatch(delay: isUnattended ? 30 : 3))
        var lastReason = staleness
        while true {
            if case let reason = staleness, reason != lastReason {
                let report = EventReport(staleBecause: reason)
                events.append(report.name, report.values + [("text", .string(report.sentence))], at: .now)
                lastReason = reason
            }
            let cluster = doctor.cluster
            var picture = await doctor.picture(of: cluster)
            picture.blindSpots = doctor.blindSpots(of: cluster, beside: picture.findings)
            complete(&picture, cluster)
            if let text = progress.act({ $0 }), staleness != nil {
                picture.blindSpots.append("the records, because they are being read: \(text)")
            }
            hosts.note(cluster, picture.nodes)
            history.act { $0.note(picture) }
            pastIncidents.act { $0.note(picture.findings, at: picture.time) }
            for spot in spots.update(picture.blindSpots, at: picture.time) {
                report(.remark("not checked: \(spot)"))
                events.append("not_checked", [("text", .string("not checked: \(spot)"))], at: .now)
            }
            for event in watch.update(picture.findings, at: picture.time) {
                report(.change(event))
                switch event {
                case .found(let finding): events.append("found", finding, at: picture.time)
                case .over(let finding): events.append("over", finding, at: picture.time)
                }
            }
            try await Task.wait(for: LiveConsole.pause)
        }
    }

    /// Writes the packets that have left the memory.
    private func save(to file: HistoryFile) async throws {
        while true {
            try await Task.wait(for: .seconds(1))
            for packets in history.act({ $0.takeForgotten() }) {
                try await NIOThreadPool.singleton.offload {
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
    package var staleness: String? { doctor.copies.gap?.reason }
    package var incidents: [Incident] { pastIncidents.act { $0 } }
    /// The records at present.
    var latest: ClusterData { history.act { $0.data(at: nil, now: .now) } }
    package var rates: TrafficRates { history.act { $0.rates } }

    package var period: ClosedRange<CaptureTime> {
        let inMemory = history.act { $0.start }
        let start = file?.start.map { min(inMemory, CaptureTime(nanosecondsSinceEpoch: $0)) } ?? inMemory
        return start...max(start, .now)
    }

    package func hostNames() -> [Int32: String] { hosts.names }

    package func picture(at time: CaptureTime?) -> ClusterPicture { history.act { $0.picture(at: time) } }

    package func data(at time: CaptureTime?) async throws -> any ConsoleData {
        guard let time else { return latest }
        guard history.act({ $0.hasRecords(at: time) }) else {
            throw ConsoleProblem(
                .notFound, "the records of that time are not kept: they need more memory than the history has")
        }
        return try await records.answer(at: time) { [history, file] time in
            // Works on a copy, so that the member can go on.
            let copy = history.act { $0 }
            return try await LiveConsole.reader.offload {
                guard let file, time < copy.start else { return copy.data(at: time, now: time) }
                var past = copy.forgottenData()
                let end = time.nanosecondsSinceEpoch
                let start = max(end, .min + LiveConsole.rebuiltTime) - LiveConsole.rebuiltTime
                try file.forEachPart(in: start...end) { past.read($0, to: time) }
                return past.data(at: time)
            }
        }
    }

    package func story(of subject: Timeline.Subject) async throws -> ClusterStory {
        let copy = history.act { $0 }
        return try await LiveConsole.reader.offload { [file] in
            let end = copy.start.nanosecondsSinceEpoch - 1
            return try copy.story(of: subject) { body throws(StoreFailure) in
                try file?.forEachPart(in: .min...end, body)
            }
        }
    }
}

extension EventLog {
    fileprivate func append(_ name: String, _ finding: Finding, at time: CaptureTime) {
        append(name, [("finding", finding.json), ("text", .string("\(name): \(finding.summary)"))], at: time)
    }

    /// Appends a change of a contact or dialog, with the most important fields.
    fileprivate func append(_ change: MemberHistory.Change) {
        let words: (subject: String, verb: String)? =
            switch change.kind {
            case .contactInsert: ("aor", "registers")
            case .contactUpdate: ("aor", "registers again")
            case .contactDelete: ("aor", "leaves")
            case .dialogCreated: ("callid", "begins")
            case .dialogUpdated: ("callid", "continues")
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
