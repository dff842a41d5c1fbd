import BINAnalysis
import BINCapture
import BINMember
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import Scheduling

/// The records of all nodes of a cluster, for a console without an agent. Their history keeps them.
final class SyncedCopies: LiveRecords {
    let doctor: ClusterDoctor
    private let past: ConsolePast
    let progress = ReadingProgress()

    /// The pause between two syncs of all data. Changes arrive at once, so a sync only finds what got lost.
    static let syncPause = Duration.seconds(600)

    /// Begins to observe the first cluster of a source that does not run yet.
    init(of source: any ClusterSource, release: Release?, in past: ConsolePast) {
        let keeper = LiveCopies.Keeper(take: past.record) { packet, header, address in
            past.history.act { $0.anticipate(packet, header, from: address, at: .now) }
        } data: {
            past.history.act { $0.data(at: nil, now: .now) }
        }
        self.past = past
        doctor = ClusterDoctor(of: source.clusters.first ?? 1, in: source, release: release, keeper: keeper)
    }

    var latest: ClusterData { past.history.act { $0.data(at: nil, now: .now) } }
    var staleness: String? { doctor.copies.gap?.reason }

    /// Gets the data of all nodes now, after a gap, when a new node has data, and again at times.
    func run(_ report: @escaping @Sendable (DiagnosisReport) -> Void) async throws {
        var known: Set<Int32> { Set(latest.nodes.map(\.id)) }
        try await progress.watch(of: self, report) { try await doctor.look(for: .seconds(1)) }
        var last = TimePoint.now
        var asked = known
        while true {
            // Waits five seconds, unless the data must be read again earlier.
            for _ in 0..<10 {
                try await Task.wait(for: .milliseconds(500))
                if doctor.copies.isDue, .now - last > doctor.copies.rest { break }
            }
            if doctor.copies.isBehind { continue }
            let donors = LiveCopies.kinds.flatMap(doctor.donors)
            let running = Set(await doctor.picture.nodes.filter(\.isRunning).map(\.id))
            let holders = running.intersection(donors.compactMap(\.id))
            // A node that stopped is asked again after its return.
            asked.formIntersection(holders)
            var pause = known.isSuperset(of: holders) ? Self.syncPause : LiveCopies.retryPause
            // Without the traffic, only readings show changes.
            if staleness != nil, doctor.source.member == nil, !donors.isEmpty { pause = .seconds(10) }
            if doctor.copies.isDue { pause = .zero }
            guard !asked.isSuperset(of: holders) || .now - last > max(pause, doctor.copies.rest) else { continue }
            try await progress.watch(of: self, report, doctor.compareData)
            asked = holders
            last = .now
        }
    }
}
