import OpenSIPSBIN
import TestSupport

let patient = Cluster.Options(timeout: busyLimit)

func phone(_ name: String, for lifetime: Duration = .seconds(900)) -> Contact {
    Contact(aor: name, uri: "sip:\(name)@192.0.2.1", expiresIn: lifetime)
}

/// A dictionary that only applies a stream.
actor Copy {
    private(set) var records: [ClusterRecord.ID: ClusterRecord] = [:]
    private(set) var changes: [ClusterChange] = []

    var lines: [String] { changes.map(\.description) }
    var isCurrent: Bool { changes.last { $0.record == nil } == .current }

    func follow(_ stream: ClusterChanges) async throws {
        for try await change in stream {
            change.apply(to: &records)
            changes.append(change)
        }
    }

    nonisolated func gets(_ line: String) async -> Bool {
        await happens { await lines.contains { $0.hasPrefix(line) } }
    }

    nonisolated func becomes(_ servers: TestCluster) async -> Bool {
        await happens {
            let expected = servers.records(of: .contact) + servers.records(of: .dialog)
            let (records, isCurrent) = await (records, isCurrent)
            return isCurrent && Set(records.keys) == Set(expected.map(\.id))
        }
    }
}
