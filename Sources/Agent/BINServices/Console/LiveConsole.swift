package import BINAnalysis
package import BINCapture
import BINCluster
import BINFormats
import BINMember
import BINNode
package import BINQuestions
import BINSources
import Scheduling

/// The present records of a ``LiveConsole``.
package protocol LiveRecords: Sendable {
    var latest: ClusterData { get }
    /// Why they may be wrong, as a phrase after "because"; nil if they are current.
    var staleness: String? { get }
    var progress: ReadingProgress { get }
}

/// Tells how far a long reading has come.
package final class ReadingProgress: Sendable {
    private let latest = SharedValue<String?>(nil)

    package init() {}

    /// A phrase such as `96 MB after 12 s`; nil unless a reading has taken some seconds.
    var text: String? { latest.act { $0 } }

    /// Runs a reading, and reports the progress of a long one that stale records wait for.
    package func watch<Result>(
        of records: any LiveRecords, _ report: @escaping @Sendable (DiagnosisReport) -> Void,
        _ reading: () async throws -> Result
    ) async rethrows -> Result {
        defer { latest.act { $0 = nil } }
        return try await ReadProgress.watch(every: .seconds(3), during: reading) { [latest] text in
            latest.act { $0 = text }
            if records.staleness != nil { report(.remark("reading the records: \(text)")) }
        }
    }
}

/// A live cluster for the console, observed by a ``ClusterDoctor``.
package final class LiveConsole: ConsoleModel {
    package let doctor: ClusterDoctor
    private let records: any LiveRecords
    private let past: ConsolePast
    private let isUnattended: Bool
    private let hosts = HostDirectory()
    private let pastIncidents = SharedValue<[Incident]>([])

    /// - Parameter isUnattended: whether the console runs for good. It then reports less.
    package init(of doctor: ClusterDoctor, _ records: any LiveRecords, _ past: ConsolePast, isUnattended: Bool = false)
    {
        self.doctor = doctor
        self.records = records
        self.past = past
        self.isUnattended = isUnattended
    }

    /// Returns the services that keep the console up to date.
    /// - Parameters:
    ///   - complete: adds to each picture what other hosts know.
    ///   - report: receives findings that appear or end, and what cannot be observed.
    package func jobs(
        completing complete: @escaping @Sendable (inout ClusterPicture, ObservedCluster) -> Void = { _, _ in },
        report: @escaping @Sendable (DiagnosisReport) -> Void
    ) -> [Job] {
        let stream = doctor.events()
        return [
            Job { try await self.observe(complete, report) },
            Job.once { if let stream { await self.reportEvents(stream) } },
            Job.once { if let file = self.past.file { try await self.past.save(to: file) } },
            Job {
                while true {
                    try await Task.wait(for: .seconds(10))
                    self.events.wakeClients()
                }
            },
        ]
    }

    private func observe(
        _ complete: (inout ClusterPicture, ObservedCluster) -> Void, _ report: (DiagnosisReport) -> Void
    ) async throws {
        var watch = FindingWatch()
        var spots = BlindSpotWatch(delay: isUnattended ? 30 : 3)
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
            if let text = records.progress.text, staleness != nil {
                picture.blindSpots.append("the records, because they are being read: \(text)")
            }
            hosts.note(cluster, picture.nodes)
            past.history.act { $0.note(picture) }
            pastIncidents.act { $0.note(picture.findings, at: picture.time) }
            for spot in spots.update(picture.blindSpots, at: picture.time) {
                report(.remark("not checked: \(spot)"))
                events.append("not_checked", [("text", .string("not checked: \(spot)"))], at: .now)
            }
            let undecided = isUnattended ? watch.findings.filter(picture.leavesOpen) : []
            for event in watch.update(undecided + picture.findings, at: picture.time) {
                report(.change(event))
                switch event {
                case .found(let finding): events.append("found", finding, at: picture.time)
                case .over(let finding): events.append("over", finding, at: picture.time)
                }
            }
            try await Task.wait(for: Polling.findings)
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

    package var events: EventLog { past.events }
    package var isLive: Bool { true }
    package var staleness: String? { records.staleness }
    package var incidents: [Incident] { pastIncidents.act { $0 } }
    package var rates: TrafficRates { past.history.act { $0.rates } }
    package var period: ClosedRange<CaptureTime> { past.period }

    package func hostNames() -> [Int32: String] { hosts.names }

    package func picture(at time: CaptureTime?) -> ClusterPicture { past.history.act { $0.picture(at: time) } }

    package func data(at time: CaptureTime?) async throws -> any ConsoleData {
        guard let time else { return records.latest }
        return try await past.data(at: time)
    }

    package func story(of subject: Timeline.Subject) async throws -> ClusterStory { try await past.story(of: subject) }
}

extension EventLog {
    fileprivate func append(_ name: String, _ finding: Finding, at time: CaptureTime) {
        append(name, [("finding", finding.json), ("text", .string("\(name): \(finding.summary)"))], at: time)
    }
}
