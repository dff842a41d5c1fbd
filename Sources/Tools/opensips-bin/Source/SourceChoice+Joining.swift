import ArgumentParser
import BINManagement
import BINProvisioning
import BINReplica
import BINWire
import ManagementProtocol

extension SourceChoice {
    /// Returns the choice of a member, and the servers that the options name. These tell what the options lack: the other
    /// nodes, and the address of the member's row.
    static func joining(
        _ servers: ServerArguments, _ membership: MembershipArguments, for purpose: Purpose, timeout: Int?
    ) async throws -> (choice: SourceChoice, group: ServerGroup?) {
        var (membership, servers, group) = (membership, servers, ServerGroup?.none)
        let file = try membership.provisioning()
        guard let id = file.node else {
            throw ValidationError(
                "--id is needed: a node id for this command; servers with a table clusterer need a row for it, at an address of this machine"
            )
        }
        if servers.isRequested || file.nodes.isEmpty || !file.management.isEmpty {
            let asked = try await servers.connect(membership, timeout: timeout)
            try asked.requireAll()
            try asked.requireIDs()
            guard !asked.servers.contains(where: { $0.id == id }) else {
                throw ValidationError(
                    "--id \(id) is a server; the command needs a row of its own in the table clusterer")
            }
            group = asked
        }
        if let group, file.nodes.isEmpty || file.url == nil {
            let cluster =
                try membership.cluster ?? group.servers.first?.cluster(sharing: .contact)
                ?? group.clusters(only: nil).first ?? 1
            var urls = try await group.nodes(in: cluster, besides: id)
            guard let own = file.url ?? urls[id] else {
                throw CommandFailure(
                    "the servers list no node \(id); add its row, or give --listen if they have no table")
            }
            urls[id] = nil
            (membership.cluster, membership.listen) = (cluster, "\(own)")
            if file.nodes.isEmpty { membership.neighbours = urls.sorted { $0.key < $1.key }.map { "\($0)=\($1)" } }
        }
        servers.local = false
        try membership.check()
        return (try SourceChoice([], servers, membership, for: purpose, timeout: timeout), group)
    }
}

extension ServerGroup {
    /// Returns the addresses of the servers, of the nodes that they reach, and of one further node. The agents are left out.
    fileprivate func nodes(in cluster: Int32, besides own: Int32) async throws -> [Int32: BINEndpoint] {
        _ = try clusters(only: cluster)
        var urls: [Int32: BINEndpoint] = [:]
        for listing in servers.compactMap({ $0.clusters[cluster] }) {
            for (id, peer) in listing.peers
            where id == own || peer.isReachable || servers.contains(where: { $0.id == id }) {
                if id == own || id != listing.loopbackRow?.node { urls[id] = urls[id] ?? peer.url }
            }
        }
        for server in servers {
            guard let id = server.id, urls[id] == nil else { continue }
            guard let url = await LocalTraffic(of: server, within: timeout).ownEndpoints().first else {
                throw CommandFailure("the BIN address of node \(id) is unknown; name the servers with --from")
            }
            urls[id] = url
        }
        return urls
    }
}
