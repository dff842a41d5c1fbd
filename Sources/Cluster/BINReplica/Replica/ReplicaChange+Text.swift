extension ReplicaChange.Action {
    /// The action as a word for users, such as `inserted`.
    public var word: String {
        switch self {
        case .inserted: "inserted"
        case .updated: "updated"
        case .deleted: "deleted"
        case .expired: "expired"
        case .ignored: "ignored"
        }
    }

    /// The reason why a message was ignored; nil for all other actions.
    public var reason: ReplicaChange.Reason? {
        if case .ignored(let reason) = self { reason } else { nil }
    }
}

extension ReplicaChange.Subject {
    /// The kind of record as a word for users, such as `profile counter`.
    public var word: String {
        switch self {
        case .addressOfRecord: "address of record"
        case .contact: "contact"
        case .dialog: "dialog"
        case .profile: "profile counter"
        case .pipe: "pipe"
        case .packet: "packet"
        }
    }
}

extension ReplicaChange.Reason: CustomStringConvertible {
    public var description: String {
        switch self {
        case .unreadable(let error): "it cannot be read: \(error)"
        case .notKept: "it is not stored"
        case .notOfRelease: "the sender's release has no such message"
        case .versionNotAccepted(let version): "this release drops version \(version)"
        case .limit(let limit): "the limit of \(limit) is reached"
        case .missingCapability: "the node does not have this capability"
        case .foreignSocket: "its socket does not belong to the node"
        case .unknownDomain: "there is no such table"
        case .emptyAddressOfRecord: "the address of record is empty"
        case .knownAddressOfRecord: "the address of record is known"
        case .unknownAddressOfRecord: "there is no such address of record"
        case .unknownContact: "there is no such contact"
        case .unknownMatchMode: "the match mode is unknown"
        case .olderCSeq: "its CSeq is lower than the stored one"
        case .sameCSeq: "its CSeq is the stored one: nothing new"
        case .outranked: "the stored contact is newer"
        case .deletedBefore: "a delete with this CSeq or a higher one was received before"
        case .carriesNothing: "the message has no effect under these rules"
        case .knownDialog: "the dialog is known"
        case .unknownDialog: "there is no such dialog"
        case .endedDialog: "the dialog has ended"
        case .unknownLeg: "no leg of the dialog has this tag"
        case .tagNotSynced: "the sharing tag does not wait for a sync"
        case .unknownProfile: "there is no such profile"
        case .profileKindDiffers: "the profile has values on only one of the two nodes"
        case .profileNotReplicated: "the profile is not replicated"
        case .nothingToTakeBack: "the counter is 0 and was not known before"
        case .nameNotUTF8: "a name is not UTF-8"
        case .bridgingOff: "counters of other clusters are disabled"
        }
    }
}

extension ReplicaChange.Limit: CustomStringConvertible {
    public var description: String {
        switch self {
        case .contacts: "contacts"
        case .contactsPerAoR: "contacts of one address of record"
        case .addressesOfRecord: "addresses of record"
        case .domains: "tables"
        case .memory: "memory"
        case .dialogs: "dialogs"
        case .profiles: "profiles"
        case .profileValues: "values of profiles"
        case .pipes: "pipes"
        case .peers: "peers"
        }
    }
}
