import BINFormats
import BINMessages
package import ManagementProtocol
import ServerFacts

extension Server {
    /// The used shared memory above which lists that grow with the traffic are left out, in bytes. No statistic tells their length.
    private static let memoryForLists: Int64 = 32 << 20
    /// The largest number of partitions, collections or profiles that are listed.
    private static let scopeLimit = 32

    /// Adds the lists of the shared data, and the modules that are not loaded.
    func readLists(
        into result: inout ServerExamination, _ commands: Set<String>, _ statistics: ServerStatistics,
        within timeout: Duration
    ) async throws(ManagementError) {
        let capabilities = Set(clusters.values.flatMap(\.capabilities.keys))
        for data in SharedData.all {
            let isLoaded = data.command.map {
                commands.contains($0) || commands.contains { $0.hasPrefix(data.module + ":") }
            }
            if isLoaded == false, !commands.isEmpty { result.absentModules.insert(data.module) }
            guard data.capability.map(capabilities.contains) ?? (isLoaded == true) else { continue }
            for list in data.lists {
                let obstacle =
                    ManagementRequest(list).isAmong(commands)
                    ? Self.obstacle(to: list, result.memory, statistics) : "the server lacks \(list.command.former)"
                let reading =
                    obstacle == nil ? try await read(list, &result, within: timeout) : ListReading(obstacle: obstacle)
                result.lists[list.name] = reading
            }
        }
    }

    private static func obstacle(
        to list: SharedList, _ memory: ServerExamination.Memory?, _ statistics: ServerStatistics
    )
        -> String?
    {
        let isLarge = memory.map { $0.total - $0.free > memoryForLists } ?? true
        let isLong =
            list.grows && isLarge || list.scope == .profiles && statistics.dialogs > ManagementClient.casualListLimit
        return isLong ? "the server is so large that the list could delay it" : nil
    }

    private func read(_ list: SharedList, _ known: inout ServerExamination, within timeout: Duration)
        async throws(ManagementError) -> ListReading
    {
        var reading = ListReading()
        // Presence shares all states only in the mode in which it syncs.
        if list.name == SharedList.presentities.name {
            reading.mayBeLocal = known.syncReports[SharedData.presence]?.isEmpty != false
        }
        if list.scope == .collections { reading.mayBeLocal = known.settings?.sharedCollections == nil }
        let scopes = try await scopes(of: list, known, within: timeout)
        guard scopes.count <= Self.scopeLimit else { return ListReading(obstacle: "it has too many parts") }
        for scope in scopes {
            do throws(ManagementError) {
                guard let result = try await client.lookUp(ManagementRequest(list, in: scope), within: timeout) else {
                    continue
                }
                if list.name == SharedList.trunks.name {
                    let trunks = result["Records"]?.array?.compactMap(Trunk.init) ?? []
                    known.unregisteredTrunks = Trunk.summaries(
                        of: trunks.filter { clusters[$0.cluster]?.tags[$0.tag] == true })
                }
                reading.add(result, of: list, in: list.scope == .profiles || scope == "default" ? nil : scope)
            } catch {
                guard case .refused(let reason) = error else { throw error }
                return ListReading(obstacle: reason)
            }
        }
        return reading
    }

    private func scopes(of list: SharedList, _ known: ServerExamination, within timeout: Duration)
        async throws(ManagementError) -> [String?]
    {
        func names(_ request: ManagementRequest, _ member: String) async throws(ManagementError) -> [String]? {
            try await client.resultIfAny(of: request, within: timeout)?[member]?.array?.compactMap {
                $0["name"]?.string
            }
        }
        switch list.scope {
        case .whole: return [nil]
        case .partitions: return try await names(.partitions, "Partitions") ?? [nil]
        case .profiles: return try await names(.profiles, "Profiles") ?? []
        case .collections:
            // The server logs an error for a collection that it has not read yet.
            return known.settings.flatMap { $0.isNewer ? nil : $0.sharedCollections } ?? [nil]
        }
    }

    /// Returns the destinations of `load_balancer`, by the ids of their rows; none without that module.
    package func balancerDestinations(within timeout: Duration) async throws(ManagementError) -> [Int: String] {
        var reading = ListReading()
        let result = try await client.resultIfAny(of: ManagementRequest(.balancerRows), within: timeout)
        reading.add(result ?? .null, of: .balancerRows)
        return BalancerLoad.destinations(in: reading.rows)
    }
}
