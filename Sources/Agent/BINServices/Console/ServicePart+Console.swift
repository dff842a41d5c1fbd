import BINAnalysis
package import BINMessages
import BINQuestions
package import BINSources
package import BINStore

/// The settings of a console that shows a source.
package struct ConsoleOptions: Sendable {
    /// The release of all nodes; nil to detect it.
    package var release: Release?
    /// The names of the files of a capture, for messages.
    package var files: [String] = []
    /// The maximum number of bytes for the past of a live cluster.
    package var memory = 1 << 30
    /// The SQLite file for the past that no longer fits into the memory.
    package var history: String?

    package init() {}
}

extension ServicePart {
    /// Shows a cluster in the browser. A capture is read at once. A live source is a part of its own.
    /// - Parameter complain: receives sentences about what cannot be observed.
    package static func console(
        of source: any ClusterSource, _ options: ConsoleOptions,
        complain: @escaping @Sendable (String) -> Void
    ) async throws -> ServicePart {
        guard source.isLive else {
            let reader = try await source.traffic(into: CapturedCluster.Reader(release: options.release))
            return console(CaptureConsole(try CapturedCluster(reader, of: options.files)))
        }
        for other in source.clusters.dropFirst() { complain("not checked: cluster \(other); --cluster chooses it") }
        // Each part of the file has about 1 MB.
        let file = try options.history.map { try HistoryFile(path: $0, limit: 10_000) }
        let past = ConsolePast(at: source.endpoint, release: options.release, memory: options.memory, file: file)
        let copies = SyncedCopies(of: source, release: options.release, in: past)
        let live = LiveConsole(of: copies.doctor, copies, past)
        let report: @Sendable (DiagnosisReport) -> Void = { if case .remark(let sentence) = $0 { complain(sentence) } }
        return console(live, [Job { try await copies.run(report) }] + live.jobs(report: report))
    }

    /// Shows the records in the store of a mirror.
    package static func console(of store: StoreLocation) -> ServicePart {
        console(StoreConsole(store))
    }

    private static func console(_ model: any ConsoleModel, _ jobs: [Job] = []) -> ServicePart {
        // All clients behind a proxy have the same address.
        ServicePart(services: jobs, site: ConsoleSite(model).respond, connections: 2048)
    }
}
