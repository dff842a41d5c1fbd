import BINMember
import BINMessages
import BINReplica
import BINWire

extension LiveFollower {
    /// Passes the records of a donor to the running read. Returns false if the follower has lost one.
    func load(_ kind: ClusterRecord.Kind, from donor: SourceNode, of source: any ClusterSource) async throws -> Bool {
        let (id, isWhole) = (donor.id ?? 0, SharedValue(true))
        if donor.isListed {
            // Packets cannot say what a list lacks, so its records go to the follower as they are.
            actQuietly { $0.releases.named[id] = donor.release }
            try await source.read(RecordQuestion(kind, .replicated), on: donor) { snapshot in
                guard case .record(let record) = snapshot else { return true }
                actQuietly {
                    if !$0.read(listed: record, from: id, release: donor.release) { isWhole.act { $0 = false } }
                }
                return true
            }
        } else {
            try await source.sync(kind, from: donor) { bytes, header in
                if !self.act({ $0.read(bytes, header, of: kind, from: id) }) { isWhole.act { $0 = false } }
            }
        }
        return isWhole.act { $0 }
    }
}
