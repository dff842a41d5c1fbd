import BINMessages
public import BINWire

/// A change of a replica, or the reason why a message changed nothing.
public struct ReplicaChange: Hashable, Sendable {
    public enum Subject: Hashable, Sendable {
        case addressOfRecord(AoRHandle)
        /// A contact and its address of record; nil if they are not stored.
        case contact(ContactHandle?, of: AoRHandle?)
        /// A dialog; nil if it is not stored.
        case dialog(DialogHandle?)
        /// The counts of a profile, or of one of its values.
        case profile(String, value: String?)
        case pipe(String)
        /// The whole packet or sync chunk.
        case packet
    }

    public enum Action: Hashable, Sendable {
        case inserted
        case updated
        case deleted
        case expired
        /// The message changed nothing.
        case ignored(Reason)
    }

    /// The changed record. Deleted contacts, AoRs and dialogs stay readable until the next change.
    public var subject: Subject
    public var action: Action
    /// The position of the message or sync chunk in its packet. Empty if the change has no packet, such as an expiry.
    public var message: Text
    /// The number of the change in this replica, counted from 1. Ignored messages repeat the previous number. To
    /// continue from a snapshot, apply only changes with numbers above its ``Replica/sequence``.
    public var sequence: UInt64
}

extension ReplicaChange {
    /// Creates the change for a packet that the node drops unread. Its ``message`` is empty.
    /// - Parameter sequence: the number of the latest change in the replica.
    package init(droppedFor reason: Reason, sequence: UInt64) {
        self.init(subject: .packet, action: .ignored(reason), message: Text(), sequence: sequence)
    }

    /// The reason why a message changed nothing.
    public enum Reason: Error, Hashable {
        /// The bytes do not fit the layout of the sender's release.
        case unreadable(WireError)
        /// Replicas do not store this kind of message.
        case notKept
        case notOfRelease
        /// The replicated node does not accept this version of the packet.
        case versionNotAccepted(Int16)
        case limit(Limit)
        /// The replicated node does not have the capability of the packet.
        case missingCapability

        /// The replicated node does not have the socket of the contact or dialog (UL-14, DL-20).
        case foreignSocket
        /// The replicated node does not have the contact table (UL-29).
        case unknownDomain
        /// The address of record is empty, which 2.4.10+, 3.1.2+, 3.2 and later refuse (UL-26).
        case emptyAddressOfRecord
        /// The message inserts an address of record that is already stored (UL-30).
        case knownAddressOfRecord
        case unknownAddressOfRecord
        case unknownContact
        /// The match mode of the packet is unknown, so servers drop the packet (UL-7).
        case unknownMatchMode
        /// The CSeq is lower than that of the stored contact (UL-32).
        case olderCSeq
        /// The CSeq equals that of the stored contact, so the message is a retransmission (UL-32).
        case sameCSeq
        /// Strict mode (`ContactRules.isStrict`): the stored contact or AoR is newer.
        case outranked
        /// Strict mode (`ContactRules.isStrict`): the contact was deleted with this CSeq or a higher one.
        case deletedBefore
        /// Strict mode (`ContactRules.isStrict`): deletions of an AoR have no effect.
        case carriesNothing

        /// The message creates a dialog that is already stored (DL-19).
        case knownDialog
        case unknownDialog
        /// The message updates a dialog that has ended (DL-21).
        case endedDialog
        /// No leg of the dialog has the tag in the message.
        case unknownLeg
        /// The current sync does not include the sharing tag of the dialog (DL-25).
        case tagNotSynced

        /// The replicated node does not define the profile (DL-32).
        case unknownProfile
        /// The profile has values but the received counter has none, or vice versa (DL-32).
        case profileKindDiffers
        /// The node does not replicate the profile. Except in 2.3, it also ignores the rest of the packet.
        case profileNotReplicated
        /// The counter is 0 and no earlier one is stored, so there is nothing to remove (DL-29).
        case nothingToTakeBack
        case nameNotUTF8
        /// The replicated node does not use counters of other clusters (RL-4).
        case bridgingOff
    }

    /// The limit that a new record would exceed.
    public enum Limit: Hashable, Sendable {
        case contacts
        case contactsPerAoR
        case addressesOfRecord
        case domains
        case memory
        case dialogs
        case profiles
        case profileValues
        case pipes
        case peers
    }
}

/// The changes that a ``Replica`` reports. Call ``removeAll()`` to reuse the memory.
public struct ReplicaChanges: Sendable {
    /// The changes, oldest first.
    public private(set) var changes: [ReplicaChange] = []
    var sequence: UInt64 = 0
    /// The ``ReplicaChange/message`` of the changes that are appended next.
    var message = Text()
    /// The former states of contacts that got another Call-ID, by the index of the change; nil if they are not wanted.
    var formers: [Int: ClusterRecord]?
    /// Whether ``formers`` has those of all updated contacts and dialogs.
    var keepsAllFormers = false
    /// The name of an AoR, if its message may be older than one of another node that arrived before.
    var doubtedAoR: [UInt8]?

    public init() {}

    public mutating func removeAll() {
        changes.removeAll(keepingCapacity: true)
        if formers?.isEmpty == false { formers?.removeAll(keepingCapacity: true) }
        doubtedAoR = nil
        message = Text()
    }

    @inline(__always)
    mutating func append(_ subject: ReplicaChange.Subject, _ action: ReplicaChange.Action) {
        if case .ignored = action {} else { sequence &+= 1 }
        changes.append(ReplicaChange(subject: subject, action: action, message: message, sequence: sequence))
    }

    /// Notes the state before the change that is appended next.
    mutating func noteFormer(_ contact: Contact) { formers?[changes.count] = .contact(contact) }

    mutating func noteFormer(_ dialog: @autoclosure () -> Dialog?) {
        if keepsAllFormers { formers?[changes.count] = dialog().map(ClusterRecord.dialog) }
    }

    mutating func ignore(_ subject: ReplicaChange.Subject, _ reason: ReplicaChange.Reason) {
        append(subject, .ignored(reason))
    }
}

extension ReplicaChanges {
    /// Returns how many chunks of a sync packet were processed, including chunks without effect (CL-56, CL-57).
    /// - Parameter count: the number of chunks in the packet; nil for sync v1, which does not contain it.
    package func appliedChunks(of count: Int?) -> Int {
        max(0, (count ?? changes.count) - changes.count { $0.action.isLoss })
    }

    /// The reason why records that the replica is meant to keep were not kept.
    package var loss: ReplicaChange.Reason? {
        changes.first { $0.action.isLoss && $0.action != .ignored(.notKept) }?.action.reason
    }
}

extension ReplicaChange.Action {
    /// Whether a sync chunk was ignored because the replica could not read or store it.
    var isLoss: Bool {
        guard case .ignored(let reason) = self else { return false }
        switch reason {
        case .unreadable, .versionNotAccepted, .notOfRelease, .notKept, .limit: return true
        default: return false
        }
    }
}
