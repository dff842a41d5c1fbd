import BINMember
import BINMessages
package import BINReplica
import BINWire

extension LiveFollower {
    package typealias Records = (contacts: ContactStore, dialogs: DialogStore)
    /// Returns the present records of the donor from another copy in this process.
    package typealias Copying = @Sendable () async throws -> Records

    /// Passes the records of another copy to the running read. Returns false if the follower has lost one.
    func load(_ kind: ClusterRecord.Kind, of copy: Records, from node: Int32) async -> Bool {
        let contacts = (kind == .contact ? copy.contacts.registered(at: 0) : []).lazy.compactMap {
            copy.contacts.exactCopy(of: $0).map(ClusterRecord.contact)
        }
        let dialogs = (kind == .dialog ? copy.dialogs.handles : []).lazy.compactMap {
            copy.dialogs.dialog($0).flatMap { $0.stage == .ended ? nil : ClusterRecord.dialog($0) }
        }
        var (count, isWhole) = (0, true)
        for record in [AnySequence(contacts), AnySequence(dialogs)].joined() where isWhole {
            actQuietly { isWhole = $0.read(whole: record, from: node) }
            count += 1
            if count.isMultiple(of: 1000) { await Task.yield() }
        }
        return isWhole
    }

    /// Passes the records of a donor to the running read. Returns false if the follower has lost one.
    func load(_ kind: ClusterRecord.Kind, from donor: SourceNode, of source: any ClusterSource) async throws -> Bool {
        let (id, isWhole) = (donor.id ?? 0, SharedValue(true))
        if donor.isListed {
            // Packets cannot say what a list lacks, so its records go to the follower as they are.
            actQuietly { $0.releases.note(named: donor.release, by: id) }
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
