import BINFormats
public import BINMessages
package import BINWire
package import ManagementProtocol
import ServerFacts

extension ManagementClient: ServerManagement {
    /// The client for requests about tags. During a long list, a server cannot take a tag, and must not seem ready.
    private var urgent: ManagementClient {
        var client = self
        client.patience = ManagementTurn.patienceOfTags
        return client
    }

    public func tags(of cluster: Int32, within timeout: Duration) async throws(ManagementError) -> [WireName: Bool] {
        let tags =
            ClusterListing.clusters(tags: try await urgent.result(of: .tags, within: timeout))[cluster]?.tags ?? [:]
        return Dictionary(tags.map { (WireName($0), $1) }) { $1 }
    }

    public func unsyncedCapabilities(
        of cluster: Int32, within timeout: Duration
    ) async throws(ManagementError) -> [String] {
        let clusters = ClusterListing.clusters(
            capabilities: try await urgent.result(of: .capabilities, within: timeout))
        return (clusters[cluster]?.capabilities ?? [:]).filter { !$0.value }.keys.sorted()
    }

    public func activate(_ tag: WireName, of cluster: Int32, within timeout: Duration) async throws(ManagementError) {
        try await urgent.result(of: .activate(tag: "\(tag)/\(cluster)"), within: timeout)
    }
}

extension ManagementClient {
    /// Returns whether the module `clusterer` may be loaded. Trying one of its commands would log an error if not.
    package func mayHaveClusters(within timeout: Duration) async throws(ManagementError) -> Bool {
        try await commands(within: timeout)?.contains("clusterer") ?? true
    }

    /// Returns a text with the names of all commands, and notes the modules that matter for lists.
    @discardableResult
    func commands(within timeout: Duration) async throws(ManagementError) -> String? {
        let names = try await resultIfAny(of: .commands, within: timeout)?.text
        traits.change { $0.hasMediaRelay = names?.contains("rtp_relay") == true }
        return names
    }

    /// Returns the names of all commands; none if the server does not tell.
    package func commandNames(within timeout: Duration) async throws(ManagementError) -> Set<String> {
        Set((try await resultIfAny(of: .commands, within: timeout)?.array ?? []).compactMap(\.string))
    }

    /// Returns the clusters of the server, by id; nil if the module `clusterer` is not loaded.
    package func clusters(within timeout: Duration) async throws(ManagementError) -> [Int32: ClusterListing]? {
        let nodes = try await reply(to: .nodes, within: timeout)
        if case .error(Reply.unknownCommand, _) = nodes { return nil }
        return ClusterListing.clusters(
            nodes: try nodes.result(of: .nodes), topology: try await resultIfAny(of: .topology, within: timeout),
            capabilities: try await result(of: .capabilities, within: timeout),
            tags: try await resultIfAny(of: .tags, within: timeout))
    }

    /// Makes the server read its table of nodes again, which restarts its links (CL-87).
    package func reloadNodes(within timeout: Duration) async throws(ManagementError) {
        try await result(of: .reloadNodes, within: timeout)
    }

    /// Makes `db_text` read a file again.
    package func reload(textTable name: String, in folder: String, within timeout: Duration)
        async throws(ManagementError)
    {
        try await result(of: .reload(textTable: name, in: folder), within: timeout)
    }

    /// Makes examinations list the connections of phones, as long as the server has phones that need one.
    package func noteConnectedPhones(exist: Bool) { traits.change { $0.hasConnectedPhones = exist } }

    /// Returns the remote ends of the connections with phones; nil if they are too many.
    package func sipConnections(within timeout: Duration) async throws(ManagementError) -> Set<String>? {
        try await remoteEndpoints(over: ServerSettings.Socket.streams, limit: 2 * Self.casualListLimit, within: timeout)
    }

    /// Returns the remote ends of the server's connections, as `ADDRESS:PORT`; nil if they reach the limit.
    func remoteEndpoints(over transports: Set<String>, limit: Int, within timeout: Duration)
        async throws(ManagementError) -> Set<String>?
    {
        var endpoints: Set<String> = []
        try await result(of: .connections, within: timeout) { connection in
            if transports.contains(connection.value.text(of: "Type")) {
                endpoints.insert(connection.value.text(of: "Remote"))
            }
            return endpoints.count < limit
        }
        return endpoints.count < limit ? endpoints : nil
    }

    /// Returns the local ends of the server's BIN connections. No command tells where the server listens (MI-7).
    package func ownEndpoints(within timeout: Duration) async throws(ManagementError) -> Set<BINEndpoint> {
        var endpoints: Set<BINEndpoint> = []
        try await result(of: .connections, within: timeout) { connection in
            let (type, local) = (connection.value.text(of: "Type"), connection.value.text(of: "Local"))
            // IPv6 addresses have no brackets here.
            if type == "bin" || type == "bins", let colon = local.lastIndex(of: ":"),
                let port = UInt16(local[colon...].dropFirst())
            {
                endpoints.insert(BINEndpoint(type == "bin" ? .bin : .bins, host: "\(local[..<colon])", port: Int(port)))
            }
            return endpoints.count < 1024
        }
        return endpoints
    }
}
