import BINMessages

/// The contacts that a program keeps registered, with the times of their next renewals. Times are Unix seconds.
struct HeldContacts: Sendable {
    private struct Key: Hashable {
        let aor: AddressOfRecord
        let uri: String

        init(_ contact: Contact) { (aor, uri) = (contact.aor, contact.uri) }
    }

    private var entries: [Key: (contact: Contact, due: UInt64)] = [:]
    /// No renewal is due before this time.
    private var earliest = UInt64.max
    /// The removals that a server may have missed, each with the time at which it is given up.
    private var removals: [Key: (contact: Contact, end: UInt64)] = [:]
    private var removalsDue: UInt64 = 0
    private var servers: Set<Int32> = []
    private var checkedGaps = 0

    /// How long the end of a program waits for the removal of its contacts.
    static let releaseTime = Duration.seconds(2)

    /// The seconds between two attempts of a removal, and for which it is tried, and the most that are.
    private static let retry: (pause: UInt64, time: UInt64, count: Int) = (2, 3600, 100_000)

    var isEmpty: Bool { entries.isEmpty }
    var all: [Contact] { entries.values.map(\.contact) }

    /// Notes contacts that are being sent. A fixed expiry becomes a lifetime.
    /// - Parameter holds: whether to begin holding them. Otherwise they only replace held ones.
    mutating func note(_ contacts: [Contact], holds: Bool, at now: UInt64) {
        if !removals.isEmpty { for contact in contacts { removals[Key(contact)] = nil } }
        guard holds || !entries.isEmpty else { return }
        for var contact in contacts where holds || entries[Key(contact)] != nil {
            if contact.lifetime == 0, contact.expires > now {
                contact.lifetime = UInt32(clamping: contact.expires - now)
            }
            let due = contact.lifetime == 0 ? .max : now + UInt64(max(contact.lifetime / 2, 1))
            entries[Key(contact)] = (contact, due)
            earliest = min(earliest, due)
        }
    }

    mutating func remove(_ contacts: [Contact]) {
        guard !entries.isEmpty || !removals.isEmpty else { return }
        for key in contacts.map(Key.init) { (entries[key], removals[key]) = (nil, nil) }
    }

    /// Lets a removal be repeated, unless its failure is final. Otherwise healing would restore the contacts.
    mutating func noteFailedRemoval(of contacts: [Contact], _ error: ClusterError, at now: UInt64) {
        guard error.kind == .notConfirmed || error.concernsOneAgent else { return }
        for contact in contacts where removals.count < Self.retry.count {
            removals[Key(contact)] = (contact, now + Self.retry.time)
        }
    }

    /// Returns the removals to send again now. Call ``remove(_:)`` if that succeeds.
    mutating func dueRemovals(at now: UInt64) -> [Contact] {
        guard !removals.isEmpty, removalsDue <= now else { return [] }
        removalsDue = now + Self.retry.pause
        removals = removals.filter { $0.value.end > now }
        return removals.values.map(\.contact)
    }

    /// Lets contacts be sent again after a failure.
    mutating func repeatSoon(_ contacts: [Contact], at now: UInt64) {
        for contact in contacts { entries[Key(contact)]?.due = now + 1 }
        earliest = min(earliest, now + 1)
    }

    /// Returns the contacts that the servers may have lost in a gap. A short one can pass between two calls of ``due``.
    /// - Parameter gaps: the number of gaps before the state was read.
    mutating func unchecked(afterGaps gaps: Int) -> [Contact] { exchange(&checkedGaps, with: gaps) == gaps ? [] : all }

    /// Returns the contacts to send now. A server that has come up may lack all of them.
    /// - Parameter linked: a number for each server that can get them, which changes if it may have restarted.
    mutating func due(linked: Set<Int32>, at now: UInt64) -> [Contact] {
        guard linked.isSubset(of: exchange(&servers, with: linked)) else { return all }
        guard earliest <= now else { return [] }
        earliest = entries.values.lazy.map(\.due).filter { $0 > now }.min() ?? .max
        return entries.values.filter { $0.due <= now }.map(\.contact)
    }
}
