import BINMember
import BINMessages
import BINReplica
package import BINSources
package import BINStore
import BINWire
import ClusterProtocol

/// Gives a cluster the stored contacts and calls that it lacks, once.
package final class Restoration: Sendable {
    private let follower: LiveFollower
    private let source: MemberSource
    private let names: ScriptNames
    private let pending = SharedValue<Set<ClusterRecord.Kind>>([.contact, .dialog])

    package init(of follower: LiveFollower, over source: MemberSource, names: ScriptNames) {
        (self.follower, self.source, self.names) = (follower, source, names)
    }

    func isPending(_ kind: ClusterRecord.Kind) -> Bool { pending.act { $0.contains(kind) } }

    /// Sends the records that the follower's current copy lacks, and lets it read what the servers have accepted.
    /// - Returns: the result, as sentences.
    func restore(_ kind: ClusterRecord.Kind, from stored: RecoverableRecords) async -> [String] {
        defer { pending.act { _ = $0.remove(kind) } }
        let (replica, releases) = follower.act { ($0.replica, $0.releases) }
        let singular = kind == .contact ? "contact" : "call"
        let noun = singular + "s"
        let missing =
            kind == .contact ? missingContacts(stored, in: replica) : lostCalls(stored, in: replica)
        var lines: [String] = []
        if stored.damaged > 0 {
            lines.append(
                "\(stored.damaged) stored \(noun) are left out: they are damaged, or have flags that 'dialog-flags' lacks"
            )
        }
        let servers = source.roster.servers(of: kind.capability).filter(\.isAlive).map(\.id)
        guard kind == .contact || !missing.isEmpty else { return lines }
        let result = await source.node.restore(missing, on: missing.isEmpty ? [] : servers) { id in
            // Empty servers have shown little of their release. Only names of flags need a later one than 3.4.
            [Release(3, 4, 0), Release(3, 6, 0)].map { releases.safest(for: id, from: $0) }
        }
        if !missing.isEmpty {
            follower.act { $0.note(ClusterGap("\(noun) were restored"), in: [kind]) }
            await source.notifyGuests(of: [kind], writtenTo: servers)
        }
        lines.append(
            "\((result.count - result.refused).counted(singular)) restored on \(result.nodes.counted("node"))"
                + (result.refused > 0 ? "; \(result.refused) cannot be replicated by this release" : ""))
        return lines + result.failures.sorted { $0.key < $1.key }.map { "node \($0) did not get all \(noun): \($1)" }
    }

    private func missingContacts(_ stored: RecoverableRecords, in replica: Replica) -> [ClusterRecord] {
        var seen: Set<ClusterRecord.ID> = []
        let contacts = stored.records.compactMap { record -> Contact? in
            guard case .contact(let contact) = record, seen.insert(record.id).inserted else { return nil }
            return names.replicated(contact)
        }
        return replica.contacts.missing(contacts).map { .contact($0) }
    }

    /// Returns the stored calls that began before the oldest one of the cluster. Later ones have ended.
    ///
    /// The newest comes first, so that the rest of a restore that breaks off still counts as lost.
    private func lostCalls(_ stored: RecoverableRecords, in replica: Replica) -> [ClusterRecord] {
        let oldest = replica.dialogs.oldestStart
        let dialogs = stored.records.compactMap { record -> Dialog? in
            guard case .dialog(let dialog) = record, (3...4).contains(dialog.state.state) else { return nil }
            return UInt64(clamping: dialog.state.startTime) < oldest ? dialog : nil
        }
        return dialogs.sorted { $0.state.startTime > $1.state.startTime }.map { .dialog(names.replicated($0)) }
    }
}
