import BINMessages
import BINReplica

/// The fields that distinguish a contact or dialog from its earlier states. All nodes have the same values.
enum RecordRevision: Hashable, Sendable {
    case contact(uri: String, callID: String, cseq: Int32)
    case dialog(callID: String, state: Int32, cseqs: [String])

    init(_ contact: Contact) { self = .contact(uri: contact.uri, callID: contact.callID, cseq: contact.cseq) }

    init(_ dialog: Dialog) {
        let cseqs = [dialog.text(\.caller.cseq), dialog.text(\.callee.cseq)]
        self = .dialog(callID: dialog.callID, state: dialog.state.state, cseqs: cseqs)
    }

    /// Returns nil unless the change has stored a contact or dialog.
    init?(_ change: ReplicaChange, in replica: Replica) {
        guard change.action == .inserted || change.action == .updated else { return nil }
        if case .contact(let handle?, _) = change.subject, let contact = replica.contacts.copy(of: handle) {
            self.init(contact)
        } else if case .dialog(let handle?) = change.subject, let dialog = replica.dialogs.dialog(handle) {
            self.init(dialog)
        } else {
            return nil
        }
    }
}
