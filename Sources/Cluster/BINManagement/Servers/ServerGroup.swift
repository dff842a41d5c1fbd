import BINReplica
import BINWire
import ManagementProtocol
import Scheduling

/// The servers that a command asks instead of joining their cluster.
package struct ServerGroup: Sendable {
    /// A management interface, with the id of its server if the user gave one.
    package typealias Interface = (id: Int32?, client: ManagementClient)

    /// The servers that answered, in the order of their interfaces.
    package private(set) var servers: [Server] = []
    package private(set) var failures: [(interface: Interface, error: ManagementError)] = []
    /// The names of the script flags of dialogs, in the order of their bits. Lists have only the names (MI-12).
    package var dialogFlags: [String] = []
    private let chosenTimeout: Duration?

    /// The timeout for a short answer.
    package var timeout: Duration { chosenTimeout ?? .seconds(10) }
    /// The timeout for a list of all records. The time of the server grows with the square of their number (MI-9).
    package var listTimeout: Duration { chosenTimeout ?? .seconds(600) }

    /// Creates a group without servers.
    package init() { chosenTimeout = nil }

    /// Asks each server who it is.
    /// - Parameter interfaces: empty for the server of this machine.
    package init(_ interfaces: [Interface], timeout: Duration? = nil) async throws {
        chosenTimeout = timeout
        let timeout = self.timeout
        let interfaces = interfaces.isEmpty ? [(nil, try await ManagementClient.local(within: timeout))] : interfaces
        let results = try await interfaces.concurrentMap { interface -> Result<Server, ManagementError> in
            do throws(ManagementError) {
                return .success(try await Server(interface.client, claimed: interface.id, within: timeout))
            } catch {
                return .failure(error)
            }
        }
        // An interrupted request says nothing about its server, and a service must not start after it.
        try Task.checkCancellation()
        for (interface, result) in zip(interfaces, results) {
            switch result {
            case .failure(let error): failures.append((interface, error))
            case .success(let server):
                if let twin = servers.first(where: { $0.name == server.name }) {
                    throw ServerFailure(
                        "\(twin.client) and \(server.client) are both \(server.name): one server is named twice, or two have one id"
                    )
                }
                servers.append(server)
            }
        }
        for index in failures.indices where failures[index].interface.id == nil {
            failures[index].interface.id = await onlyNode(on: failures[index].interface.client.address.host)
        }
    }

    /// Returns the only node that the servers list on a host, unless it has answered itself.
    private func onlyNode(on host: String?) async -> Int32? {
        let peers = servers.flatMap(\.clusters.values).flatMap(\.peers)
        let ids = await BlockingWork.run { _ -> Set<Int32> in
            guard let address = host.flatMap(LocalTraffic.resolve) else { return [] }
            return Set(peers.filter { ($0.value.url?.host).flatMap(LocalTraffic.resolve) == address }.map(\.key))
        }
        return ids.count == 1 ? ids.subtracting(servers.compactMap(\.id)).first : nil
    }

    package var failureSentences: [String] { failures.map { "\($0.interface.client): \($0.error)" } }

    /// Throws an error unless all servers answered.
    package func requireAll() throws {
        if !failures.isEmpty { throw ServerFailure(failureSentences.joined(separator: "; ")) }
    }

    /// Throws an error if a server belongs to no cluster, and has not been given an id.
    package func requireIDs() throws {
        for server in servers where server.id == nil {
            throw ServerFailure("\(server.client): \(Server.withoutClusterer)")
        }
    }

    /// Returns the ids of the clusters of the servers. One that shares contacts comes first.
    /// - Parameter chosen: the only cluster to return.
    package func clusters(only chosen: Int32?) throws -> [Int32] {
        if servers.isEmpty { try requireAll() }
        let all = Set(servers.flatMap(\.clusters.keys))
        guard let first = chosen ?? all.first else { throw ServerFailure(Server.withoutClusterer) }
        guard all.contains(first) else { throw ServerFailure(Server.absence(from: first, in: all)) }
        func rank(_ cluster: Int32) -> (Int, Int32) {
            (servers.contains { $0.cluster(sharing: .contact) == cluster } ? 0 : 1, cluster)
        }
        return chosen.map { [$0] } ?? all.sorted { rank($0) < rank($1) }
    }
}

extension Array where Element: Sendable {
    /// Transforms all elements at the same time, and keeps their order.
    package func concurrentMap<Value: Sendable>(
        _ transform: @escaping @Sendable (Element) async throws -> Value
    ) async throws -> [Value] {
        try await withThrowingTaskGroup(of: (Int, Value).self) { group in
            for (index, element) in enumerated() { group.addTask { (index, try await transform(element)) } }
            var values: [(Int, Value)] = []
            for try await value in group { values.append(value) }
            return values.sorted { $0.0 < $1.0 }.map(\.1)
        }
    }
}
