import BINMessages

/// The packets of one release that another release can read.
struct Understanding: Hashable, Sendable {
    /// Whether the receiver reads live packets about contacts.
    let readsContacts: Bool
    /// Whether the receiver takes wrong values from some of these packets. It must get them again, with the same CSeq.
    let misreadsContacts: Bool
    let readsContactSyncs: Bool
    /// Whether the receiver reads all fields of a dialog. Between 3.3 and 3.4, variables and profiles get lost.
    let readsDialogs: Bool
    let readsDialogValues: Bool
    /// Whether the receiver reads the Boolean variables of the sender. The other answers are those for dialogs without any.
    let readsBooleans: Bool
    let readsDialogCSeqs: Bool
    let readsDialogDeletions: Bool
    /// Whether the receiver accepts dialogs in a sync, perhaps without their variables and profiles.
    let readsDialogSyncs: Bool
    let readsPipes: Bool

    struct Pair: Hashable {
        let sender: Release
        let receiver: Release
    }

    init(_ pair: Pair) {
        let all = Compatibility(from: pair.sender, to: pair.receiver).entries
        let entries = all.filter { !$0.losesOnlyBooleans }
        readsBooleans = entries.count == all.count
        func verdicts(_ capability: String, _ messages: String...) -> Set<Compatibility.Verdict> {
            Set(entries.filter { $0.capability == capability && messages.contains($0.message) }.map(\.verdict))
        }
        let (contacts, dialogs) = (CapabilityName.contacts, CapabilityName.dialogs)
        let live = verdicts(contacts, "contact-insert", "contact-update", "contact-delete")
        readsContacts = live.isSubset(of: [.works, .loses])
        misreadsContacts = live.contains(.corrupts)
        readsContactSyncs = verdicts(contacts, "sync-chunk").isSubset(of: [.works, .loses])
        readsDialogs = verdicts(dialogs, "created", "updated").isSubset(of: [.works])
        readsDialogValues = verdicts(dialogs, "value").isSubset(of: [.works])
        readsDialogCSeqs = verdicts(dialogs, "cseq-update").isSubset(of: [.works])
        readsDialogDeletions = verdicts(dialogs, "deleted").isSubset(of: [.works, .loses])
        readsDialogSyncs = verdicts(dialogs, "sync-chunk").isSubset(of: [.works, .loses])
        readsPipes = verdicts(CapabilityName.pipes, "pipe-counters").isSubset(of: [.works])
    }
}
