public import BINReplica

/// An action that the caller of a ``Relay`` must perform.
public enum RelayAction: Hashable, Sendable {
    /// The kind of records in a sync.
    public typealias Subject = ReplicaChunks.Subject

    /// Packets wait for a node. Send each result of ``Relay/nextPacket(for:at:)`` until it returns nil.
    case deliver(to: Int32)
    /// Request all records of a kind from a node. Pass the packets to ``Relay/readPart(_:_:at:)``, then call
    /// ``Relay/readingEnded(_:isComplete:at:)``.
    case read(Subject, from: Int32)
    /// Send a node all records of a kind, which it has not requested. Then call ``Relay/pushEnded(_:to:isComplete:at:)``.
    case push(Subject, to: Int32)
    /// Announce whether this relay has all records. Other relays need this to decide which of them translates.
    case announce(isComplete: Bool)
    case event(RelayEvent)
}

public enum RelayEvent: Hashable, Sendable {
    /// This relay begins or stops to translate. Of several relays, only one translates.
    case activity(isActive: Bool)
    /// All contacts of a node were compared with those of the relay.
    case checked(Int32, RelayCheck)
    /// A node received all records of a kind, because it could read those of no other node.
    case pushed(RelayAction.Subject, to: Int32)
    /// The bits and names of a contact's branch flags contradict the order that the operator gave, or each other.
    case flagsDiffer(bits: Int32, names: [String])
    /// A node misreads the rate limits of servers with another release. The relay sends the right counts, but the wrong
    /// ones arrive, too.
    case pipesMisread(by: Int32)
}

/// The result of comparing the contacts of a node with those of the relay.
public struct RelayCheck: Hashable, Sendable {
    /// The number of contacts that the node has.
    public var contacts = 0
    /// The number of registered contacts that the node lacked.
    public var missing = 0
    /// The number of contacts whose last refresh the node lacked.
    public var outdated = 0
    /// The number of deleted contacts that the node still had.
    public var surplus = 0

    package init(contacts: Int = 0, missing: Int = 0, outdated: Int = 0, surplus: Int = 0) {
        self.contacts = contacts
        self.missing = missing
        self.outdated = outdated
        self.surplus = surplus
    }

    package var hasDifferences: Bool { missing + outdated + surplus > 0 }
}
