import BINFormats
package import BINMessages
package import BINReplica
import BINWire
import ManagementProtocol
import Phrases

/// Reads the contacts and dialogs of one server as completely as that is harmless.
package struct RecordLister: Sendable {
    package let server: Server
    private let group: ServerGroup

    private var client: ManagementClient { server.client }

    package init(of server: Server, in group: ServerGroup) { (self.server, self.group) = (server, group) }

    /// Passes the records that the server would sync.
    package func forEachReplicated(_ subject: ReplicaChunks.Subject, _ body: (ClusterRecord) -> Void) async throws {
        var unreadable = 0
        switch subject {
        case .contacts:
            try await forEachContact { contact in
                let record = contact.record
                let isWhole = !record.domain.isEmpty && !record.aor.isEmpty && !record.contact.isEmpty
                if isWhole { body(.contact(contact)) } else { unreadable += 1 }
                return true
            }
        case .dialogs:
            try await forEachDialog { dialog in
                if dialog.isAnswered { body(.dialog(dialog)) }
                return true
            }
        }
        if unreadable > 0 { throw ServerFailure("\(unreadable.counted("record")) cannot be read") }
    }

    // MARK: Contacts

    /// Calls `body` with each contact, until it returns false. Throws an error if the server cannot list its contacts.
    package func forEachContact(_ body: (Contact) -> Bool) async throws(ManagementError) {
        var isEmpty = true
        try await client.forEachContact(within: group.listTimeout) { contact in
            isEmpty = false
            return body(contact)
        }
        if isEmpty { try await requireMemory() } else { client.traits.change { $0.hasShownContacts = true } }
    }

    package func contacts(of user: EnteredUser) async throws(ManagementError) -> [Contact] {
        let statistics = try await client.statistics(within: group.listTimeout)
        // A look-up that finds a contact in a database can crash the server (MI-15).
        if statistics.contacts == 0 { try await requireMemory() }
        return try await client.contacts(of: user, in: statistics.tables.keys.sorted(), within: group.listTimeout)
    }

    /// Returns whether the server stores domains, and the name has none.
    package func needsList(for user: EnteredUser) async throws(ManagementError) -> Bool {
        guard !user.hasDomain else { return false }
        let statistics = try await client.statistics(within: group.timeout)
        guard statistics.contacts > 0, let table = statistics.tables.keys.min() else { return false }
        return try await client.contacts(of: AddressOfRecord(user.user, domain: table), within: group.timeout) == nil
    }

    private func requireMemory() async throws(ManagementError) {
        if let reason = try await server.obstacleToListingContacts(within: group.timeout) { throw .refused(reason) }
    }

    // MARK: Dialogs

    /// The number of dialogs that fit into a datagram, with their SDPs.
    static let shortPage = 12
    /// The number of Call-IDs above which one list costs less than their searches.
    private static let searchLimit = 100
    /// The number of forked calls about which other servers are asked, and of profiles that are looked up.
    private static let lookUpLimit = 1000

    /// Whether a list with variables and profiles is harmless, by the latest release and modules of the server (MI-11).
    var mayListContexts: Bool {
        let traits = client.traits.value
        return !traits.hasMediaRelay && !(Release(3, 4, 0)...Release(3, 4, 2)).contains(traits.release ?? .newest)
    }

    /// Calls `body` with each dialog that has not ended, until it returns false.
    package func forEachDialog(_ body: (Dialog) -> Bool) async throws(ManagementError) {
        // The server may have restarted with other modules.
        _ = try await client.release(within: group.timeout)
        try await client.commands(within: group.timeout)
        var hasContext = mayListContexts
        // The first dialogs show whether contexts are safe to list. On a small server, they are all.
        var whole: [JSONValue]?
        if hasContext, let first = try await page(0..<Self.shortPage, withContext: true)?.items {
            if first.count < Self.shortPage { whole = first }
            hasContext = !first.contains(where: \.hasQoSContext)
        }
        var names = DialogNames(flags: group.dialogFlags)
        if whole?.contains(where: { $0["context"]?["profiles"] != nil }) ?? hasContext {
            let profiles = try await client.result(of: .profiles, within: group.timeout)["Profiles"]?.array ?? []
            names.suffixes = try await suffixes(of: Set(profiles.map { $0.text(of: "name") }))
        }
        var (undecided, isWanted) = ([Dialog](), true)
        func take(_ item: JSONValue) -> Bool {
            guard let dialog = Dialog(listed: item, names: names) else { return true }
            if dialog.isUndecided, undecided.count < Self.lookUpLimit {
                undecided.append(dialog)
            } else {
                isWanted = body(dialog)
            }
            return isWanted
        }
        if let whole {
            _ = whole.allSatisfy(take)
        } else {
            do throws(ManagementError) {
                try await client.result(of: .dialogs(context: hasContext), within: group.listTimeout) { take($0.value) }
            } catch {
                // The shorter list may still fit into the buffer of the interface.
                guard hasContext, error.isOverflow else { throw error }
                try await client.result(of: .dialogs(context: false), within: group.listTimeout) { take($0.value) }
            }
        }
        if isWanted { _ = await deciding(undecided).allSatisfy(body) }
    }

    /// Returns all dialogs with some Call-IDs that have not ended.
    package func dialogs(callIDs: Set<String>) async throws(ManagementError) -> [Dialog] {
        var (items, isComplete) = ([JSONValue](), callIDs.count <= Self.searchLimit)
        for callID in callIDs where isComplete {
            if let found = try await search(callID) { items += found } else { isComplete = false }
        }
        guard isComplete else {
            var dialogs: [Dialog] = []
            try await forEachDialog { dialog in
                if callIDs.contains(dialog.callID) { dialogs.append(dialog) }
                return true
            }
            return dialogs
        }
        let profiles = Set(items.compactMap { Dialog(listed: $0) }.flatMap(\.links).map(\.profile))
        let names = DialogNames(flags: group.dialogFlags, suffixes: try await suffixes(of: profiles))
        return await deciding(items.compactMap { Dialog(listed: $0, names: names) })
    }

    /// Returns the listed objects of a Call-ID; nil if only the whole list shows them.
    private func search(_ callID: String) async throws(ManagementError) -> [JSONValue]? {
        var hasContext = mayListContexts
        // Shorter pages follow if an answer does not fit into the buffer of the interface.
        let sizes = (client.address.usesDatagrams ? [] : [128]) + [Self.shortPage, 4, 4]
        for (attempt, size) in sizes.enumerated() {
            if attempt == sizes.count - 1 { hasContext = false }
            var search = CallSearch(callID: callID, pageSize: size)
            var step = search.step
            while case .read(let range) = step, let (items, total) = try await page(range, withContext: hasContext) {
                if items.contains(where: \.hasQoSContext) { hasContext = false }
                step = search.take(items, total: total)
            }
            if case .found(let items) = step { return items }
            if step == .failed { break }
        }
        return nil
    }

    /// Returns a part of the list, and the length of the whole; nil if the part is too long for the interface.
    func page(
        _ range: Range<Int>, withContext: Bool
    ) async throws(ManagementError) -> (items: [JSONValue], total: Int)? {
        var items: [JSONValue] = []
        let request = ManagementRequest.dialogs(context: withContext, page: range)
        do throws(ManagementError) {
            let result = try await client.result(of: request, within: group.listTimeout) {
                items.append($0.value)
                return items.count <= range.count
            }
            return (items, Int(result["count"]?.int32 ?? 0))
        } catch {
            guard error.isOverflow else { throw error }
            return nil
        }
    }

    private func suffixes(of profiles: Set<String>) async throws(ManagementError) -> [String: String] {
        guard profiles.count <= Self.lookUpLimit else {
            throw .refused("the server has more than \(Self.lookUpLimit) profiles")
        }
        var suffixes: [String: String] = [:]
        for name in profiles { suffixes[name] = try await client.find(profile: name, within: group.timeout)?.suffix }
        return suffixes
    }

    /// Asks the other servers which branches answered. They have got only those (MI-13).
    private func deciding(_ dialogs: [Dialog]) async -> [Dialog] {
        var dialogs = dialogs
        for peer in group.servers where peer.name != server.name && peer.cluster(sharing: .dialog) != nil {
            for index in dialogs.indices where dialogs[index].isUndecided {
                let request = ManagementRequest.dialog(callID: dialogs[index].callID, fromTag: dialogs[index].fromTag)
                // A peer that fails leaves the calls undecided, which their fields show.
                guard let reply = try? await peer.client.reply(to: request, within: group.timeout) else { break }
                guard case .result(let result) = reply, let copy = result["Dialog"].flatMap({ Dialog(listed: $0) }),
                    copy.isAnswered
                else { continue }
                _ = dialogs[index].takeBranch(of: copy)
            }
        }
        return dialogs
    }
}
