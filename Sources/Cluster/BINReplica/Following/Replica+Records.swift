package import BINMessages
import BINWire

extension Replica {
    /// Creates an empty replica that accepts every readable record.
    init(following configuration: ReplicaConfiguration, order: ChangeOrder = .unknown) {
        var configuration = configuration
        configuration.refusesOtherVersions = false
        configuration.contactIDs = .fromPacket
        self.init(configuration)
        contacts.order = order
        dialogs.ended = RecentValues()
        profiles.keepsAllNames = true
        pipes.keepsAllNames = true
        pipes.followsLimits = true
    }

    /// Replaces all records of a kind.
    package mutating func adopt(_ kind: ClusterRecord.Kind, of other: Replica) {
        switch kind {
        case .contact: contacts = other.contacts
        case .dialog: dialogs = other.dialogs
        case .profile: profiles = other.profiles
        case .pipe: pipes = other.pipes
        }
    }

    /// Returns the stored contact or running call that has the id of a record.
    package func record(like record: ClusterRecord) -> ClusterRecord? {
        switch record {
        case .contact(let contact): contacts.twin(of: contact).flatMap(contacts.exactCopy).map(ClusterRecord.contact)
        case .dialog(let call):
            dialogs.dialogs(callID: call.callID).compactMap(dialogs.dialog).filter { !$0.hasEnded }
                .map(ClusterRecord.dialog).first { $0.id == record.id }
        case .profile, .pipe: nil
        }
    }

    /// Passes the latest changes to `body` as values. The replica must not have changed since.
    /// - Parameters:
    ///   - formerPipes: the pipes before the changes, if some may have expired.
    ///   - body: also gets the former state if it is kept, and whether another contact replaces a removed one.
    func values(
        of changes: ReplicaChanges, formerPipes: PipeStore?, _ body: (ClusterChange, ClusterRecord?, Bool) -> Void
    ) {
        for (index, change) in changes.changes.enumerated() {
            // A new pipe is inserted, and then gets its first count.
            if case .pipe = change.subject, index > 0, changes.changes[index - 1].subject == change.subject { continue }
            if case .ignored = change.action { continue }
            guard let record = value(of: change.subject, formerPipes) else { continue }
            let former = changes.formers?[index]
            if case .dialog(let dialog) = record, dialog.hasEnded {
                if change.action == .updated { body(.removed(record), nil, false) }
            } else if case .contact(let old)? = former, case .contact(let new) = record,
                !old.texts.bytes(of: old.record.callID).isEqual(new.texts.bytes(of: new.record.callID))
            {
                let twin = survivor(of: .contact(old))
                body(twin ?? .removed(.contact(old)), twin == nil ? nil : former, twin == nil)
                body(.added(record), twin == nil ? former : nil, false)
            } else if change.action == .inserted {
                body(.added(record), nil, false)
            } else if change.action == .updated {
                body(.updated(record), former, false)
            } else if let twin = survivor(of: record) {
                body(twin, record, false)
            } else {
                body(change.action == .deleted ? .removed(record) : .expired(record), nil, false)
            }
        }
    }

    /// Returns the contact that has the id of a removed one. Nodes that match in different ways can create such twins.
    private func survivor(of record: ClusterRecord) -> ClusterChange? {
        record.kind == .contact ? self.record(like: record).map { .updated($0) } : nil
    }

    private func value(of subject: ReplicaChange.Subject, _ formerPipes: PipeStore?) -> ClusterRecord? {
        switch subject {
        case .contact(let handle?, _): contacts.exactCopy(of: handle).map { .contact($0) }
        case .dialog(let handle?): dialogs.dialog(handle).map { .dialog($0) }
        case .profile(let name, let value): .profile(profiles.record(of: name, value: value, at: time))
        case .pipe(let name):
            (pipes.record(of: name, at: time) ?? formerPipes?.record(of: name, at: time)).map { .pipe($0) }
        default: nil
        }
    }
}

extension Dialog {
    var hasEnded: Bool { stage == .ended }
}

extension ContactStore {
    /// Returns the contacts of an address of record, with all their bytes.
    package func values(of aor: AoRHandle?) -> [Contact] {
        guard let aor else { return [] }
        return contacts(of: aor).compactMap { exactCopy(of: $0) }
    }

    /// Returns the stored contacts that have the AoR of a contact.
    package func siblings(of contact: Contact) -> [Contact] {
        let (texts, record) = (contact.texts, contact.record)
        return values(of: addressOfRecord(texts.bytes(of: record.aor), domain: texts.bytes(of: record.domain)))
    }

    /// Looks up an address of record of another store.
    func counterpart(of handle: AoRHandle, in other: borrowing ContactStore) -> AoRHandle? {
        guard aorCount > 0, let view = other.aor(handle) else { return nil }
        let domain = other.domains[Int(view.domain)]
        return unsafe addressOfRecord(view.name, domain: domain.span.bytes)
    }
}
