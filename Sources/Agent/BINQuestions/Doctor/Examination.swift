import BINAnalysis
import BINManagement
import BINMember
package import BINMessages
package import BINSources
import Scheduling

/// The diagnosis of all clusters that a source shows.
package struct Examination: Sendable {
    private let source: any ClusterSource
    private let release: Release?
    private let guest: Diagnosis.Guest?
    private let files: ServerFiles
    /// One for each live cluster.
    private let doctors: [ClusterDoctor]

    /// Begins to observe a source that does not run yet.
    /// - Parameter release: the release of all nodes; nil to detect it.
    package init(
        of source: any ClusterSource, release: Release?, ignoring guest: Diagnosis.Guest?,
        with files: ServerFiles = ServerFiles()
    ) {
        (self.source, self.release, self.guest, self.files) = (source, release, guest, files)
        doctors = (source.isLive ? source.clusters : []).map { ClusterDoctor(of: $0, in: source, release: release) }
    }

    /// Looks at a running source for a time, or at all of a capture.
    /// - Parameter waiting: if set, the look lasts until failed links were tried again. It gets the seconds that may remain.
    /// - Returns: no diagnosis if a capture has neither a packet of a cluster nor a connection that fails.
    package func look(for duration: Duration, waiting: (@Sendable (Int) -> Void)? = nil) async throws -> [Diagnosis] {
        guard source.isLive else {
            let observer = try await source.traffic(into: ClusterObserver(release: release))
            let result = observer.observations().map { Diagnosis($0, ignoring: guest, with: files) }
            return result.map { observer.cluster() == nil && $0.findings.isEmpty ? [] : [$0] } ?? []
        }
        let start = TimePoint.now
        _ = try await doctors.concurrentMap { try await $0.look(for: duration) }
        for doctor in doctors { if let waiting { try await doctor.awaitAttempts(since: start, progress: waiting) } }
        var results = diagnoses
        let needed = Int(LocalLinks.silenceLimit) + 5
        for index in results.indices where source.member == nil && duration < .seconds(needed) {
            results[index].blindSpots.append("silent nodes, which show only after \(needed) seconds")
        }
        return results
    }

    /// Compares the data of the nodes again.
    package func compareData() async throws { _ = try await doctors.concurrentMap { try await $0.compareData() } }

    /// The present state of each live cluster.
    package var diagnoses: [Diagnosis] {
        doctors.map { doctor in
            var result = Diagnosis(doctor.cluster, ignoring: guest, with: files)
            result.blindSpots = doctor.blindSpots(of: result.cluster, beside: result.findings)
            guard doctors.count > 1 else { return result }
            result.blindSpots = result.blindSpots.map { "in cluster \(doctor.id), \($0)" }
            for index in result.findings.indices { result.findings[index].place.cluster = doctor.id }
            for index in result.verdict.entries.indices { result.verdict.entries[index].place.cluster = doctor.id }
            return result
        }
    }

    /// Whether a cluster shows nothing at present, because no server answers.
    package var isBlind: Bool { source.member == nil && doctors.contains { $0.cluster.live.servers.isEmpty } }

    /// The servers that do not answer at present.
    package var silentServers: Set<Int32> { Set(doctors.flatMap(\.silent.keys)) }

    /// The failures of management interfaces whose node is unknown, so that no finding can name it.
    package var unidentified: [String] { doctors.first?.evidence.state.act { $0.unidentified } ?? [] }

    /// Why the cluster could not be joined, and which management interfaces do not answer, as sentences.
    package var failures: [String] {
        doctors.flatMap { doctor in
            let isObserved = !doctor.cluster.live.servers.isEmpty
            return
                (doctor.joinFailure.map { ["\($0)\(isObserved ? ". The findings come from --mi alone" : "")"] } ?? [])
                + doctor.silent.sorted { $0.key < $1.key }.map {
                    "cannot read the management interface of node \($0): \($1)"
                }
        }
    }
}
