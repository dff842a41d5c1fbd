package import BINFormats
import BINMessages
package import ManagementProtocol
import Scheduling
import ServerFacts

extension Server {
    /// The used shared memory above which lists that grow with the traffic are left out, in bytes. No statistic tells their length.
    private static let memoryForLists: Int64 = 32 << 20
    /// The largest number of partitions, collections or profiles that are listed.
    private static let scopeLimit = 32

    /// Asks the server for the causes of trouble and for its lists. It is sent no command that it lacks, which would log an error.
    /// - Parameter listsConnections: whether to ask for its TCP connections, unless it has too many phones.
    package func examination(listsConnections: Bool, within timeout: Duration) async throws(ManagementError)
        -> ServerExamination
    {
        var result = ServerExamination()
        let commands = try await client.commandNames(within: timeout)
        func ask(_ request: ManagementRequest) async throws(ManagementError) -> JSONValue? {
            request.isAmong(commands) ? try await client.resultIfAny(of: request, within: timeout) : nil
        }
        result.number = .random(in: 1 ... .max)
        result.memory = try await Self.memory(asking: ask)
        if ManagementRequest.uptime.isAmong(commands) { result.age = try await client.age(within: timeout) }
        result.note(reports: try await ask(.syncReports))
        let statistics = try await client.statistics(within: timeout)
        if listsConnections, statistics.contacts < ManagementClient.casualListLimit,
            ManagementRequest.connections.isAmong(commands)
        {
            result.connections = try await client.remoteEndpoints(within: timeout)
        }
        switch try await settings(age: result.age, commands, within: timeout) {
        case .success(let settings): result.settings = settings
        case .failure(let failure): result.settingsObstacle = failure.description
        }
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
        return result
    }

    /// Returns the state of the shared memory. It can look full during an allocation (MI-22), so a lack is checked again.
    package static func memory(
        asking ask: (ManagementRequest) async throws(ManagementError) -> JSONValue?
    ) async throws(ManagementError) -> ServerExamination.Memory? {
        var readings: [ServerExamination.Memory] = []
        while let reading = ServerExamination.Memory(statistics: try await ask(.memory)) {
            readings.append(reading)
            guard reading.isScarce, readings.count < 4 else { break }
            try? await Task.wait(for: .milliseconds(50))
        }
        return readings.max { $0.free < $1.free }
    }

    /// Reads the configuration file of the server. A failure is a phrase after "because".
    func settings(age: Int32?, _ commands: Set<String>, within timeout: Duration) async throws(ManagementError)
        -> Result<ServerSettings, ServerFailure>
    {
        func ask(_ request: ManagementRequest) async throws(ManagementError) -> JSONValue? {
            request.isAmong(commands) ? try await client.resultIfAny(of: request, within: timeout) : nil
        }
        let (arguments, processes) = (ServerArgumentList(try await ask(.arguments)), try await ask(.processes))
        let file = ConfigurationFile(of: self, arguments, process: processes?["Processes"]?.array?.first?["PID"]?.int32)
        return await file.read(age: age)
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
