package import BINFormats
import BINWire
package import ManagementProtocol
import Scheduling
package import ServerFacts

extension Server {
    /// Asks the server for the causes of trouble and for its lists. It is sent no command that it lacks, which would log an error.
    /// - Parameters:
    ///   - listsConnections: whether to ask for its BIN connections, unless it has too many phones.
    ///   - listsSIPConnections: the same for its connections with phones.
    package func examination(listsConnections: Bool, listsSIPConnections: Bool = false, within timeout: Duration)
        async throws(ManagementError)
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
        result.holdings = .init(
            contacts: Int32(clamping: statistics.contacts), dialogs: Int32(clamping: statistics.dialogs))
        let processes = ServerProcesses(try await ask(.processes))
        result.sockets = processes.sockets
        result.isLocal = await isLocal
        let waiting = result.isLocal ? await Self.waitingBytes(of: processes) : [:]
        // The sockets can be on another machine, or in a container.
        let unplaced = waiting.isEmpty && !processes.udpEndpoints.isEmpty ? try await waitingBytes(asking: ask) : 0
        result.load = WorkerLoad(
            statistics: try await ask(.workerLoad), of: processes, waiting: waiting, unplaced: unplaced)
        result.process = processes.first
        if statistics.contacts < ManagementClient.casualListLimit, ManagementRequest.connections.isAmong(commands) {
            if listsConnections {
                result.connections = try await client.remoteEndpoints(
                    over: ["bin", "bins"], limit: 1024, within: timeout)
            }
            if listsSIPConnections || client.traits.value.hasConnectedPhones, statistics.contacts > 0 {
                result.sipConnections = try await client.sipConnections(within: timeout)
            }
        }
        result.pingsPhones = try await ask(.pingState)?["Status"]?.integer.map { $0 != 0 }
        if result.isLocal {
            let machine = Current.machine
            result.localBindsOnly = await BlockingWork.run { _ in machine.localBindsOnly }
        }
        let reading = try await configuration(age: result.age, commands, within: timeout)
        result.files = reading.files
        switch reading.settings {
        case .success(let settings): result.settings = settings
        case .failure(let failure): result.settingsObstacle = failure.description
        }
        try await readLists(into: &result, commands, statistics, within: timeout)
        return result
    }

    /// Whether the management interface is on this machine.
    var isLocal: Bool {
        get async {
            guard let host = client.address.host else { return true }
            if await BlockingWork.run({ _ in LocalTraffic.resolve(host)?.isLoopback == true }) { return true }
            return await LocalTraffic.isOwn(host)
        }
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

    /// Returns what the configuration file of the server tells; nil if it cannot be read.
    package func configuration(within timeout: Duration) async throws(ManagementError)
        -> (settings: ServerSettings, nodeTable: NodeTableAddress?)?
    {
        let commands = try await client.commandNames(within: timeout)
        let age = ManagementRequest.uptime.isAmong(commands) ? try await client.age(within: timeout) : nil
        let reading = try await configuration(age: age, commands, within: timeout)
        return (try? reading.settings.get()).map { ($0, reading.nodeTable) }
    }

    /// Reads the configuration file of the server.
    func configuration(age: Int32?, _ commands: Set<String>, within timeout: Duration) async throws(ManagementError)
        -> ConfigurationFile.Reading
    {
        func ask(_ request: ManagementRequest) async throws(ManagementError) -> JSONValue? {
            request.isAmong(commands) ? try await client.resultIfAny(of: request, within: timeout) : nil
        }
        let (arguments, processes) = (ServerArgumentList(try await ask(.arguments)), try await ask(.processes))
        let file = ConfigurationFile(of: self, arguments, process: ServerProcesses(processes).first)
        return await file.read(age: age)
    }

    /// Returns the bytes that wait in each UDP socket, as far as the kernel of this machine knows the sockets.
    private static func waitingBytes(of processes: ServerProcesses) async -> [String: Int64] {
        let machine = Current.machine
        return await BlockingWork.run { _ in processes.udpEndpoints.compactMapValues(machine.waitingBytes) }
    }

    /// Asks the server for the sum of its waiting bytes, unless that has blocked its management interface before (MI-23).
    private func waitingBytes(asking ask: (ManagementRequest) async throws(ManagementError) -> JSONValue?)
        async throws(ManagementError) -> Int64
    {
        guard !client.traits.value.countsBytesSlowly else { return 0 }
        let start = TimePoint.now
        defer { if .now - start > .milliseconds(250) { client.traits.change { $0.countsBytesSlowly = true } } }
        return try await ask(.waitingBytes)?["net:waiting_udp"]?.integer ?? 0
    }
}
