import BINFormats
import BINManagement
import BINMessages
import BINQuestions
import BINReplica
import BINStore
import ManagementProtocol

/// The contacts and dialogs of running servers, for output.
struct ServerRecords {
    let group: ServerGroup

    func forEachContact(of user: EnteredUser?, _ body: (ListedRecord) -> Bool) async throws {
        if user == nil { try await group.announceLongList(\.contacts, "contacts", instead: "--aor USER@DOMAIN") }
        try await forEachRecord(key: ["domain", "aor", "contact", "callid"], body) { client, take in
            func pass(_ contact: Contact) -> Bool {
                var record = ListedRecord(contact, node: nil)
                record.unknown = contact.unlistedFields
                return take(record)
            }
            guard let user else { return try await client.forEachContact(within: group.listTimeout, pass) }
            _ = try await client.contacts(of: user, within: group.listTimeout).allSatisfy(pass)
        }
    }

    func forEachDialog(callID: String?, _ body: (ListedRecord) -> Bool) async throws {
        if callID == nil { try await group.announceLongList(\.dialogs, "dialogs", instead: "--call-id") }
        try await forEachRecord(key: ["callid", "fromTag"], body) { client, take in
            func pass(_ dialog: Dialog) -> Bool {
                var record = ListedRecord(dialog, node: nil)
                record.unknown = Dialog.unlistedFields
                return take(record)
            }
            guard let callID else { return try await client.forEachDialog(within: group.listTimeout, pass) }
            _ = try await client.dialog(callID: callID, within: group.timeout).map(pass)
        }
    }

    /// - Parameter key: the fields that identify a record.
    private func forEachRecord(
        key: [String], _ body: (ListedRecord) -> Bool,
        read: (ManagementClient, (ListedRecord) -> Bool) async throws -> Void
    ) async throws {
        var merged = MergedRecords()
        try await withoutActuallyEscaping(body) { body in
            for server in group.servers {
                try await server.ask { client in
                    try await read(client) { record in
                        guard group.servers.count + group.failures.count > 1 else { return body(record) }
                        merged.add(record, key: key.map(record.cell), on: server.id.map(String.init) ?? server.name)
                        return true
                    }
                }
            }
        }
        _ = merged.records.allSatisfy(body)
    }
}
