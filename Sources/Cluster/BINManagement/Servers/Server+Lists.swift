package import BINFormats
import ManagementProtocol
package import ServerFacts

extension Server {
    /// The used shared memory above which lists that grow with the traffic are left out, in bytes. No statistic tells their length.
    private static let memoryForLists: Int64 = 32 << 20
    /// The largest number of partitions, collections or profiles that are listed.
    private static let scopeLimit = 32

    /// The rows that commands have returned, by command and scope. Several lists can come from one answer.
    private typealias Answers = [[String?]: [JSONValue]]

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
            var answers = Answers()
            for list in data.lists {
                let obstacle =
                    ManagementRequest(list).isAmong(commands)
                    ? Self.obstacle(to: list, result.memory, statistics) : "the server lacks \(list.command.former)"
                var reading =
                    obstacle == nil
                    ? try await read(list, &result, &answers, within: timeout) : ListReading(obstacle: obstacle)
                reading.isUnshared = data.capability == SharedData.presence && result.sharesPresenceOnDemand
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

    private func read(
        _ list: SharedList, _ known: inout ServerExamination, _ answers: inout Answers, within timeout: Duration
    )
        async throws(ManagementError) -> ListReading
    {
        var reading = ListReading()
        // Presence shares all states only in the mode in which it syncs.
        if list.command == SharedList.presentities.command {
            reading.mayBeLocal =
                known.syncReports[SharedData.presence]?.isEmpty != false || known.sharedPresenceEvents != nil
        }
        if list.scope == .collections { reading.mayBeLocal = known.settings?.sharedCollections == nil }
        let scopes = try await scopes(of: list, known, within: timeout)
        guard scopes.count <= Self.scopeLimit else { return ListReading(obstacle: "it has too many parts") }
        for scope in scopes {
            do throws(ManagementError) {
                let key = [list.command.former, scope]
                if answers[key] == nil {
                    var parts: [JSONValue] = []
                    try await forEachPart(of: list, in: scope, within: timeout) { parts.append($0) }
                    answers[key] = parts
                }
                for part in answers[key] ?? [] {
                    if list.name == SharedList.trunks.name {
                        let trunks = part["Records"]?.array?.compactMap(Trunk.init) ?? []
                        known.unregisteredTrunks = Trunk.summaries(
                            of: trunks.filter { clusters[$0.cluster]?.tags[$0.tag] == true })
                    }
                    reading.add(part, of: list, in: list.scope == .profiles || scope == "default" ? nil : scope)
                }
            } catch {
                guard case .refused(let reason) = error else { throw error }
                return ListReading(obstacle: reason)
            }
        }
        return reading
    }

    /// Passes the answer to the command of a list. A long one comes in parts, each in the form of the whole.
    package func forEachPart(
        of list: SharedList, in scope: String? = nil, within timeout: Duration, _ body: (JSONValue) -> Void
    ) async throws(ManagementError) {
        let request = ManagementRequest(list, in: scope)
        let reply = try await client.reply(to: request, within: timeout) { element in
            body(list.path.reversed().reduce(JSONValue.array([element.value])) { .object([($1, $0)]) })
            return true
        }
        if case .error(404, _) = reply { return }
        body(try reply.result(of: request))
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
        case .whole, .reports: return [nil]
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
