import BINMessages
import BINWire

/// The way in which a copy treats changes of contacts that arrive out of order.
///
/// Each node sends on its own connection. After a delay, a change can therefore arrive after a later one of another node.
package enum ChangeOrder: Sendable {
    /// Changes count in the order of their arrival, as on a server.
    case trusted
    /// Changes arrive in the same order as at the copied server, so the copy applies a late change as that server does.
    /// The result is checked, because the server's own changes can show late.
    case server
    /// The servers may have got the changes in another order. A change that seems older is ignored, and the result is checked.
    case unknown
}

extension ContactStore {
    struct Removal {
        let sender: Int32
        let callID: Int
        let cseq: Int32
        let arrival: UInt64
        /// The last change of the removed contact; 0 if it was not stored.
        let lastModified: UInt64
        /// Whether the stored contact was the one that the node removed.
        let wasKnown: Bool
    }

    /// Two registrations of one contact with different Call-IDs, whose order is unknown.
    struct Twins {
        let lastModified: UInt64
        let expires: UInt64
        let arrival: UInt64
    }

    /// The longest delay that leaves a link up, in seconds.
    private static let longestDelay: UInt64 = 10

    private static func key(_ aor: Text, _ uri: Text, _ message: borrowing ContactMessage) -> Int {
        message.bytes(aor).secretHash &* 31 &+ message.bytes(uri).secretHash
    }

    mutating func noteRemoval(_ delete: ContactDelete, at place: UInt32?, _ message: borrowing ContactMessage) {
        guard order != .trusted else { return }
        let removal = Removal(
            sender: message.sender, callID: message.bytes(delete.callID).secretHash, cseq: delete.cseq,
            arrival: message.now, lastModified: place.map { arena.load64($0, ContactField.lastModified) } ?? 0,
            wasKnown: place.map { integer($0, ContactField.cseq) } == delete.cseq)
        let key = Self.key(delete.aor, delete.contact, message)
        let others = (removals[key] ?? []).filter { $0.sender != removal.sender }.suffix(7)
        removals.set(others + [removal], for: key)
    }

    /// Returns whether another node has just removed this state of a contact, or a later one.
    func wasRemoved(_ record: borrowing ContactRecord, _ message: borrowing ContactMessage) -> Bool {
        guard !removals.isEmpty else { return false }
        for removal in removals[Self.key(record.aor, record.contact, message)] ?? []
        where removal.sender != message.sender && message.now <= removal.arrival &+ Self.longestDelay {
            let isSameCall = message.bytes(record.callID).secretHash == removal.callID
            let isEarlier = record.lastModified <= removal.lastModified
            // A phone that has restarted may count from 1 again.
            if isSameCall ? record.cseq <= removal.cseq && (isEarlier || !removal.wasKnown) : isEarlier { return true }
        }
        return false
    }

    /// Returns whether another node has just changed a stored contact, so that a message may be older.
    func mayBeNewer(_ place: UInt32, than message: borrowing ContactMessage) -> Bool {
        guard order != .trusted else { return false }
        let (sender, earliest) = (message.sender, message.now &- Self.longestDelay)
        return integer(place, ContactField.sender) != sender
            && arena.load64(place, ContactField.lastModified) >= earliest
    }

    /// Returns whether to ignore a registration with another Call-ID than the stored one, and notes the doubt.
    ///
    /// A phone with two registrars registers twice in one second, with the same expiry. Both results count as right.
    mutating func isOvertaken(
        _ record: borrowing ContactRecord, by place: UInt32, _ message: borrowing ContactMessage,
        _ changes: inout ReplicaChanges
    ) -> Bool {
        guard mayBeNewer(place, than: message) else { return false }
        let changed = arena.load64(place, ContactField.lastModified)
        let hasSameExpiry = arena.load64(place, ContactField.expires) == record.expires
        let isTwin = changed == record.lastModified && hasSameExpiry
        if isTwin {
            let pair = Twins(lastModified: changed, expires: record.expires, arrival: message.now)
            twins.set(pair, for: Self.key(record.aor, record.contact, message))
        }
        if changed >= record.lastModified, !isTwin { changes.doubtedAoR = message.bytes(record.aor).array }
        return changed > record.lastModified && order == .unknown
    }

    /// Notes a doubt if a change may have come between two registrations that were taken as equal.
    /// - Parameter state: the times of a registration; nil for a removal.
    func doubtTwins(
        _ aor: Text, _ uri: Text, _ state: (lastModified: UInt64, expires: UInt64)?,
        _ message: borrowing ContactMessage, _ changes: inout ReplicaChanges
    ) {
        guard !twins.isEmpty, let pair = twins[Self.key(aor, uri, message)] else { return }
        guard message.now <= pair.arrival &+ Self.longestDelay else { return }
        if let state, state.lastModified > pair.lastModified || state.expires == pair.expires { return }
        changes.doubtedAoR = message.bytes(aor).array
    }

    /// Notes the doubt about a change that a later one seems to have overtaken. Returns whether the change is ignored.
    func ignoresOvertaken(_ aor: Text, _ message: borrowing ContactMessage, _ changes: inout ReplicaChanges) -> Bool {
        changes.doubtedAoR = message.bytes(aor).array
        if order == .unknown { changes.ignore(.packet, .olderCSeq) }
        return order == .unknown
    }
}
