import AgentProtocol
import BINAnalysis
import BINHealing
import BINMessages
import BINReplica

/// Follows the records whose removal the healer has refused because its server serves them. It does no I/O.
///
/// The healer judges such a record anew after each snapshot, and forgets its end after an hour. The record stays a leftover
/// all that time, unless a request prolongs it and so shows that it is live.
struct LeftoverWatch: Sendable {
    /// The expiry that each record had when its removal was first refused.
    private var expiries: [Repair.Subject: UInt64] = [:]

    /// The seconds by which the expiries in a packet and in a snapshot can differ.
    private static let tolerance: UInt64 = 3

    var isEmpty: Bool { expiries.isEmpty }

    /// Returns the leftovers among the present records of the server.
    /// - Parameter refused: the records whose removal the healer refuses at present.
    mutating func update(refused: Set<Repair.Subject>, in records: ClusterData.Node) -> [ClusterRecord.Kind: Leftovers]
    {
        var result: [ClusterRecord.Kind: Leftovers] = [:]
        let former = expiries
        expiries = [:]
        // Known records come first, so that the limit leaves out the same ones each time.
        for subject in Array(former.keys) + refused.filter({ former[$0] == nil }) {
            guard expiries.count < 2 * Leftovers.limit, let (id, expires) = Self.record(subject, in: records) else {
                continue
            }
            let first = former[subject] ?? expires
            let isUnchanged = max(first, expires) - min(first, expires) <= Self.tolerance
            if isUnchanged || refused.contains(subject) { expiries[subject] = first }
            if isUnchanged { result[id.kind, default: Leftovers()].add(TextsHash(id.parts).value, expires: expires) }
        }
        return result
    }

    /// Returns the only record that fits a subject. Of several, such as the passages of a call, one may be live.
    private static func record(_ subject: Repair.Subject, in records: ClusterData.Node) -> (ClusterRecord.ID, UInt64)? {
        var found: [(ClusterRecord.ID, UInt64)] = []
        if subject.kind == .dialog, let callID = subject.callID {
            found = records.dialogs.dialogs(callID: callID).compactMap(records.dialogs.dialog).map {
                (ClusterRecord.dialog($0).id, UInt64(clamping: $0.state.timeout))
            }
        } else if subject.kind == .contact, let aor = subject.aor {
            let store = records.contacts
            found = store.tables.compactMap { store.addressOfRecord(aor, domain: $0) }.flatMap(store.contacts(of:))
                .compactMap(store.copy(of:)).filter { $0.uri == subject.contact && $0.callID == subject.callID }
                .map { (ClusterRecord.contact($0).id, $0.expires) }
        }
        return found.count == 1 ? found[0] : nil
    }
}
