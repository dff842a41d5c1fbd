import BINCluster
import BINMember
import BINMessages
import BINReplica
package import BINSources
package import BINStore
import Phrases

/// Gives a cluster the stored contacts and calls that it lacks, once.
package final class Restoration: Sendable {
    private let follower: LiveFollower
    private let source: MemberSource
    private let names: ScriptNames
    private let pending = SharedValue<Set<ClusterRecord.Kind>>([.contact, .dialog])
    /// The sent records that have not been compared with a new sync yet.
    private let sent = SharedValue<[ClusterRecord.Kind: [ClusterRecord]]>([:])

    package init(of follower: LiveFollower, over source: MemberSource, names: ScriptNames) {
        (self.follower, self.source, self.names) = (follower, source, names)
    }

    func isPending(_ kind: ClusterRecord.Kind) -> Bool { pending.act { $0.contains(kind) } }

    /// Sends the records that the follower's current copy lacks, and lets it read what the servers have accepted.
    /// - Returns: sentences with the number of sent records, and with any failures.
    func restore(_ kind: ClusterRecord.Kind, from stored: RecoverableRecords) async -> [String] {
        defer { pending.act { _ = $0.remove(kind) } }
        let (replica, releases) = follower.act { ($0.replica, $0.releases) }
        let noun = Self.noun(for: kind) + "s"
        let missing =
            kind == .contact ? missingContacts(stored, in: replica) : lostCalls(stored, in: replica)
        var lines: [String] = []
        if stored.damaged > 0 {
            lines.append(
                "\(stored.damaged) stored \(noun) are left out: they are damaged, or have flags that 'dialog-flags' lacks"
            )
        }
        let servers = source.roster.servers(of: kind.capability).filter(\.isAlive).map(\.id)
        guard !missing.isEmpty else { return kind == .contact ? lines + ["no contacts to restore"] : lines }
        let result = await source.node.restore(missing, on: servers) { id in
            // Empty servers have shown little of their release. Only names of flags need a later one than 3.4.
            [Release(3, 4, 0), Release(3, 6, 0)].map { releases.safest(for: id, from: $0) }
        }
        follower.act { $0.note(ClusterGap("\(noun) were restored"), in: [kind]) }
        await source.notifyGuests(of: [kind], writtenTo: servers)
        sent.act { $0[kind] = missing }
        lines.append(
            "\((result.count - result.refused).counted(Self.noun(for: kind))) sent to \(result.nodes.counted("node"))"
                + (result.refused > 0 ? "; \(result.refused) cannot be replicated by this release" : ""))
        return lines + result.failures.sorted { $0.key < $1.key }.map { "node \($0) did not get all \(noun): \($1)" }
    }

    /// Returns the result as sentences at the first call after the follower is current again; otherwise nothing.
    ///
    /// Servers drop records without an answer, so only those count as restored that a sync brings back.
    func takeResult(of kind: ClusterRecord.Kind) -> [String] {
        guard let records = sent.act({ $0[kind] }),
            let replica = follower.act({ $0.gap(in: [kind]) == nil ? $0.replica : nil })
        else { return [] }
        sent.act { $0[kind] = nil }
        let contacts = records.compactMap { if case .contact(let contact) = $0 { contact } else { nil } }
        let absent = replica.contacts.missing(contacts)
        let lost = absent.filter { $0.isValid(at: replica.time.seconds) }
        let calls = records.count {
            if case .dialog(let dialog) = $0 { replica.dialogs.dialogs(callID: dialog.callID).isEmpty } else { false }
        }
        let restored = (records.count - absent.count - calls).counted(Self.noun(for: kind))
        let lacking = lost.count + calls
        var lines = [
            "\(restored) restored on the node that was read again" + (lacking > 0 ? ", which lacks \(lacking)" : "")
                + "; 'opensips-bin diff' compares it with the others"
        ]
        if calls > 0 { lines.append("these calls have ended, or the server's log says why it refused them") }
        if lost.contains(where: { $0.branchFlags.bits == 0 && !$0.branchFlags.names.isEmpty }) {
            lines.append("servers up to 3.5 need the branch flags under 'flags' in the configuration file")
        }
        return lines
    }

    private static func noun(for kind: ClusterRecord.Kind) -> String { kind == .contact ? "contact" : "call" }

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
