import BINMember
import BINReplica

extension LiveFollower {
    /// Passes the records of a donor to the running read. Returns false if the follower has lost one.
    /// - Parameter share: also gets the packets of a sync.
    func load(_ kind: ClusterRecord.Kind, from donor: SourceNode, of source: any ClusterSource, share: SyncReceiver?)
        async throws -> Bool
    {
        let id = donor.id ?? 0
        let isWhole = SharedValue(true)
        if donor.isListed {
            // Packets cannot say what a list lacks, so its records go to the follower as they are.
            actQuietly { $0.releases.note(named: donor.release, by: id) }
            try await source.read(RecordQuestion(kind, .replicated), on: donor) { snapshot in
                guard case .record(let record) = snapshot else { return true }
                ReadProgress.current?.add(records: 1)
                actQuietly {
                    if !$0.read(listed: record, from: id, release: donor.release) { isWhole.act { $0 = false } }
                }
                return true
            }
        } else {
            try await source.sync(kind, from: donor) { bytes, header in
                share?(bytes, header)
                if !self.act({ $0.read(bytes, header, of: kind, from: id) }) { isWhole.act { $0 = false } }
            }
        }
        return isWhole.act { $0 }
    }
}
