import BINMirror
import BINStore
import OpenSIPSBIN

extension TestCluster {
    /// Runs a mirror of these servers while `body` runs.
    nonisolated(nonsending) func mirror(
        to sink: any RecordSink, as id: Int32 = 9, replaces: Bool = false,
        _ body: nonisolated(nonsending) (ClusterMirror) async throws -> Void
    ) async throws {
        try await join(as: id) { cluster in
            let mirror = ClusterMirror(of: cluster, to: sink, replaces: replaces)
            async let _ = mirror.run()
            try await body(mirror)
        }
    }
}
