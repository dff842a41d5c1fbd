import BINMessages
import BINReplica

/// A server of the cluster, as a ``Relay`` sees it.
struct RelayedNode: Sendable {
    /// A difference between the records of the node and those of the relay.
    enum Repair: Hashable, Sendable {
        /// The node lacks the contact, or its last refresh.
        case contact(ContactHandle)
        /// The node still has the contact after its deletion.
        case deletion(ContactKey)
        /// The node may lack variables and profiles of the dialog.
        case dialog(DialogHandle)
    }

    /// Whether the node has all records of a kind, as far as it knows.
    struct SyncState: Sendable {
        var isSynced: Bool
        /// Since when the node waits for the records, in monotonic nanoseconds.
        var since: Int64
        /// How often the node has received all records in this state.
        var completePushes = 0
    }

    let id: Int32
    var release: Release
    var isReachable = false
    /// The kinds of records that the node replicates.
    var syncs: [RelayAction.Subject: SyncState] = [:]
    /// The start of each running push of all records, in monotonic nanoseconds.
    var pushes: [RelayAction.Subject: Int64] = [:]
    /// When to compare the contacts of the node next, in monotonic nanoseconds; nil for never.
    var checkDueAt: Int64?
    /// The result of the last comparison since the node became reachable.
    var check: RelayCheck?
    /// How often the node did not send its contacts when asked, without success in between.
    var failedReadings = 0
    /// Whether packets about dialogs were dropped, so that the node must get all dialogs again.
    var lacksDialogs = false
    /// The translated packets that were not sent yet, in order.
    var packets = PacketQueue()
    /// The differences that were not sent yet.
    var repairs: [Repair] = []
    /// The number of records that the release of the node cannot represent.
    var refused = 0
    /// Whether the caller is sending the waiting packets.
    var isDelivering = false

    var waiting: Int { packets.count + repairs.count }

    func isSynced(_ subject: RelayAction.Subject) -> Bool { isReachable && syncs[subject]?.isSynced == true }

    /// Forgets everything about the process that ran on the node.
    mutating func restart() {
        let isDelivering = isDelivering
        self = RelayedNode(id: id, release: release)
        self.isDelivering = isDelivering
    }
}

/// A first-in, first-out queue of packets.
struct PacketQueue: Sendable {
    private var packets: [[UInt8]] = []
    private var head = 0

    var count: Int { packets.count - head }

    mutating func append(_ packet: [UInt8]) { packets.append(packet) }

    mutating func popFirst() -> [UInt8]? {
        guard head < packets.count else { return nil }
        let packet = packets[head]
        packets[head] = []
        head += 1
        // Moves the rest only after half of the array is unused, so that each packet moves at most once on average.
        if head * 2 > packets.count {
            packets.removeFirst(head)
            head = 0
        }
        return packet
    }

    mutating func removeAll() { self = PacketQueue() }
}

/// Contacts that were deleted a short time ago, each with the CSeq of its deletion.
struct RecentDeletions: Sendable {
    private struct Key: Hashable {
        let aor: AddressOfRecord
        let uri: String
        let callID: String
    }

    private var cseqs: [Key: Int32] = [:]
    private var order: [(key: Key, time: Int64)] = []

    private static let limit = 50_000
    /// How long a deletion is remembered, in nanoseconds.
    private static let memory: Int64 = 600_000_000_000

    mutating func insert(_ key: ContactKey, at time: Int64) {
        let entry = Key(aor: key.aor, uri: key.uri, callID: key.callID)
        if cseqs.updateValue(key.cseq, forKey: entry) == nil { order.append((entry, time)) }
        guard let first = order.first, order.count > RecentDeletions.limit || first.time < time - RecentDeletions.memory
        else { return }
        // Removes many at once, because removing the first element moves all others.
        let expired = order.prefix { $0.time < time - RecentDeletions.memory }.count
        let count = max(expired, order.count > RecentDeletions.limit ? order.count / 4 : 0)
        for (key, _) in order.prefix(count) { cseqs[key] = nil }
        order.removeFirst(count)
    }

    /// Returns whether a state of a contact is older than the deletion of the contact.
    func covers(_ contact: Contact) -> Bool {
        let cseq = cseqs[Key(aor: contact.aor, uri: contact.uri, callID: contact.callID)]
        return cseq.map { contact.cseq <= $0 } ?? false
    }
}
