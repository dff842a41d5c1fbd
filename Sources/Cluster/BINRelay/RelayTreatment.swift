package import BINMessages

/// What a relay does about a message that a receiver does not read, or misreads.
public enum RelayTreatment: String, Hashable, Sendable {
    /// The relay sends the message again in the layout of the receiver.
    case translated
    /// The relay sends all records to a server that can read the sync of no other server.
    case synced
    /// The relay does nothing about the message.
    case none

    package init(of entry: Compatibility.Entry) {
        guard entry.verdict != .works, !entry.isNegligible else {
            self = .none
            return
        }
        switch (entry.capability, entry.message) {
        case (CapabilityName.contacts, "sync-chunk"), (CapabilityName.dialogs, "sync-chunk"): self = .synced
        case (CapabilityName.contacts, _), (CapabilityName.dialogs, "created"), (CapabilityName.dialogs, "updated"),
            (CapabilityName.dialogs, "deleted"), (CapabilityName.dialogs, "value"),
            (CapabilityName.dialogs, "cseq-update"),
            (CapabilityName.pipes, "pipe-counters"):
            self = .translated
        default: self = .none
        }
    }
}

extension Compatibility.Entry {
    /// Whether phones and calls do not depend on what gets lost.
    var isNegligible: Bool {
        guard capability == CapabilityName.contacts else { return false }
        // An AoR delete adds nothing, because servers delete each contact first (UL-21). Of the other messages, only
        // internal numbers and the values of scripts get lost.
        return message == "aor-delete" || verdict == .loses
    }
}
