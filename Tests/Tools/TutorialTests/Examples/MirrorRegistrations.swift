import BINMirror
import BINStore
import OpenSIPSBIN

/// Copies the registrations, calls and counters of a cluster to a database, until the task is cancelled.
func mirror(_ servers: String, from address: String, to store: any RecordSink) async throws {
    try await Cluster.join(servers, as: 10, listeningOn: address) { cluster in
        let mirror = ClusterMirror(of: cluster, to: store)
        async let _ = {
            while (try? await Task.sleep(for: .seconds(10))) != nil { print(mirror.problem ?? "the store is current") }
        }()
        try await mirror.run()
    }
}
