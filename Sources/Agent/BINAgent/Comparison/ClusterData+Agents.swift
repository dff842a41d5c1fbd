import AgentProtocol
import BINAnalysis
import BINCapture
import BINMessages
import BINReplica
import BINWire
import ManagementProtocol
import OpenSIPSBIN

// The records of one node in the forms in which agents exchange them.

extension ClusterData.Node {
    /// Returns the digest of the valid contacts or the answered calls, as a `Survey` compares them. That of calls reads all.
    func digest(of kind: ClusterRecord.Kind) -> RecordDigest {
        guard kind != .contact else { return RecordDigest(contacts, at: CaptureTime.now.secondsSinceEpoch) }
        return RecordDigest(
            dialogs.handles.compactMap(dialogs.dialog).filter(\.isAnswered).map {
                RecordDigest.Entry(identity: ClusterRecord.dialog($0).id.parts, name: $0.callID)
            })
    }
}

extension ClusterRecord {
    /// The place of a contact or dialog in the pages of a search (AG-13). Those of one user or call share it.
    var position: UInt64 { TextsHash(Array(id.parts.prefix(kind == .contact ? 2 : 1))).value }
}

extension ClusterData {
    /// The number of bytes of records in one answer.
    private static let pageBytes = AgentMessage.sizeLimit - 5000

    /// Returns a page of the matching records of the only node.
    /// - Parameter server: the release of that node, if it is known.
    func page(_ search: RecordSearch, of server: Release? = nil) throws -> FoundRecords {
        var found = FoundRecords()
        guard let node = nodes.first else { return found }
        let isContact = search.kind == .contact
        found.hasFlagBits =
            isContact && ReplicationLayouts(server ?? .newest).contact?.hasFlagNames == false
        let release = found.release
        let hasFlagNames = !found.hasFlagBits
        var contents = try ChunkContents(for: release)
        var packer = try SyncPacker(
            search.kind.capability, dataVersion: (isContact ? contents.contactVersion : contents.dialogVersion) ?? 0,
            for: release, routing: Routing(cluster: 1, source: node.id, destination: .max))
        var bytes = 0
        var count = 0
        var last = UInt64?.none
        var chunks: [[UInt8]] = []
        found.isComplete = true
        forEachMatch(search, on: node) { position, records in
            let own = records.flatMap { contents.chunks(of: $0, hasFlagNames: hasFlagNames) }
            let size = own.reduce(0) { $0 + ($1?.count ?? 0) + 8 }
            if let last, position != last, count >= search.limit || bytes + size > Self.pageBytes {
                found.next = last
                return false
            }
            last = position
            count = count + 1
            for chunk in own {
                guard let chunk, bytes + chunk.count + 8 <= Self.pageBytes else {
                    found.isComplete = false
                    continue
                }
                bytes += chunk.count + 8
                chunks.append(chunk)
            }
            return true
        }
        for chunk in chunks { try packer.add(chunk) { found.packets.append($0) } }
        try packer.end { found.packets.append($0) }
        return found
    }

    /// Passes the matching records after the start of the page by their position, until `body` returns false.
    private func forEachMatch(_ search: RecordSearch, on node: Node, _ body: (UInt64, [ClusterRecord]) -> Bool) {
        guard search.after != .max else { return }
        let first = search.after.map { $0 + 1 } ?? 0
        guard search.kind == .contact, !search.isUser else {
            let records: [ClusterRecord] =
                search.kind == .dialog
                ? dialogs(containing: search.text, after: nil, limit: .max).elements.map { .dialog($0.dialog) }
                : contacts(of: search.text).map { .contact($0.contact) }
            let groups = Dictionary(grouping: records, by: \.position).filter { $0.key >= first }
            return _ = groups.sorted { $0.key < $1.key }.allSatisfy(body)
        }
        let word = SearchedText(search.text)
        let store = node.contacts
        let seconds = time.secondsSinceEpoch
        store.forEachAddress(from: first, containing: word, at: seconds) { position, aor in
            // A contact matches by its own texts, so that it does on each node that has it.
            let contacts = store.contacts(of: aor).compactMap(store.copy).filter { contact in
                contact.isValid(at: seconds)
                    && word.map { [contact.aor.name, contact.uri, contact.callID].contains(where: $0.isFound) } ?? true
            }
            return body(position, contacts.map(ClusterRecord.contact))
        }
    }
}

extension ChunkContents {
    /// Returns the chunks of a record; nil for one that cannot be written.
    fileprivate mutating func chunks(of record: ClusterRecord, hasFlagNames: Bool) -> [[UInt8]?] {
        switch record {
        case .contact(var contact):
            // A peer with another release sends the flags in the other form.
            contact.fitBranchFlags(toNames: hasFlagNames)
            return [
                try? content(of: AoRRecord(contact.aor, label: contact.sentID.recordLabel)), try? content(of: contact),
            ]
        case .dialog(let dialog):
            return [
                try? content(
                    of: dialog.state, texts: dialog.texts, variables: dialog.variables, profiles: dialog.profileRecords)
            ]
        case .profile, .pipe: return []
        }
    }
}

extension ClusterData.Node {
    /// Reads the answer of a node to a search; nil if it is damaged.
    init?(_ id: Int32, _ found: FoundRecords) {
        guard let replica = found.replica(of: id) else { return nil }
        self.init(id: id, name: "\(id)", contacts: replica.contacts, dialogs: replica.dialogs)
    }
}
