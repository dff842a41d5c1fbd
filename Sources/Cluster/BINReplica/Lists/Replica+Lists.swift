import BINMessages

extension Replica {
    /// Returns a listed record with the fields of its stored copy that lists do not show.
    func completing(_ listed: ClusterRecord, of release: Release?) -> ClusterRecord {
        switch listed {
        case .contact(let contact): .contact(contacts.completing(contact))
        case .dialog(let dialog): .dialog(dialogs.completing(dialog, of: release))
        case .profile, .pipe: listed
        }
    }

    /// Returns a copy whose contacts have the sockets that only `known` shows; nil if it adds none.
    func withSockets(of known: [ClusterRecord]) -> Replica? {
        var (result, isRicher) = (self, false)
        for case .contact(let contact) in known where result.contacts.keepSocket(of: contact) { isRicher = true }
        return isRicher ? result : nil
    }

    /// Returns a copy whose listed records of a kind have the fields that only `known` shows; nil if it adds nothing.
    func completed(_ kind: ClusterRecord.Kind, by known: [ClusterRecord], releases: SenderReleases) -> Replica? {
        var (memory, result) = (
            Replica(following: configuration), Replica(following: configuration, order: contacts.order)
        )
        var (changes, isRicher) = (ReplicaChanges(), false)
        for record in known {
            changes.removeAll()
            memory.insert(listed: record, from: 0, keepsBucket: false, into: &changes)
        }
        func add(_ record: ClusterRecord, isListed: Bool, from node: Int32) -> Bool {
            let full = isListed ? memory.completing(record, of: releases.possible(on: node).newest) : record
            isRicher = isRicher || full != record
            changes.removeAll()
            result.insert(listed: full, from: node, keepsBucket: true, into: &changes)
            return changes.loss == nil
        }
        for handle in kind == .contact ? contacts.registered(at: 0) : [] {
            guard let contact = contacts.exactCopy(of: handle), let node = contacts.contact(handle)?.sender,
                add(.contact(contact), isListed: contact.lastModified == 0, from: node)
            else { return nil }
        }
        for dialog in kind == .dialog ? dialogs.handles.compactMap(dialogs.dialog) : [] where !dialog.hasEnded {
            guard add(.dialog(dialog), isListed: dialog.listing != nil, from: dialog.sender) else { return nil }
        }
        (result.contacts.removals, result.contacts.twins) = (contacts.removals, contacts.twins)
        result.dialogs.ended = dialogs.ended
        result.advance(to: time, into: &changes)
        return isRicher ? result : nil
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
                    record, isUpdate: false,
                    ContactMessage(
                        texts.span.bytes, ReplicationLayouts.contact(withFlagBits: false), sender: node,
                        now: time.seconds),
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
