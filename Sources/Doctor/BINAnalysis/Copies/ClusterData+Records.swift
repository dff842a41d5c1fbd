package import BINMessages
package import BINReplica

extension ClusterData {
    /// A contact, and the nodes that have it.
    package struct HeldContact: Sendable {
        /// The contact as the node with the latest change has it.
        package var contact: Contact
        /// The node that sent the latest change.
        package var sender: Int32
        /// The nodes that have the contact.
        package var nodes: [Int32] = []
        /// The nodes that do not have it.
        package var missing: [Int32] = []
        /// The fields that have other values on some nodes, by node id.
        package var differences: [Int32: [ContactComparison.Field]] = [:]
    }

    /// A dialog, and the nodes that have it.
    package struct HeldDialog: Sendable {
        package var dialog: Dialog
        package var nodes: [Int32] = []
        package var missing: [Int32] = []
    }

    /// A part of a long list.
    package struct Page<Element: Sendable>: Sendable {
        package var elements: [Element] = []
        /// The position to continue from; nil after the last page.
        package var next: String?
    }

    // MARK: Contacts

    /// Returns the contacts of a user, entered with or without `sip:` and domain.
    package func contacts(of name: String) -> [HeldContact] {
        let user = EnteredUser(name)
        let found = held(inEveryTable(user.likelyNames))
        guard found.isEmpty, !user.hasDomain, let word = SearchedText(user.user + "@") else { return found }
        let names = nodes.filter(\.contacts.hasDomains).flatMap { node in
            node.contacts.addresses(after: nil, limit: .max, containing: word, at: seconds).compactMap {
                node.contacts.name(of: $0.aor)
            }
        }
        return held(inEveryTable(Set(names).filter(user.has).sorted()))
    }

    private func inEveryTable(_ names: [String]) -> [AddressOfRecord] {
        let tables = Set(nodes.flatMap { $0.contacts.tables }).sorted()
        return names.flatMap { name in tables.map { AddressOfRecord(name, domain: $0) } }
    }

    /// Returns a page of the contacts. A page has complete addresses of record, so it can be longer than `limit`.
    /// - Parameters:
    ///   - text: a part of the address of record, the contact URI or the Call-ID; empty for all contacts.
    ///   - position: where the previous page ended.
    package func contacts(containing text: String, after position: String?, limit: Int) -> Page<HeldContact> {
        let word = SearchedText(text)
        let position = position.flatMap { UInt32($0) }
        var aors: [(position: UInt32, aor: AddressOfRecord)] = []
        for node in nodes {
            for listed in node.contacts.addresses(after: position, limit: limit, containing: word, at: seconds) {
                if let name = node.contacts.name(of: listed.aor), let domain = node.contacts.domain(of: listed.aor) {
                    aors.append((listed.position, AddressOfRecord(name, domain: domain)))
                }
            }
        }
        aors.sort { ($0.position, $0.aor.name, $0.aor.domain) < ($1.position, $1.aor.name, $1.aor.domain) }
        var page: [AddressOfRecord] = []
        var last: UInt32?
        for (position, aor) in aors where page.last != aor {
            // Addresses with the same position stay together.
            if page.count >= limit, position != last { break }
            page.append(aor)
            last = position
        }
        let isLast = aors.last?.position == last
        return Page(elements: held(page), next: isLast && page.count < limit ? nil : last.map { "\($0)" })
    }

    private var seconds: UInt64 { ReplicaTime(time).seconds }

    private func held(_ aors: [AddressOfRecord]) -> [HeldContact] {
        // Each node sets these fields itself.
        let fields = ContactComparison.Field.allCases.filter { ![.socket, .lastModified, .contactID].contains($0) }
        var found: [HeldContact] = []
        forEachContact(of: aors, at: seconds) { _, places in
            let copies = places.compactMap { index, handle -> (node: Int32, contact: Contact, sender: Int32)? in
                nodes[index].contacts.copyWithSender(of: handle).map { (nodes[index].id, $0, $1) }
            }
            guard let latest = copies.max(by: { $0.contact.cseq < $1.contact.cseq }) else { return true }
            var held = HeldContact(contact: latest.contact, sender: latest.sender, nodes: copies.map(\.node))
            held.missing = others(than: held.nodes)
            for copy in copies {
                let unequal = fields.differing(in: [latest.contact, copy.contact])
                if !unequal.isEmpty { held.differences[copy.node] = unequal }
            }
            found.append(held)
            return true
        }
        return found
    }

    /// Returns the nodes that certainly lack a record.
    private func others(than holders: [Int32]) -> [Int32] {
        nodes.map(\.id).filter { !holders.contains($0) && !partlySeen.contains($0) }
    }

    // MARK: Dialogs

    /// Returns a page of the dialogs, ordered by Call-ID.
    /// - Parameters:
    ///   - text: a part of the Call-ID or of an address of the caller or callee; empty for all dialogs.
    ///   - position: where the previous page ended.
    package func dialogs(containing text: String, after position: String?, limit: Int) -> Page<HeldDialog> {
        let word = SearchedText(text)
        let found = dialogCopies { dialog in
            word.map { [dialog.callID, dialog.fromURI, dialog.toURI].contains(where: $0.isFound) } ?? true
        }
        .map { (key: id(of: .dialog($0[0].dialog)).parts.joined(separator: "\n"), copies: $0) }
        .filter { row in position.map { row.key > $0 } ?? true }.sorted { $0.key < $1.key }
        let shown = found.prefix(limit)
        let elements = shown.map { _, copies in
            let holders = copies.map { nodes[$0.node].id }
            return HeldDialog(dialog: copies[0].dialog, nodes: holders, missing: others(than: holders))
        }
        return Page(elements: elements, next: found.count > shown.count ? shown.last?.key : nil)
    }
}
