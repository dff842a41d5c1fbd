package import BINMessages

/// The sync chunks that send a snapshot of all contacts or dialogs to another node (CL-53).
public struct ReplicaChunks: ~Copyable, Sendable {
    /// The kind of records in a sync.
    public enum Subject: String, Hashable, Sendable, CaseIterable {
        /// Addresses of record with their contacts.
        case contacts = "usrloc-contact-repl"
        case dialogs = "dialog-dlg-repl"

        /// The capability that replicates these records, in 2.4 and later.
        public var capability: String { rawValue }
    }

    package let subject: Subject
    /// The version of the records in the chunks. The sync packet must contain this version.
    public let dataVersion: Int16
    /// The number of records that were skipped, because the receiver's release cannot represent them.
    package private(set) var leftOut = 0

    private var contents: ChunkContents
    private let contacts: ContactStore
    private let dialogs: DialogStore
    private let aors: [AoRHandle]
    private let dialogHandles: [DialogHandle]
    private let now: ReplicaTime
    private let prepare: (@Sendable (inout Contact) -> Bool)?
    private var position = 0
    private var pending: [ContactHandle] = []

    /// Creates the chunks for a receiver of `release`, without contacts that have expired at `now`.
    /// - Parameter prepare: changes each contact before it is encoded. If it returns false, the contact is left out.
    /// - Throws: `ProductionFailure/notInRelease` if the release has no such sync.
    package init(
        of subject: Subject, in replica: borrowing Replica, for release: Release, at now: ReplicaTime,
        preparing prepare: (@Sendable (inout Contact) -> Bool)? = nil
    ) throws(ProductionFailure) {
        let contents = try ChunkContents(for: release)
        let version = subject == .contacts ? contents.contactVersion : contents.dialogVersion
        self.contents = contents
        self.subject = subject
        self.now = now
        self.prepare = prepare
        // `version` is never nil, because every release with syncs can sync both contacts and dialogs.
        dataVersion = version ?? 0
        contacts = replica.contacts
        dialogs = replica.dialogs
        var aors: [AoRHandle] = []
        if subject == .contacts { contacts.forEachAoR { aors.append($0) } }
        self.aors = aors
        dialogHandles = subject == .dialogs ? dialogs.handles : []
    }

    /// Returns the next chunk, or nil after the last one.
    public mutating func next() -> [UInt8]? {
        switch subject {
        case .contacts: nextContact()
        case .dialogs: nextDialog()
        }
    }

    private mutating func nextContact() -> [UInt8]? {
        while true {
            if let handle = pending.popLast() {
                guard contacts.contact(handle)?.isValid(at: now.seconds) == true,
                    var contact = contacts.exactCopy(of: handle)
                else { continue }
                if prepare?(&contact) != false, let chunk = try? contents.content(of: contact) { return chunk }
                leftOut += 1
                continue
            }
            guard position < aors.count else { return nil }
            let aor = aors[position]
            position += 1
            guard let record = contacts.record(of: aor) else { continue }
            let handles = contacts.contacts(of: aor)
            if let chunk = try? contents.content(of: record) {
                pending = handles.reversed()
                return chunk
            }
            leftOut += 1 + handles.count
        }
    }

    private mutating func nextDialog() -> [UInt8]? {
        while position < dialogHandles.count {
            let handle = dialogHandles[position]
            position += 1
            guard let dialog = dialogs.dialog(handle) else { continue }
            let chunk = try? contents.content(
                of: dialog.state, texts: dialog.texts, variables: dialog.variables, profiles: dialog.profileRecords)
            if let chunk { return chunk }
            leftOut += 1
        }
        return nil
    }
}
