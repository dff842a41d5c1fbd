import BINFormats
import BINMessages
import BINReplica
import ManagementProtocol

// A server in the mode `sql-only` or `full-sharing-cachedb` lists no contacts, and does not say so (MI-15).

extension Server {
    /// Returns why an empty list does not mean that the server has no contacts; nil if it does.
    ///
    /// Sends no request after the server has shown a contact.
    package func obstacleToListingContacts(within timeout: Duration) async throws(ManagementError) -> String? {
        guard !client.traits.value.hasShownContacts else { return nil }
        let signs = try await storageSigns(within: timeout)
        guard let table = signs.table else { return nil }
        let modes = "sql-only or full-sharing-cachedb"
        let remedy = "read that database instead"
        if !signs.hasUsedMemory {
            if try await queriesForContacts(of: table, within: timeout) {
                return "it keeps its contacts only in a database (\(modes)), and lists none; \(remedy)"
            }
            guard signs.registrations > 0 else { return nil }
            if try await !syncsContacts(within: timeout) {
                return "it has accepted registrations, but has no contact in memory: unless all phones have "
                    + "unregistered, it keeps them only in a database (\(modes)); \(remedy)"
            }
        }
        client.traits.change { $0.hasShownContacts = true }
        return nil
    }

    /// Whether ``obstacleToListingContacts(within:)`` has found that the server keeps its contacts in memory.
    package var hasShownContacts: Bool { client.traits.value.hasShownContacts }

    private func storageSigns(within timeout: Duration) async throws(ManagementError) -> StorageSigns {
        StorageSigns(try await client.resultIfAny(of: .storageStatistics, within: timeout))
    }

    /// Returns whether each look-up of a user counts as a query, while other commands do not.
    private func queriesForContacts(of table: String, within timeout: Duration) async throws(ManagementError) -> Bool {
        if let known = client.traits.value.queriesForContacts { return known }
        let lookUp = ManagementRequest.contacts(of: "nobody@opensips-bin.invalid", table: table)
        func queries(for count: Int, _ request: ManagementRequest) async throws(ManagementError) -> Int64 {
            let before = try await storageSigns(within: timeout).queries
            for _ in 0..<count { _ = try await client.reply(to: request, within: timeout) }
            return try await storageSigns(within: timeout).queries &- before
        }
        var isProved = try await queries(for: 1, lookUp) > 0
        // Other modules query, too. Several rounds rule out a coincidence.
        for _ in 0..<3 where isProved {
            let (caused, others) = (try await queries(for: 8, lookUp), try await queries(for: 8, .version))
            isProved = caused >= 8 && others <= 1
        }
        client.traits.change { [isProved] in $0.queriesForContacts = isProved }
        return isProved
    }

    /// Returns whether the server gets contacts from its cluster, which needs them in memory.
    private func syncsContacts(within timeout: Duration) async throws(ManagementError) -> Bool {
        guard cluster(sharing: .contact) != nil else { return false }
        // Before 3.6, each cachedb that can hold contacts counts its queries.
        if let release, release < Release(3, 6, 0) { return true }
        let reports = try await client.resultIfAny(of: .syncReports(of: CapabilityName.contacts), within: timeout)
        return reports?["Reports"]?.array?.isEmpty != true
    }
}
