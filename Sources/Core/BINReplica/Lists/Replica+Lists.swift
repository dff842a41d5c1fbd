import BINMessages
import BINWire

extension Replica {
    /// Returns a listed record with the fields of its stored copy that lists do not show.
    func completing(_ listed: ClusterRecord, of release: Release?) -> ClusterRecord {
        switch listed {
        case .contact(let contact): .contact(contacts.completing(contact))
        case .dialog(let dialog): .dialog(dialogs.completing(dialog, of: release))
        case .profile, .pipe: listed
        }
    }

    /// Adds a contact or dialog of a list, as a sync of `node` would.
    /// - Parameter keepsBucket: whether a dialog keeps the bucket of its server. Packets may not find it then.
    mutating func insert(
        listed record: ClusterRecord, from node: Int32, keepsBucket: Bool, into changes: inout ReplicaChanges
    ) {
        switch record {
        case .contact(let contact):
            let texts = contact.texts.bytes
            var record = contact.record
            // One URI can have several Call-IDs.
            record.match.mode = 1
            do throws(ReplicaChange.Reason) {
                try unsafe contacts.apply(
                    record, isUpdate: false, ContactMessage(texts.span.bytes, .k, sender: node, now: time.seconds),
                    &changes)
            } catch {
                changes.ignore(.packet, error)
            }
        case .dialog(var dialog):
            guard dialogs.count < dialogs.limits.dialogs, dialogs.bytes < dialogs.limits.bytes else {
                return changes.ignore(.packet, .limit(.dialogs))
            }
            let callID = Array(dialog.bytes(dialog.state.callID))
            if !keepsBucket { dialog.bucket = unsafe dialogs.bucket(callID.span.bytes) }
            dialog.sender = node
            _ = dialogs.add(dialog)
        case .profile, .pipe: break
        }
    }
}
